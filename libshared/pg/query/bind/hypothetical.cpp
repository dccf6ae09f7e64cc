#include "pg/query/bind/hypothetical.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/operators.hpp"
#include "pg/query/bind/overloads.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

/// Returns whether a row sorts before the given one. `or_equal`: or is its peer.
Value sorts_before(Binder& binder, std::span<const SortKey> keys, std::span<const Value> given, bool or_equal) {
  std::vector<Value> branches;
  for (size_t i = 0; const SortKey& key : keys) {
    const Value own = as_one_value(key.value);
    const Value other = given[i].type() == oid::unknown ? convert(binder, given[i], own.type()) : as_one_value(given[i]);
    ++i;
    const Operands more{infix(null_test(own), Operator::not_equal, null_test(other)), null_test(own, !key.nulls_first),
                        apply_operator(binder, "<>", own, other, other.offset),
                        apply_operator(binder, key.descending ? ">" : "<", own, other, other.offset)};
    branches.insert(branches.end(), more.begin(), more.end());
  }
  branches.push_back(truth_constant(or_equal));
  return case_when({.type = oid::boolean}, std::move(branches));
}

}  // namespace

bool is_hypothetical(std::string_view function) {
  return function == "rank" || function == "dense_rank" || function == "percent_rank" || function == "cume_dist";
}

Value hypothetical_rank(Binder& binder, std::string_view function, const std::vector<Value>& given, const Clauses& clauses,
                        size_t offset) {
  if (given.size() != clauses.order.size())
    stop("42883", fmt::format("function {} needs one argument for each of its ordering columns", function), offset);
  const auto count = [&](const std::optional<Value>& filter, const std::vector<Value>& distinct = {}) {
    return with_clauses(resolve(binder, "count", distinct, offset), {.distinct = !distinct.empty(), .filter = filter});
  };
  const auto next = [](const Value& number) { return infix(number, Operator::plus, 1, oid::int8); };
  const auto ratio = [&](const Value& part, const Value& all) {
    return apply_operator(binder, "/", convert(binder, part, oid::float8), all, offset);
  };
  std::optional<Value> before = clauses.filter;
  add_condition(before, sorts_before(binder, clauses.order, given, function == "cume_dist"));
  if (before->varies() || before->has(Trait::aggregate) || before->has(Trait::window) || before->has(Trait::row_call))
    unsupported(fmt::format("this argument of {}() WITHIN GROUP", function), offset, "compute it in a subquery");
  if (function == "rank") return next(count(before));
  if (function == "cume_dist") return ratio(next(count(before)), next(count(clauses.filter)));
  if (function == "percent_rank") return ratio(count(before), call("max", oid::int8, {count(clauses.filter), 1}));
  std::vector<Value> keys;
  for (const SortKey& key : clauses.order) keys.push_back(key.value);
  return next(count(before, {as_one_value(row_of(std::move(keys)))}));
}

}  // namespace ddb::pg::queries
