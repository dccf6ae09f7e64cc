#include "sql/optimize/driving_table.hpp"

#include <algorithm>
#include <cmath>

#include "sql/fragment/fragment.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/read/read_plan.hpp"
#include "sql/read/table_cache.hpp"

namespace ddb::sql::optimize {

namespace {

constexpr double driving_rows_min = 64;  // fewer cannot be divided evenly

/// The tables of a SELECT, also those behind the barriers of policies.
struct JoinedTables {
  JoinedTables(Rewrite& rewrite, const Block& block) : all{rewrite.estimator.of(block)} { add_sources(rewrite, block, true); }

  void add_sources(Rewrite& rewrite, const Block& block, bool may_drive) {
    blocks.push_back(&block);
    for (const Source& source : block.sources) {
      const bool drives = may_drive && !source.optional && !source.pinned;
      if (source.table != nullptr && drives) candidates.push_back(&source);
      if (source.query == nullptr) continue;
      const bool is_barrier = is_policy_barrier(rewrite, *source.query);
      if (is_barrier) std::ranges::copy(rewrite.estimator.of(*source.query).relations, std::back_inserter(all.relations));
      // An aggregate may rely on the order of a subquery.
      if (is_barrier || rewrite.facts.is_mergeable(*source.query))
        add_sources(rewrite, *source.query, drives && source.query->order.empty());
    }
  }

  Estimate all;
  std::vector<const Block*> blocks;
  std::vector<const Source*> candidates;
};

/// A key finds its rows for each row of another table.
bool is_looked_up(const Relation& relation) {
  const auto has_key = [&](uint32_t column) { return leads_key(*relation.source->table, column, relation.fixed); };
  return relation.source->block->merges_columns || std::ranges::any_of(relation.joined, has_key);
}

double cost_of_subqueries(Rewrite& rewrite, const JoinedTables& joined, std::span<const TokenSpan> parts) {
  double cost = 0;
  for (const Block& block : rewrite.blocks.selects()) {
    const bool is_run = std::ranges::any_of(parts, [&](TokenSpan part) { return contains(part, block.whole); });
    if (!is_run || std::ranges::count(joined.blocks, &block) > 0) continue;
    const Estimate& estimate = rewrite.estimator.of(block);
    if (!estimate.correlated && !estimate.relations.empty()) cost += estimate.cost();
    for (const Relation& one : estimate.relations)
      if (estimate.correlated && !is_looked_up(one)) cost += one.access_cost();
  }
  return cost;
}

/// Takes the first column with many values of the cheapest key, so that each fragment reads its own span. Returns the rows to read.
double choose_column(const Relation& relation, DrivingTable& driver) {
  const Table& table = *relation.source->table;
  double rows = relation.rows;
  driver.cost = HUGE_VAL;
  for (const KeyPath& path : key_paths(table)) {
    double share = 1;
    auto part = path.parts.begin();
    for (; part != path.parts.end() && relation.shares.contains(part->column); ++part) {
      share *= relation.shares.at(part->column);
      if (relation.ranges.contains(part->column) || relation.shares.at(part->column) > 0.9) break;
    }
    const double cost = relation.rows * share * (path.kind == KeyPath::Kind::index ? 1 + costs::lookup : 1);
    if (cost >= driver.cost) continue;
    rows = relation.rows * share;
    driver.cost = cost;
    driver.column = {};
    if (part == path.parts.end()) continue;
    driver.column = {&table, *part, part == path.parts.begin() ? path_prefix(table, path) : Bytes{}};
    driver.range = relation.ranges.contains(part->column) ? relation.ranges.at(part->column) : Relation::Range{};
  }
  return rows;
}

}  // namespace

bool is_policy_barrier(const Rewrite& rewrite, const Block& block) {
  return block.offset != nullptr && rewrite.text(block.limit) == "-1" && rewrite.text(block.offset) == "0" && !block.distinct &&
         !rewrite.facts.aggregates(block);
}

Splittable<DrivingTable> choose_driving_table(Rewrite& rewrite, const Block& block, std::span<const TokenSpan> parts,
                                              bool weighs_costs) {
  const JoinedTables joined{rewrite, block};
  if (joined.candidates.empty()) return std::unexpected("an outer join or a subquery needs all rows in one place");
  const auto& relations = joined.all.relations;
  const double rows = std::min(joined.all.rows(), std::ranges::max(relations, {}, &Relation::rows).rows);
  const double of_subqueries = cost_of_subqueries(rewrite, joined, parts);
  double unsplit_cost = HUGE_VAL;
  std::vector<DrivingTable> choices;
  for (const Source* const source : joined.candidates) {
    const Relation& relation = joined.all.of(source);
    DrivingTable driver{.source = source, .overhead = of_subqueries, .rows = rows};
    const double scanned = choose_column(relation, driver);
    driver.cost +=
        std::max(relation.rows * relation.share(), rows) * static_cast<double>(relations.size() - 1) * (1 + costs::seek);
    for (const Relation& other : relations)
      if (other.source != source && !is_looked_up(other)) driver.overhead += other.access_cost();
    unsplit_cost = std::min(unsplit_cost, driver.cost + driver.overhead);
    if (driver.column.table != nullptr && driver.column.is_usable() && (scanned >= driving_rows_min || !weighs_costs))
      choices.push_back(std::move(driver));
  }
  if (weighs_costs && unsplit_cost < 2 * FragmentWorkers::rows_min) return std::unexpected("it reads few rows");
  if (choices.empty()) return std::unexpected("the key by which it reads cannot be cut into intervals");
  const auto wastes = [&](const DrivingTable& one) { return one.cost > 2 * unsplit_cost || one.overhead > one.cost / 4; };
  if (weighs_costs) std::erase_if(choices, wastes);
  if (choices.empty()) return std::unexpected("each would repeat much of the work");
  return std::ranges::max(choices, {}, [&](const DrivingTable& one) { return joined.all.of(one.source).rows; });
}

}  // namespace ddb::sql::optimize
