// What columns make of the values that they are given: PostgreSQL's assignment casts, for values that SQLite stores.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "codec/value.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/error.hpp"
#include "pg/type/types.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

/// Rounded to the scale. 22003: numeric(precision, scale) is too short for it; precision zero: any length.
SqlResult<Decimal> in_precision(const Decimal& number, int precision, int scale);

/// Of "Infinity", "-inf" and their like; nullopt: any other text.
std::optional<double> infinity_named(std::string_view text);
/// As a numeric is stored and shown.
constexpr std::string_view infinity_text(double sign) { return sign < 0 ? "-Infinity" : "Infinity"; }

/// The integer or double next to a number in text; NaN stays text.
codec::Value nearest_number(std::string_view text);

/// As numeric(precision, scale) keeps it; precision zero: as numeric. An integer or a double, which has to come back as the same digits:
/// 0A000 if it does not, as from 16 digits on. 22003.
SqlResult<codec::Value> stored_number(const Decimal& number, int precision, int scale);

/// The value, for a column of floating-point numbers under ddb.strict. 0A000: it is -0, whose sign SQLite drops.
SqlResult<codec::Value> stored_real(codec::Value value);

/// Doubles are rounded, halves to the even one; text is read. 22003, 22P02.
SqlResult<int64_t> integer_value(const codec::ValueView& value, uint32_t type);

/// Cut to the 63 bytes of a name, between characters.
std::string name_of_text(std::string_view text);
/// The byte of a "char": the first of the text, or the one that an escape such as \303 means. Its text has that escape beyond ASCII.
int8_t char_number(std::string_view text);
std::string char_text(int8_t number);

/// A value that take_value() made, cut to what the declaration says: varchar(3), numeric(10,2), timestamp(0). 22001, 22003, 0A000.
SqlResult<codec::Value> fitted(codec::Value value, DeclaredType type);
/// The same of a value as take_value() reads it.
SqlResult<codec::Value> take_fitted(BytesView bytes, const DeclaredType& type, Format format, const Zone& zone = {});

}  // namespace ddb::pg
