#include "sql/optimize/long_reads.hpp"

#include <algorithm>

#include "sql/read/read_plan.hpp"

namespace ddb::sql::optimize {

namespace {

/// The rows that the best key leaves to be read, without the help of a join.
double rows_by_best_key(const Estimator& estimator, const Relation& relation) {
  double least = relation.rows;
  for (const KeyPath& path : key_paths(*relation.source->table)) {
    double rows = relation.rows;
    for (const KeyColumn& part : path.parts) {
      const auto share = relation.shares.find(part.column);
      if (share == relation.shares.end() && !relation.fixed.contains(part.column)) break;
      const double of_one_value = estimator.average_share({relation.source, part.column});
      const bool says_little = share == relation.shares.end() || (share->second > 0.99 && relation.fixed.contains(part.column));
      rows *= says_little ? of_one_value : share->second;  // IS NOT NULL may stand beside an outer row's key
      if (relation.ranges.contains(part.column)) break;
    }
    least = std::min(least, rows);
  }
  return least;
}

bool has_long_read(Rewrite& rewrite, const Block& block) {
  constexpr double lookup_rows_max = 100;
  const Estimate& estimate = rewrite.estimator.of(block);
  if (estimate.relations.empty()) return false;
  const bool groups = block.distinct || rewrite.facts.aggregates(block);
  if (block.limit != nullptr && streams_rows(rewrite, block)) return false;
  const Relation& first = estimate.relations.front();
  if (!groups && estimate.relations.size() == 1 && block.where == nullptr && block.limit == nullptr && first.share() == 1)
    return false;
  if (!estimate.sampled) return groups || !first.shares.contains(first.source->table->key_columns().front().column);
  bool has_scan = false, has_lookup = false;
  for (const Relation& relation : estimate.relations) {
    if (relation.rows < long_read_rows) continue;
    // It is searched for each row of a subquery, whose own block tells whether those are many.
    const auto is_searched = [&](uint32_t column) { return leads_key(*relation.source->table, column); };
    if (!estimate.complete && relation.optional && std::ranges::any_of(relation.joined, is_searched)) continue;
    const double rows = rows_by_best_key(rewrite.estimator, relation);
    has_scan |= rows >= long_read_rows;
    has_lookup |= rows < lookup_rows_max && !relation.optional;
  }
  return has_scan && (!has_lookup || (!estimate.correlated && estimate.rows() >= long_read_rows));
}

}  // namespace

bool may_have_long_reads(Rewrite& rewrite) {
  return std::ranges::any_of(rewrite.blocks.selects(), [&](const Block& block) {
    return (block.reader == nullptr || !rewrite.facts.is_mergeable(block)) && has_long_read(rewrite, block);
  });
}

bool streams_rows(Rewrite& rewrite, const Block& block) {
  if (block.distinct || rewrite.facts.aggregates(block)) return false;
  if (block.order.empty()) return true;
  const auto column = rewrite.stored.sorted_column(block, block.order.front().expression);
  return column && leads_key(column->table(), column->id, rewrite.estimator.of(block).of(column->source).fixed);
}

}  // namespace ddb::sql::optimize
