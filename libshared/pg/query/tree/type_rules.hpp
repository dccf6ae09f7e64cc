// What PostgreSQL's rules say about types: of functions, casts, and values that have to become alike.
//
// TY1. A value of a type is always the same to SQLite: a boolean is 0 or 1, a date or an array its text, a regclass its number. Two types have
//      two forms, which the Kind tells apart. A numeric is a text with all its digits (`exact`), or a number whose scale is in the modifier.
//      A char(n) has no spaces at its end, and a char without a modifier has its own.
// TY3. What only SQLite knows has the type `dynamic`, and so has what PostgreSQL refuses to compute and SQLite does, such as a sum of texts.
//      Values of such a type mean what they do to SQLite. The rest of the statement means what it does to PostgreSQL.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "pg/type/types.hpp"

namespace ddb::pg {

/// nullopt: the table does not have this name.
template <class Meaning, size_t count>
std::optional<Meaning> look_up(const std::pair<std::string_view, Meaning> (&table)[count], std::string_view name) {
  for (const auto& [known, meaning] : table)
    if (known == name) return meaning;
  return std::nullopt;
}

struct NamedKind;

/// Of a value, wherever it comes from.
struct Kind {
  uint32_t type = oid::unknown;
  int32_t modifier = -1;
  bool nullable = true;
  bool exact = false;               // TY1
  bool is_integer_sum = false;      // an exact numeric that a view shows to SQLite's clients as an integer
  std::string collation = {};       // of a text, a sql::LanguageName; empty: the database's, or bytes with `ascii_case`
  uint64_t table = 0;               // whose column it is, as it stands there; zero: of none
  int16_t place = 0;                // among its columns, from 1
  bool explicit_collation = false;  // a COLLATE within this expression has chosen `collation`
  bool ascii_case = false;          // its collation is "C" or the like, in which only the letters of ASCII have a case
  std::shared_ptr<const std::vector<NamedKind>> fields = {};  // of a record, or of those in an array
  std::string domain = {};   // its stored name, or that of an array's elements; empty: it has none
  bool admits_null = false;  // in spite of `domain`, which a variable has from a column; never under ddb.strict
};

/// What a query or a table gives.
struct NamedKind {
  std::string name;
  Kind kind = {};
};

/// Of a column that is declared so.
Kind kind_of(std::string_view declared, bool nullable);
/// Of CURRENT_DATE and its like, which are called without parentheses; unknown: it is none of them.
uint32_t type_of_word(std::string_view word);
/// That x::name has: integer is int4 there, whatever it is in a definition of SQLite's. unknown: there is none of this name.
uint32_t type_of_cast(std::string_view name);
/// Of name[]: integer[] has elements of int4.
const Type& array_type_named(std::string_view name);
/// Whether PostgreSQL has a type of this name, in lower case.
bool is_type(std::string_view name);
/// Whether INSERT and UPDATE make a value of one type from one of another (PostgreSQL 15, pg_cast: implicit and by assignment). Of what is
/// not known it is so.
bool is_assignable(uint32_t from, uint32_t to);
/// A column of `to` takes what a cast makes of `from`, though PostgreSQL has it written: texts, and truth values as SQLite's 0 and 1.
bool is_convertible(uint32_t from, uint32_t to);

/// Returns the name of the collation by which values of the type are compared, where their texts would tell another order; empty: there is no need.
std::string collation_of(const Kind& kind);

}  // namespace ddb::pg

namespace ddb::pg::queries {

// Types that only expressions have here.
constexpr uint32_t regclass = 2205, regnamespace = 4089, regrole = 4096, jsonpath = 4072;
constexpr uint32_t dynamic = 5;  // TY3

constexpr bool is_string(uint32_t type) { return is_text(type) && !is_enumeration(type) && type != regproc; }
constexpr bool is_number(uint32_t type) { return is_integer(type) || is_real(type) || type == oid::numeric; }
constexpr bool is_record(uint32_t type) { return type == oid::record || is_composite(type); }
constexpr bool is_json(uint32_t type) { return type == oid::json || type == oid::jsonb; }
/// SQLite's operators know what it is.
constexpr bool is_plain(uint32_t type) {
  return is_number(type) || is_string(type) || type == oid::boolean || type == oid::bytea || type == dynamic ||
         type == oid::unknown;
}
/// The number of an object, which is shown as its name.
constexpr bool is_object_number(uint32_t type) {
  return type == regclass || type == oid::regtype || type == regnamespace || type == regrole;
}
/// Releases have taken numbers and truth values for it.
inline bool is_one_bit(const Kind& kind) { return kind.type == oid::bit && kind.modifier == 1; }
bool is_array(uint32_t type);
/// An object's number, or an array of them.
bool has_object_numbers(uint32_t type);
Kind element_kind(const Kind& array);
Kind array_kind(const Kind& element);
Kind record_kind(std::vector<NamedKind> fields, bool nullable = true);
/// "integer", for messages.
std::string words_of(uint32_t type);

/// Returns the fields of a record, or of those in an array; nullptr: it is none, or they are not known.
/// `outer`: the types that it is a field of.
std::shared_ptr<const std::vector<NamedKind>> record_fields(const sql::Schema& schema, const Kind& kind,
                                                            std::vector<uint32_t> outer = {});
/// Returns the digits of a numeric behind the point; negative: they are not fixed.
constexpr int scale_of(const Kind& kind) {
  return kind.type == oid::numeric && kind.modifier >= 4 ? (kind.modifier - 4) & 0x7ff : -1;
}
/// Returns the column that Kind::table and Kind::place name; nullptr: there is none.
const sql::Column* stored_column(const sql::Schema& schema, const Kind& kind);

/// An operator or a function converts its arguments so without being told.
bool is_implicit(uint32_t from, uint32_t to);
/// It wins among those of its category.
bool is_preferred(uint32_t type);
/// That both can become; an unknown one takes the other's. nullopt: there is none.
std::optional<uint32_t> shared_type(uint32_t a, uint32_t b);

/// What is computed from it may depend on the session's time zone.
constexpr bool is_zoned(uint32_t type) {
  return type == oid::timestamptz || type == oid::timetz || type == oid::timestamptz_array;
}

/// True for the types of CREATE TYPE.
constexpr bool is_made(uint32_t type) { return is_enumeration(type) || is_composite(type) || is_made_range(type); }
/// True if clients send its values as texts, which a cast then reads.
bool is_read_by_cast(uint32_t type);

/// True for strings and their arrays.
bool is_collatable(uint32_t type);
/// Gives `result` the collation of `from`, with its rank.
void copy_collation(Kind& result, const Kind& from);
/// Gives `result` the collation of one more of its operands: an explicit one comes before an implicit one, and that before the
/// default (PostgreSQL 15, section 24.2.1). Of two with the same rank the first stays.
void derive_collation(Kind& result, const Kind& operand);
/// Gives it an order that find_collation() has returned (../../type/collation.hpp).
void set_collation(Kind& kind, std::string_view order);
/// The inverse of set_collation().
std::string chosen_collation(const Kind& kind);
/// Gives the database's order to the texts that have no collation, also within arrays, records and jsonb. Only for sorting: equal
/// values are the same without it.
Kind with_locale(const sql::Schema& schema, Kind kind);
/// The order of a text, by its collation or the database's; empty: by its bytes.
std::string text_order(const sql::Schema& schema, const Kind& kind);

}  // namespace ddb::pg::queries
