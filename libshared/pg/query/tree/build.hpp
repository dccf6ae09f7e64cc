// Makes inner nodes, with their effects. All but node() have SQLite's meaning.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "pg/query/tree/select.hpp"

namespace ddb::pg::queries {

/// Any node. For more members, use completed() of walk.hpp.
Value node(Op op, Kind kind, Operands operands = {});
Value with_kind(Value value, Kind kind);

/// The function's name tells its volatility. The result may be NULL.
Value call(std::string_view function, uint32_t type, Operands operands = {});
Value call(std::string_view function, Kind kind, Operands operands = {});
/// function(value, more...), of a function that returns NULL only for NULL. A numeric result is exact.
Value called(std::string_view function, const Value& value, uint32_t type, std::initializer_list<Operands::Item> more = {});
/// Makes a call that of an aggregate, or of a window function.
Value with_clauses(Value call, Clauses clauses = {});
/// CAST(value AS affinity), with a kind as called() gives it.
Value with_affinity(const Value& value, std::string_view affinity, uint32_t type);
Value keyword(std::string_view word, uint32_t type);

/// Of "<=", "||", "NOT GLOB" and so on; none: SQLite lacks it.
Operator operator_named(std::string_view symbol);
std::string_view name_of(Operator symbol);
/// Nullable if an operand is, except for IS and its like.
Value infix(const Operands::Item& left, Operator symbol, const Operands::Item& right, uint32_t type = oid::boolean);
/// It keeps the operand's kind.
Value prefixed(Operator symbol, const Value& value);
Value null_test(const Value& value, bool negate = false);
Value between(const Value& value, const Value& low, const Value& high);
/// Items may be tuples.
Value in_list(const Value& value, std::vector<Value> items, bool negate = false);
Value in_query(const Value& value, Select query, bool negate = false);
Value tuple(Operands parts);
/// a AND b AND c; TRUE of none.
Value conjunction(Operands conditions);
/// a OR b OR c; FALSE of none.
Value disjunction(Operands conditions);
Value negated(const Value& condition);
/// Returns the operands of AND, at any depth. Another condition is its only one.
std::vector<Value> conjuncts(const Value& condition);
/// Adds to a WHERE or an ON.
void add_condition(std::optional<Value>& clause, Value condition);
/// `branches`: pairs of WHEN and THEN, and perhaps ELSE.
Value case_when(Kind kind, Operands branches);
/// The same behind a subject, which comes first.
Value case_of(Kind kind, Operands subject_and_branches);

Value scalar_query(Select query, Kind kind);
Value exists(Select query);
/// SELECT values, without names or sources.
Select select_of(const Operands& values);

// These keep the value's kind, form and literal.

/// `collation`: unquoted. It is not repeated.
Value collated(Value value, std::string_view collation);
/// In parentheses that SQLite does not need, where a stored format has them.
Value parenthesized(Value value);
/// The same, but only if it has an operator.
Value as_atom(Value value);

}  // namespace ddb::pg::queries
