#include "sql/report/input_order.hpp"

#include <algorithm>

#include "sql/report/operator_tree.hpp"

namespace ddb::sql::report {

namespace {

const TableLoops* loops_over(const Planning& planning, const Scan& scan) {
  const auto found = planning.loops.find(scan.table->id);
  return found != planning.loops.end() && found->second.ascends ? &found->second : nullptr;
}

bool is_stored_column(const Scalar& scalar, const Scan& scan, uint32_t column) {
  return is_column(scalar) && std::ranges::any_of(scan.reads, [&](const Scan::Read& read) {
           return read.id == scalar.column && read.column == column;
         });
}

/// The loops of a subquery come first in SQLite's program, even if it is the inner side of its join.
bool joins_only_tables(const Planning& planning) {
  return std::ranges::all_of(planning.rewrite.blocks.all(), [](const optimize::Block& block) {
    return block.sources.size() == 1 || std::ranges::count(block.sources, nullptr, &optimize::Source::table) == 0;
  });
}

/// True if each probing row matches one row at most, which SQLite finds within the loop over `outer`.
bool is_inner_lookup(const Planning& planning, const Join& join, const Operator& built, const Scan& outer) {
  const auto* const scan = std::get_if<Scan>(&built.action);
  const TableLoops* const loops = scan != nullptr ? loops_over(planning, *scan) : nullptr;
  if (loops == nullptr || loops->first <= planning.loops.at(outer.table->id).last || !joins_only_tables(planning)) return false;
  return std::ranges::all_of(scan->table->key_columns(), [&](const KeyColumn& part) {
    return std::ranges::any_of(join.keys, [&](const Join::Key& key) {
      return key.collation == part.collation && is_stored_column(join.builds_left ? key.left : key.right, *scan, part.column);
    });
  });
}

/// Returns the scan whose order both the tree and SQLite follow; nullptr: there is none.
const Scan* leading_scan(const Planning& planning, const Operator& tree) {
  if (const auto* const scan = std::get_if<Scan>(&tree.action)) return loops_over(planning, *scan) != nullptr ? scan : nullptr;
  const auto* const join = std::get_if<Join>(&tree.action);
  if (join == nullptr && !std::holds_alternative<Filter>(tree.action) && !std::holds_alternative<Project>(tree.action))
    return nullptr;
  if (join == nullptr || !returns_right_rows(*join)) return leading_scan(planning, tree.inputs.front());
  if (join->kind == JoinKind::left && join->builds_left) return nullptr;  // unmatched rows come later
  const Scan* const outer = leading_scan(planning, tree.inputs[join->builds_left ? 1 : 0]);
  return outer != nullptr && is_inner_lookup(planning, *join, tree.inputs[join->builds_left ? 0 : 1], *outer) ? outer : nullptr;
}

}  // namespace

bool keeps_order(const Planning& planning, const Operator& tree, std::span<const Computed> keys) {
  if (std::holds_alternative<Append>(tree.action))
    return std::ranges::all_of(tree.inputs, [&](const Operator& arm) { return keeps_order(planning, arm); });
  const Scan* const scan = leading_scan(planning, tree);
  return scan != nullptr && std::ranges::all_of(planning.loops.at(scan->table->id).sorted_by, [&](uint32_t column) {
           return std::ranges::any_of(keys, [&](const Computed& key) {
             return key.value.collation() == Collation::binary && is_stored_column(key.value, *scan, column);
           });
         });
}

void allow_any_order(Aggregate& aggregate) {
  aggregate.any_order = true;
  for (Aggregate::Call& one : aggregate.calls) one.call.any_order = !one.call.is_determined;
}

void guard_aggregates(const Planning& planning, Operator& tree) {
  for (Operator& input : tree.inputs) guard_aggregates(planning, input);
  auto* const aggregate = std::get_if<Aggregate>(&tree.action);
  if (aggregate == nullptr) return;
  if (!keeps_order(planning, tree.inputs.front(), aggregate->keys)) return allow_any_order(*aggregate);
  // SQLite shows the keys of the row that has the extreme.
  aggregate->any_order = std::ranges::any_of(aggregate->calls, [](const Aggregate::Call& one) {
    return one.call.function == batch::AggregateFunction::min || one.call.function == batch::AggregateFunction::max;
  });
}

}  // namespace ddb::sql::report
