// Values on the wire: PostgreSQL's text and binary forms of SQLite's values.
#pragma once

#include <span>
#include <string_view>

#include "base/bytes.hpp"
#include "pg/type/error.hpp"
#include "pg/type/types.hpp"
#include "pg/type/zone.hpp"
#include "pg/type/field.hpp"

namespace ddb::pg {

/// Appends the text form. NULL has none: it must not be given. Booleans are t and f; bytes are \x00ff; whatever does not fit the
/// type is shown as it is. A timestamptz that has a zone is shown in this one.
void put_text(Bytes& out, uint32_t type, const codec::ValueView& value, const Zone& zone = {});
std::string text_of_value(uint32_t type, const codec::ValueView& value, const Zone& zone = {});

/// Appends the binary form, of the types that Format::binary is bridged for; of all others the text.
/// 22003: the number does not fit; 22P03: the value is none of this type. `parts`: as Field has them.
SqlResult<void> put_binary(Bytes& out, uint32_t type, const codec::ValueView& value, std::span<const Field> parts = {});

/// The value of a parameter, a literal or a field of COPY; `type` unknown: text, as it is. A timestamptz in text without a zone is
/// what clocks show in this one. 22P02, 22P03, 22003, 22007, 22021: no such value.
SqlResult<codec::Value> take_value(BytesView bytes, uint32_t type, Format format, const Zone& zone = {});

/// 22P02 if `type` is an array type and `text` does not begin as an array. int2vector and oidvector have no braces.
SqlResult<void> check_braces(std::string_view text, uint32_t type);

/// take_value() of a numeric that has to keep all its digits, with the zeros at their end: a text.
SqlResult<codec::Value> take_digits(BytesView bytes, Format format);

/// The same of an interval in text, whose numbers count the fields of a modifier (interval.hpp).
SqlResult<codec::Value> take_interval(std::string_view text, int32_t modifier, const Styles& styles = {});

/// Of an integer or a double; nullopt: it is neither.
std::optional<double> real_in(const codec::ValueView& value);
/// Whether a type of integers has the number.
bool fits_type(int64_t number, uint32_t type);

/// The byte at which UTF-8 ends to be valid, or at which a NUL stands; npos: none.
size_t invalid_utf8(std::string_view text);
/// 22021, naming the byte.
SqlResult<void> check_utf8(std::string_view text);

/// Bytes of "\x00ff" or of the older escapes ("\000a\\b"). 22P02.
SqlResult<Bytes> bytea_of(std::string_view text);
/// As PostgreSQL writes doubles: the shortest digits that come back as the same.
void put_double(Bytes& out, double value);

}  // namespace ddb::pg
