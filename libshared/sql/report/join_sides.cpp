#include "sql/report/join_sides.hpp"

#include <algorithm>
#include <utility>

#include "sql/report/operator_tree.hpp"

namespace ddb::sql::report {

namespace {

constexpr double filter_share_max = 0.8;  // a filter that passes more is not worth testing

/// False: no scan can apply the filter.
bool send_key_filter(Operator& tree, KeyFilter filter, double share) {
  if (auto* const scan = std::get_if<Scan>(&tree.action)) {
    scan->key_filters.push_back(std::move(filter));
  } else {
    Operator* const input = descend(tree, filter.key);
    if (input == nullptr || !send_key_filter(*input, std::move(filter), share)) return false;
  }
  tree.rows = std::max(tree.rows * share, 1.0);
  return true;
}

void choose_side(Join& join, Operator& left, Operator& right, const Cardinality& cardinality, uint32_t& filters) {
  join.builds_left = left.rows < right.rows;
  // RP4: a probing row without a match must have no effect.
  if (join.null_aware || !(join.builds_left || join.kind == JoinKind::inner || join.kind == JoinKind::semi)) return;
  const double built_rows = std::min(left.rows, right.rows);
  for (Join::Key& key : join.keys) {
    const Scalar& built = join.builds_left ? key.left : key.right;
    Scalar probing = join.builds_left ? key.right : key.left;
    probing.is_derived = true;
    const double values = cardinality.distinct(built);
    const double share = std::min(built_rows, values) / std::max(cardinality.distinct(probing), values);
    if (share > filter_share_max || probing.needs_gateway()) continue;
    if (send_key_filter(join.builds_left ? right : left, {filters, probing}, share)) key.filter = filters++;
  }
}

void choose_sides_below(Operator& tree, const Cardinality& cardinality, uint32_t& filters) {
  if (auto* const join = std::get_if<Join>(&tree.action))
    choose_side(*join, tree.inputs.front(), tree.inputs.back(), cardinality, filters);
  for (Operator& input : tree.inputs) choose_sides_below(input, cardinality, filters);
}

}  // namespace

void choose_join_sides(Operator& tree, const Cardinality& cardinality) {
  uint32_t filters = 0;
  choose_sides_below(tree, cardinality, filters);
}

}  // namespace ddb::sql::report
