#include "sql/report/conditions.hpp"

#include <algorithm>
#include <utility>

namespace ddb::sql::report {

using batch::Op;

namespace {

Scalar connected_by(Op connective, Conditions operands) {
  return operands.size() == 1 ? std::move(operands.front()) : kernel_scalar(connective, std::move(operands));
}

Op mirrored_comparison(Op op) {
  switch (op) {
    case Op::less: return Op::greater;
    case Op::less_equal: return Op::greater_equal;
    case Op::greater: return Op::less;
    case Op::greater_equal: return Op::less_equal;
    default: return op;
  }
}

/// Returns b < 5 for a < 5 and a = b. IS does not carry over, because it may hold for the NULLs of a left join.
std::optional<Scalar> carried_over(const Scalar& condition, const Scalar& equality) {
  const auto restriction = Restriction::of(condition);
  if (!restriction || condition.is(Op::is) || condition.argument != equality.argument) return std::nullopt;
  const Scalar &left = equality.arguments[0], &right = equality.arguments[1];
  if (*restriction->subject != left && *restriction->subject != right) return std::nullopt;
  Scalar carried = condition;
  carried.is_derived = true;
  *std::ranges::find(carried.arguments, *restriction->subject) = *restriction->subject == left ? right : left;
  return carried;
}

}  // namespace

std::vector<ColumnId> columns_in(const Scalar& scalar) {
  if (is_column(scalar)) return {scalar.column};
  std::vector<ColumnId> columns;
  for (const Scalar& argument : scalar.arguments)
    for (const ColumnId id : columns_in(argument)) columns.push_back(id);
  return columns;
}

bool reads_only(const Scalar& scalar, std::span<const ColumnId> columns) {
  if (is_column(scalar)) return reads_any(scalar, columns);
  return std::ranges::all_of(scalar.arguments, [&](const Scalar& one) { return reads_only(one, columns); });
}

bool reads_any(const Scalar& scalar, std::span<const ColumnId> columns) {
  if (is_column(scalar)) return std::ranges::count(columns, scalar.column) > 0;
  return std::ranges::any_of(scalar.arguments, [&](const Scalar& one) { return reads_any(one, columns); });
}

void substitute(Scalar& scalar, const std::function<std::optional<Scalar>(const Scalar&)>& replacement) {
  if (auto replaced = replacement(scalar)) {
    replaced->traits = scalar.traits;
    replaced->is_derived = scalar.is_derived;
    scalar = *std::move(replaced);
    return;
  }
  for (Scalar& argument : scalar.arguments) substitute(argument, replacement);
}

std::vector<Scalar*> scalars_of(AggregateCall& call) {
  std::vector<Scalar*> scalars;
  if (call.argument) scalars.push_back(&*call.argument);
  if (call.filter) scalars.push_back(&*call.filter);
  return scalars;
}

Conditions take_conditions(Conditions& conditions, const std::function<bool(const Scalar&)>& test) {
  Conditions taken;
  for (Scalar& condition : std::exchange(conditions, {})) {
    Conditions& into = test(condition) ? taken : conditions;
    into.push_back(std::move(condition));
  }
  return taken;
}

void add_conjuncts(const Scalar& condition, Conditions& conditions) {
  if (condition.is(Op::logical_and)) {
    for (const Scalar& operand : condition.arguments) add_conjuncts(operand, conditions);
    return;
  }
  if (!condition.is(Op::logical_or)) return conditions.push_back(condition);
  std::vector<Conditions> arms;
  for (const Scalar& arm : condition.arguments) add_conjuncts(arm, arms.emplace_back());
  const Conditions candidates = arms.front();
  for (const Scalar& factor : candidates) {
    if (std::ranges::any_of(arms, [&](const Conditions& arm) { return std::ranges::count(arm, factor) == 0; })) continue;
    conditions.emplace_back(factor).is_derived = true;
    for (Conditions& arm : arms) std::erase(arm, factor);
  }
  Conditions rest;
  for (Conditions& arm : arms) {
    if (arm.empty()) return;
    rest.push_back(connected_by(Op::logical_and, std::move(arm)));
  }
  conditions.push_back(connected_by(Op::logical_or, std::move(rest)));
}

std::optional<Scalar> implied_for(const Scalar& condition, std::span<const ColumnId> columns) {
  if (reads_only(condition, columns) && !condition.needs_gateway()) return condition;
  if (!condition.is(Op::logical_and) && !condition.is(Op::logical_or)) return std::nullopt;
  Conditions operands;
  for (const Scalar& operand : condition.arguments) {
    if (auto implied = implied_for(operand, columns)) operands.push_back(*std::move(implied));
    else if (condition.is(Op::logical_or)) return std::nullopt;
  }
  if (operands.empty()) return std::nullopt;
  Scalar implied = connected_by(condition.op, std::move(operands));
  implied.is_derived = true;
  return implied;
}

void propagate_constants(const Conditions& known, Conditions& conditions) {
  Conditions equalities;
  for (const Scalar& one : conditions)
    if (one.is(Op::equal) && std::ranges::all_of(one.arguments, is_column)) equalities.push_back(one);
  for (size_t i = 0; i < known.size(); ++i)  // it may grow
    for (const Scalar& equality : equalities)
      if (auto carried = carried_over(known[i], equality); carried && std::ranges::count(conditions, *carried) == 0)
        conditions.push_back(*std::move(carried));
}

bool yields_null(const Scalar& scalar, std::span<const ColumnId> null_columns) {
  if (is_column(scalar)) return reads_any(scalar, null_columns);
  return scalar.kind == Scalar::Kind::kernel && (scalar.op >= Op::equal || scalar.op == Op::logical_not) &&
         std::ranges::any_of(scalar.arguments, [&](const Scalar& one) { return yields_null(one, null_columns); });
}

bool rejects_nulls(const Scalar& condition, std::span<const ColumnId> columns) {
  return yields_null(condition.is(Op::in) ? condition.arguments.front() : condition, columns);
}

std::optional<Restriction> Restriction::of(const Scalar& condition) {
  if (condition.kind != Scalar::Kind::kernel || condition.op < Op::is || condition.op > Op::greater_equal) return std::nullopt;
  if (condition.is_constant()) return std::nullopt;
  const std::span operands{condition.arguments};
  const auto order = static_cast<Collation>(condition.argument);
  if (condition.is(Op::in) || operands[1].is_constant())
    return Restriction{condition.op, &operands[0], operands.subspan(1), order};
  if (operands[0].is_constant()) return Restriction{mirrored_comparison(condition.op), &operands[1], operands.first(1), order};
  return std::nullopt;
}

}  // namespace ddb::sql::report
