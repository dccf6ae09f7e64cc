#include "sql/report/input_order.hpp"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "sql/report/operator_tree.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql::report {

namespace {

const TableLoops* loops_over(const Planning& planning, const Scan& scan) {
  // SQLite loops over the values of such an IN itself, and shows the table an equality.
  const auto lists_rows = [](const SyntaxNode& node) { return node.is(NodeKind::in) && node[0].unwrapped().is(NodeKind::row); };
  if (std::ranges::any_of(planning.rewrite.s.tree().nodes(), lists_rows)) return nullptr;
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
  return std::ranges::all_of(planning.rewrite.blocks.selects(), [](const Block& block) {
    return block.sources.size() == 1 || std::ranges::count(block.sources, nullptr, &Source::table) == 0;
  });
}

/// True if each probing row matches one row at most, which SQLite finds within the loop over `outer`.
bool is_inner_lookup(const Planning& planning, const Join& join, const Operator& built, const Scan& outer) {
  const auto* const scan = std::get_if<Scan>(&built.action);
  const TableLoops* const loops = scan != nullptr ? loops_over(planning, *scan) : nullptr;
  if (loops == nullptr || loops->first <= planning.loops.at(outer.table->id).last || !joins_only_tables(planning)) return false;
  return std::ranges::all_of(scan->table->key_columns(), [&](const KeyColumn& part) {
    return std::ranges::any_of(join.keys, [&](const Join::Key& key) {
      return key.collation == part.equality() && is_stored_column(join.builds_left ? key.left : key.right, *scan, part.column);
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

/// Adds the order of each loop that makes the tree's rows, by its position. False: one is not known.
bool add_loop_orders(const Planning& planning, const Operator& tree, std::map<size_t, std::vector<TopN::Term>>& orders) {
  const auto* const join = std::get_if<Join>(&tree.action);
  if (join != nullptr && returns_right_rows(*join) && !add_loop_orders(planning, tree.inputs.back(), orders)) return false;
  if (join != nullptr || std::holds_alternative<Filter>(tree.action))
    return add_loop_orders(planning, tree.inputs.front(), orders);
  const auto* const scan = std::get_if<Scan>(&tree.action);
  const TableLoops* const loops = scan != nullptr ? loops_over(planning, *scan) : nullptr;
  if (loops == nullptr || !loops->order || (!loops->order->empty() && orders.contains(loops->first))) return false;
  for (const KeyColumn& part : *loops->order) {
    const auto read = std::ranges::find(scan->reads, part.column, &Scan::Read::column);
    const Column* const column = scan->table->column(part.column);
    if (read == scan->reads.end() || (column != nullptr && column->generated != Generated::no)) return false;
    if (part.collation > Collation::decimal || !part.type_order.empty()) return false;
    orders[loops->first].push_back(
        {column_scalar(read->id, {.collation = to_lower(collation_name(part.collation))}), part.descending, !part.descending});
  }
  return true;
}

/// Sorts the rows as SQLite's nested loops return them. False: that order is not known.
bool restore_order(const Planning& planning, Operator& tree) {
  std::map<size_t, std::vector<TopN::Term>> orders;
  if (!joins_only_tables(planning) || !add_loop_orders(planning, tree, orders)) return false;
  TopN all{.count = integer_scalar(UINT32_MAX)};
  for (const auto& [position, terms] : orders) all.order.insert(all.order.end(), terms.begin(), terms.end());
  add_top(tree, std::move(all), tree.rows);
  return true;
}

bool may_add_floats(const Aggregate::Call& one) {
  return one.call.function >= batch::AggregateFunction::sum && one.call.function <= batch::AggregateFunction::real_sum &&
         one.call.argument->traits.form != Form::integer;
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
  Operator& rows = tree.inputs.front();
  if (!keeps_order(planning, rows, aggregate->keys) &&
      !(std::ranges::any_of(aggregate->calls, may_add_floats) && restore_order(planning, rows)))
    return allow_any_order(*aggregate);
  // SQLite shows the keys of the row that has the extreme.
  aggregate->any_order = std::ranges::any_of(aggregate->calls, [](const Aggregate::Call& one) {
    return one.call.function == batch::AggregateFunction::min || one.call.function == batch::AggregateFunction::max;
  });
}

}  // namespace ddb::sql::report
