#include "sql/report/cost_model.hpp"

#include <algorithm>
#include <cmath>

#include "codec/group_key.hpp"
#include "sql/read/read_plan.hpp"

namespace ddb::sql::report {

namespace {

constexpr double batch_scan_cost = 200;
constexpr double batch_bucket_cost = 500;  // a program takes a round trip for each bucket of a spread table
constexpr double cached_row_cost = 0.015;
constexpr double decoded_row_cost = 0.15;
constexpr double cached_rows_max = 2e6;  // so many rows of a scan are presumed to be in the nodes' caches
constexpr double batch_pair_cost = 0.03;
constexpr double loop_pair_cost = 0.5;

}  // namespace

CostModel::CostModel(const Operator& tree, Cardinality& cardinality) : cardinality_{cardinality} { add(tree); }

void CostModel::add(const Operator& tree) {
  for (const Operator& input : tree.inputs) add(input);
  if (const auto* const join = std::get_if<Join>(&tree.action)) {
    const double pairs = cardinality_.join_rows({.keys = join->keys}, tree.inputs.front().rows, tree.inputs.back().rows);
    batch_cost_ += batch_pair_cost * (join->conditions.empty() ? tree.rows : pairs);
    if (join->kind == JoinKind::inner && join->conditions.empty()) joined_rows_ = tree.rows;
    for (const Join::Key& key : join->keys) {
      add_edge(key.left, key.right);
      if (join->kind == JoinKind::inner || join->kind == JoinKind::semi) add_edge(key.right, key.left);
    }
  }
  // SQLite would move the condition into the subquery, where it may find an index.
  if (std::holds_alternative<Filter>(tree.action) && std::holds_alternative<Subquery>(tree.inputs.front().action)) {
    leaves_.at(tree.columns.front()).rows = tree.rows;
    batch_cost_ += tree.inputs.front().rows - tree.rows;
  }
  if (!tree.inputs.empty()) return;
  Leaf& leaf = leaves_[tree.columns.front()];
  leaf.rows = tree.rows;
  if (const auto* const scan = std::get_if<Scan>(&tree.action)) add_scan(*scan, leaf);
}

void CostModel::add_scan(const Scan& scan, Leaf& leaf) {
  const Table& table = *scan.table;
  leaf.constraints = constraints_of(scan.conditions);
  leaf.cost = read_cost(table, leaf.constraints);
  for (const Scalar& condition : scan.conditions) {
    if (!condition.is(batch::Op::logical_or)) continue;
    double of_arms = 0;  // SQLite can read each by an index of its own
    for (const Scalar& arm : condition.arguments)
      of_arms += read_cost(table, constraints_of(arm.is(batch::Op::logical_and) ? arm.arguments : Conditions{arm}));
    leaf.cost = std::min(leaf.cost, of_arms);
  }
  double scanned = cardinality_.rows(table);
  const size_t bounded = scan.bounds.equal.size() + (scan.bounds.lower || scan.bounds.upper ? 1 : 0);
  for (size_t i = 0; i < bounded; ++i) scanned *= leaf.constraints.shares.at(table.key_columns()[i].column);
  const double cached = std::min(scanned, cached_rows_max);
  batch_cost_ += batch_scan_cost + cached * cached_row_cost + (scanned - cached) * decoded_row_cost;
  if (table.group && table.group->tenant == 0) batch_cost_ += codec::spread_buckets * batch_bucket_cost;
}

void CostModel::add_edge(const Scalar& from, const Scalar& to) {
  if (const ColumnOrigin* const column = cardinality_.stored(to))
    edges_.push_back({cardinality_.origin(columns_in(from).front()).leaf, *column});
}

CostModel::Constraints CostModel::constraints_of(const Conditions& conditions) {
  Constraints constraints;
  std::map<uint32_t, Conditions> by_column;
  for (const Scalar& condition : conditions) {
    const auto restriction = Restriction::of(condition);
    if (restriction ? restriction->op == batch::Op::not_equal : !condition.is(batch::Op::is_null)) continue;
    const ColumnOrigin* const column = cardinality_.stored(restriction ? *restriction->subject : condition.arguments.front());
    if (column == nullptr) continue;
    by_column[column->column].push_back(condition);
    if (!restriction || restriction->lists_values()) constraints.fixed.insert(column->column);
  }
  for (const auto& [column, own] : by_column) constraints.shares[column] = cardinality_.share(own);
  return constraints;
}

double CostModel::read_cost(const Table& table, const Constraints& constraints) const {
  double cost = HUGE_VAL;
  for (const KeyPath& path : key_paths(table)) {
    double rows = cardinality_.rows(table);
    for (const PartialTerm& term : path.where)
      if (constraints.shares.contains(term.column)) rows *= constraints.shares.at(term.column);
    for (const KeyColumn& part : path.parts) {
      if (constraints.shares.contains(part.column)) rows *= constraints.shares.at(part.column);
      if (!constraints.fixed.contains(part.column)) break;
    }
    cost = std::min(cost, costs::seek + rows * (path.kind == KeyPath::Kind::index ? 1 + costs::lookup : 1));
  }
  return cost;
}

/// `reached`: the leaves of the outer loops, with their rows.
CostModel::Visit CostModel::visit(ColumnId id, const std::map<ColumnId, double>& reached) const {
  const Leaf& leaf = leaves_.at(id);
  Constraints joined = leaf.constraints;
  Visit best{leaf.cost, leaf.rows};
  double loops = 0;
  for (const Edge& edge : edges_) {
    if (edge.to.leaf != id || !reached.contains(edge.from)) continue;
    loops = std::max(loops, reached.at(edge.from));
    joined.shares[edge.to.column] = 1 / edge.to.distinct;
    joined.fixed.insert(edge.to.column);
    best.cost = std::min(best.cost, loops * read_cost(*edge.to.table, joined));
    best.rows = std::min(best.rows, std::max(loops * leaf.rows / edge.to.distinct, 1.0));
  }
  return best;
}

double CostModel::loop_cost() const {
  std::map<ColumnId, double> reached;
  double cost = joined_rows_ * loop_pair_cost;
  while (reached.size() < leaves_.size()) {
    std::optional<std::pair<ColumnId, Visit>> next;
    for (const auto& [id, leaf] : leaves_) {
      if (reached.contains(id)) continue;
      if (const Visit one = visit(id, reached); !next || one.cost < next->second.cost) next.emplace(id, one);
    }
    const auto [id, cheapest] = next.value();
    reached.emplace(id, cheapest.rows);
    cost += cheapest.cost;
  }
  return cost;
}

bool CostModel::is_in_key_order(const Scalar& scalar) const {
  const ColumnOrigin* const column = cardinality_.stored(scalar);
  return column != nullptr && optimize::leads_key(*column->table, column->column, leaves_.at(column->leaf).constraints.fixed);
}

}  // namespace ddb::sql::report
