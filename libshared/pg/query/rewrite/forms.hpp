// The forms in which SQLite has values (TY1). All take rewritten values, and return those of other types as they are.
#pragma once

#include <functional>
#include <string>

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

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
Value of_element(Value element, const Kind& kind);
/// As a client sees it, and a record holds it.
Value as_shown(Value value);
/// As a cast to text has it.
Value as_text(Value value);
/// Has the text of a value of this kind follow the session's Styles. Expressions of tables and indexes keep the default ones.
Value in_styles(const Rewriter& rewriter, Value text, const Kind& kind);

/// Values may be equal although their texts differ: 1.0 and 1.00, a day and 24 hours, and records with such fields.
bool has_several_texts(const Kind& kind);
/// How it is compared as a field of a record, in the terms of function/collations.cpp; empty: by its bytes.
std::string order_of_field(const Kind& kind);
/// The collation by which SQLite sorts values as PostgreSQL does; empty: it needs none.
std::string order_of(const Kind& kind);
/// For ORDER BY, GROUP BY, DISTINCT, and the left side of a comparison. It stays the same value.
Value ordered(Value value);
/// Before ordered() or order_of(), where the order counts and not only what is equal: with_locale() of its kind.
Value in_locale(const Rewriter& rewriter, Value value);
/// SQLite passes a COLLATE from within an expression on to all of it. This undoes that.
Value without_collation(Value value);

/// For a place that asks for no form: it is checked, and a numeric constant keeps its digits.
Value resolved(const Rewriter& rewriter, Value value);
/// Returns the field of a row or a record.
Value field_of(const sql::Schema& schema, const Value& record, size_t place);
/// Returns what to_json() makes of it, and 'null' of NULL.
Value as_json(const Rewriter& rewriter, Value value);

}  // namespace ddb::pg::queries
