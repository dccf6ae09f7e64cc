// An expression in SQLite's words, with its type, and the forms that its surroundings need.
//
// TY1. A value of a type is always the same to SQLite: a boolean is 0 or 1, a date or an array its text, a regclass its number. Two types have
//      two forms, which the Kind tells apart. A numeric is a text with all its digits (`exact`), or a number whose scale is in the modifier.
//      A char(n) has no spaces at its end, and a char without a modifier has its own.
// TY3. What only SQLite knows has the type `dynamic`, and so has what PostgreSQL refuses to compute and SQLite does, such as a sum of texts.
//      Values of such a type mean what they do to SQLite. The rest of the statement means what it does to PostgreSQL.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/query/type_rules.hpp"

namespace ddb::pg::queries {

/// How strongly an expression's last operator binds in SQLite. Its parser takes only 100 levels, so there are no idle parentheses.
enum class Level : uint8_t { ors, ands, nots, equality, order, bits, sums, products, concatenation, collation, sign, atom };

enum class Form : uint8_t {
  computed,
  column,
  untyped,   // a literal in quotes, which takes the type that its surroundings want
  constant,  // a literal that has a type
  null,
  parameter,
  row,    // (a, b)
  whole,  // all columns of a source
};

struct Value {
  std::string sql;  // empty for a row: see checked()
  Kind kind = {};
  Form form = Form::computed;
  Level level = Level::atom;
  bool unchecked = false;                  // a sum or product of integers, which may have left its type
  std::string said = {};                   // the text of a literal, the number of a parameter, or Source::found
  size_t offset = std::string_view::npos;  // in the statement
  std::vector<Value> parts = {};           // of a row

  uint32_t type() const { return kind.type; }
  bool is_row() const { return form == Form::row || form == Form::whole; }
};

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

// Text.

/// In quotes where SQLite needs them.
std::string sql_name(std::string_view name);
/// In parentheses if it binds less strongly.
std::string operand(const Value& value, Level level = Level::atom);
/// "a, b"
std::string listed(std::span<const Value> values);
/// Adds to such a list.
void append(std::string& list, std::string_view item, std::string_view separator = ", ");

// Making values.

Value text_constant(std::string text, uint32_t type = oid::text);
/// Of an integer or a numeric.
Value number_constant(std::string digits, uint32_t type);
Value truth(std::string sql, Level level, bool nullable = true);
/// function(value`more`), of a function that returns NULL only for NULL.
Value called(std::string_view function, const Value& value, uint32_t type, std::string_view more = {});
/// a AND b AND c, or the same with OR.
Value connected(std::span<const Value> conditions, Level level);
Value negated(const Value& condition);
Value collated(Value value, std::string_view collation);

// Forms. Each returns other values as they are.

/// An integer is within its type, and a row is one value: its text.
Value checked(Value value);
/// A numeric, or an integer, as text.
Value as_exact(Value value);
/// A numeric as its functions take it: a text, or a number that lacks no zeros.
Value as_digits(Value value);
/// A numeric as the nearest number.
Value as_number(Value value);
Value without_spaces(Value value);
Value with_spaces(Value value);
/// As an array holds it. Integers stay numbers.
Value as_element(Value value);
/// The other way, also for a field of a record.
Value of_element(std::string sql, const Kind& kind);
/// As a client sees it, and a record holds it.
Value as_shown(Value value);
/// As a cast to text has it.
Value as_text(Value value);

/// Values may be equal although their texts differ: 1.0 and 1.00, a day and 24 hours, and records with such fields.
bool has_several_texts(const Kind& kind);
/// How it is compared as a field of a record, in the terms of function/collations.cpp; empty: by its bytes.
std::string order_of_field(const Kind& kind);
/// The collation by which SQLite sorts values as PostgreSQL does; empty: it needs none.
std::string order_of(const Kind& kind);
/// For ORDER BY, GROUP BY, DISTINCT, and the left side of a comparison. It stays the same value.
Value ordered(Value value);
/// SQLite passes a COLLATE from within an expression on to all of it. This undoes that.
Value without_collation(Value value);

}  // namespace ddb::pg::queries
