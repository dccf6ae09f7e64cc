#include "pg/query/tree/build.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "base/assert.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

constexpr auto operator_names = std::to_array<std::string_view>({"",
                                                                 "OR",
                                                                 "AND",
                                                                 "NOT",
                                                                 "=",
                                                                 "<>",
                                                                 "IS",
                                                                 "IS NOT",
                                                                 "IS DISTINCT FROM",
                                                                 "IS NOT DISTINCT FROM",
                                                                 "IN",
                                                                 "NOT IN",
                                                                 "LIKE",
                                                                 "NOT LIKE",
                                                                 "GLOB",
                                                                 "NOT GLOB",
                                                                 "REGEXP",
                                                                 "NOT REGEXP",
                                                                 "MATCH",
                                                                 "NOT MATCH",
                                                                 "<",
                                                                 "<=",
                                                                 ">",
                                                                 ">=",
                                                                 "&",
                                                                 "|",
                                                                 "<<",
                                                                 ">>",
                                                                 "+",
                                                                 "-",
                                                                 "*",
                                                                 "/",
                                                                 "%",
                                                                 "||",
                                                                 "->",
                                                                 "->>",
                                                                 "~"});
static_assert(operator_names.size() == static_cast<size_t>(Operator::bit_not) + 1);

Kind strict_kind(uint32_t type, const Operands& operands) {
  return {.type = type, .nullable = std::ranges::any_of(operands, [](const Value& one) { return one.kind.nullable; })};
}

Kind result_for(const Value& value, uint32_t type) {
  return {.type = type, .nullable = value.kind.nullable, .exact = type == oid::numeric};
}

Value connective(Operator symbol, Operands conditions) {
  if (conditions.size() == 1) return conditions[0];
  if (conditions.empty()) return truth_constant(symbol == Operator::logical_and);
  return completed(
      {.op = Op::infix, .symbol = symbol, .kind = strict_kind(oid::boolean, conditions), .operands = std::move(conditions)});
}

Value transparent(Op op, const Value& value, std::string_view name, int32_t number) {
  return completed({.op = op,
                    .form = value.form,
                    .unchecked = value.unchecked,
                    .number = number,
                    .kind = value.kind,
                    .name = std::string{name},
                    .literal = value.literal,
                    .operands = {value},
                    .offset = value.offset});
}

}  // namespace

Value node(Op op, Kind kind, Operands operands) {
  return completed({.op = op, .kind = std::move(kind), .operands = std::move(operands)});
}

Value with_kind(Value value, Kind kind) {
  value.kind = std::move(kind);
  return value;
}

Value call(std::string_view function, uint32_t type, Operands operands) {
  return call(function, Kind{.type = type}, std::move(operands));
}

Value call(std::string_view function, Kind kind, Operands operands) {
  Effects own{.volatility = function == sql::call_function ? Volatility::effects : sql::volatility_of(function)};
  if (function == sql::call_function) own |= Trait::volatile_call;
  if (sql::writes_sequence(function)) own |= Trait::write;
  return completed(
      {.op = Op::call, .kind = std::move(kind), .name = std::string{function}, .operands = std::move(operands), .own = own});
}

Value called(std::string_view function, const Value& value, uint32_t type, std::initializer_list<Operands::Item> more) {
  std::vector<Value> operands;
  operands.reserve(1 + more.size());
  operands.push_back(value);
  for (const Operands::Item& item : more) operands.push_back(item.value());
  Value out = call(function, result_for(value, type), std::move(operands));
  out.offset = value.offset;
  return out;
}

Value with_clauses(Value call, Clauses clauses) {
  call.own |= clauses.window ? Trait::window : Trait::aggregate;
  call.clauses = std::make_shared<const Clauses>(std::move(clauses));
  return completed(std::move(call));
}

Value with_affinity(const Value& value, std::string_view affinity, uint32_t type) {
  return completed({.op = Op::affinity,
                    .kind = result_for(value, type),
                    .name = std::string{affinity},
                    .operands = {value},
                    .offset = value.offset});
}

Value keyword(std::string_view word, uint32_t type) {
  return completed({.op = Op::keyword, .kind = {.type = type}, .name = std::string{word}});
}

Operator operator_named(std::string_view symbol) {
  const auto* const found = std::ranges::find(operator_names, symbol);
  return found == operator_names.end() ? Operator::none : static_cast<Operator>(found - operator_names.begin());
}

std::string_view name_of(Operator symbol) { return operator_names.at(static_cast<size_t>(symbol)); }

Value infix(const Operands::Item& left, Operator symbol, const Operands::Item& right, uint32_t type) {
  DDB_ASSERT(symbol != Operator::none);
  Value out{.op = Op::infix, .symbol = symbol, .operands = {left, right}};
  out.kind = strict_kind(type, out.operands);
  if (symbol >= Operator::is && symbol <= Operator::is_not_distinct) out.kind.nullable = false;
  return completed(std::move(out));
}

Value prefixed(Operator symbol, const Value& value) {
  return completed({.op = Op::prefix, .symbol = symbol, .kind = value.kind, .operands = {value}});
}

Value null_test(const Value& value, bool negate) { return infix(value, negate ? Operator::is_not : Operator::is, null_value()); }

Value between(const Value& value, const Value& low, const Value& high) {
  return node(Op::between, {.type = oid::boolean}, {value, low, high});
}

Value in_list(const Value& value, std::vector<Value> items, bool negate) {
  items.insert(items.begin(), value);
  return completed({.op = Op::in,
                    .symbol = negate ? Operator::not_in : Operator::in,
                    .kind = {.type = oid::boolean},
                    .operands = std::move(items)});
}

Value in_query(const Value& value, Select query, bool negate) {
  Value out = in_list(value, {}, negate);
  out.query = shared(std::move(query));
  return completed(std::move(out));
}

Value tuple(Operands parts) {
  return completed({.op = Op::tuple, .kind = strict_kind(oid::record, parts), .operands = std::move(parts)});
}

Value conjunction(Operands conditions) { return connective(Operator::logical_and, std::move(conditions)); }

Value disjunction(Operands conditions) { return connective(Operator::logical_or, std::move(conditions)); }

Value negated(const Value& condition) {
  return with_kind(prefixed(Operator::logical_not, condition), result_for(condition, oid::boolean));
}

std::vector<Value> conjuncts(const Value& condition) {
  if (condition.op != Op::infix || condition.symbol != Operator::logical_and) return {condition};
  std::vector<Value> out;
  for (const Value& operand : condition.operands) std::ranges::move(conjuncts(operand), std::back_inserter(out));
  return out;
}

void add_condition(std::optional<Value>& clause, Value condition) {
  clause = clause ? conjunction({*clause, condition}) : std::move(condition);
}

Value case_when(Kind kind, Operands branches) {
  DDB_ASSERT(branches.size() >= 2);
  return node(Op::cases, std::move(kind), std::move(branches));
}

Value case_of(Kind kind, Operands subject_and_branches) {
  Value out = case_when(std::move(kind), std::move(subject_and_branches));
  out.number = 1;
  return out;
}

Value scalar_query(Select query, Kind kind) {
  return completed({.op = Op::scalar, .kind = std::move(kind), .query = shared(std::move(query))});
}

Value exists(Select query) {
  return completed({.op = Op::exists, .kind = {.type = oid::boolean, .nullable = false}, .query = shared(std::move(query))});
}

Select select_of(const Operands& values) {
  Select out;
  for (const Value& value : values) out.targets.push_back({"", value});
  return out;
}

Value collated(Value value, std::string_view collation) {
  if (value.op == Op::collate && value.name == collation) return value;
  return transparent(Op::collate, value, collation, 0);
}

Value parenthesized(Value value) { return transparent(Op::parentheses, value, {}, 0); }

Value as_atom(Value value) { return transparent(Op::parentheses, value, {}, 1); }

}  // namespace ddb::pg::queries
