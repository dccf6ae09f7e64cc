#include "sql/optimize/possible_keys.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/node_search.hpp"

namespace ddb::sql::optimize {

namespace {

constexpr size_t chained_tables_max = 3;  // each further one multiplies the chains to try

/// True if the table is this source, or lies in its subquery.
bool is_within(const Source* table, const Source& source) {
  while (table->block != source.block) table = table->block->reader;
  return table == &source;
}

Subtree in_own_table(const StoredColumn& column) { return build::column(column.table().name, column.declared()->name); }

}  // namespace

PossibleKeys::PossibleKeys(Rewrite& rewrite, const Block& block) : rewrite_{rewrite}, outermost_{&block} {
  while (outermost_->reader != nullptr && rewrite.facts.is_mergeable(*outermost_) && !outermost_->reader->block->has_right_join)
    outermost_ = outermost_->reader->block;
  add_block(*outermost_);
}

void PossibleKeys::add_block(const Block& block) {
  if (block.has_right_join) return;
  add_conditions(block, block.where, nullptr);
  for (const Source& source : block.sources) {
    add_conditions(block, source.on, source.optional ? &source : nullptr);
    if (source.query != nullptr && rewrite_.facts.is_mergeable(*source.query)) add_block(*source.query);
  }
}

void PossibleKeys::add_conditions(const Block& block, const SyntaxNode* conditions, const Source* only) {
  for (const SyntaxNode* const term : conjuncts(conditions)) {
    const auto comparison = Comparison::of(rewrite_.s, *term);
    for (const auto& side : {comparison, comparison ? comparison->mirrored() : std::nullopt})
      if (side) add_comparison(block, *term, *side, only);
  }
}

void PossibleKeys::add_comparison(const Block& block, const SyntaxNode& term, const Comparison& comparison, const Source* only) {
  using enum ConstraintOp;
  const ConstraintOp op = comparison.op;
  if (op != eq && op != in && op != lt && op != le && op != gt && op != ge) return;
  // Where the copy goes, a column may have such a name.
  const auto is_truth_value = [&](const SyntaxNode* literal) { return rewrite_.s.is_any(literal->token, {"TRUE", "FALSE"}); };
  if (std::ranges::any_of(find_nodes(term, NodeKind::literal), is_truth_value)) return;
  const SyntaxNode& name = without_collation(*comparison.left);
  const auto column = name.is(NodeKind::column) ? rewrite_.stored.column(block, comparison.left) : std::nullopt;
  if (!column || column->declared() == nullptr || (only != nullptr && !is_within(column->source, *only))) return;
  const QueryFacts& facts = rewrite_.facts;
  if (op == in ? is_constant_list(*comparison.right)
               : facts.is_constant(comparison.right) && (comparison.upper == nullptr || facts.is_constant(comparison.upper)))
    return filters_.push_back({*column, &term, &name, op == eq || op == in});
  const auto other = op == eq ? rewrite_.stored.column(block, comparison.right) : std::nullopt;
  if (other && compare_alike(column, other)) links_.push_back({*column, *other});
}

/// Constants, or the elements of an array.
bool PossibleKeys::is_constant_list(const SyntaxNode& list) const {
  if (list.is(NodeKind::row)) return rewrite_.facts.is_constant(&list);
  const Block* const query = rewrite_.blocks.only_select(list);
  return query != nullptr && std::ranges::all_of(query->sources, &Source::is_list) && rewrite_.facts.is_repeatable(list.span) &&
         rewrite_.names.is_closed(list) && !has_node(rewrite_.s, &list, NodeKind::table);
}

PossibleKeys::Rows PossibleKeys::filtered_rows(const Source& table) const {
  const Relation& relation = rewrite_.estimator.of(*outermost_).of(&table);
  Rows rows{.count = relation.rows};
  std::set<uint32_t> filtered;
  for (const Filter& filter : filters_) {
    if (filter.column.source != &table) continue;
    Replacements copy{rewrite_.s};
    copy.replace(*filter.name, in_own_table(filter.column));
    rows.conditions.push_back(copy.of(*filter.term));
    filtered.insert(filter.column.id);
    if (filter.fixes) rows.fixed.insert(filter.column.id);
  }
  double searched = relation.rows;
  for (const auto& [column, share] : relation.shares) {
    if (!filtered.contains(column)) continue;
    rows.count *= share;
    if (leads_key(*table.table, column, rows.fixed)) searched *= share;
  }
  rows.cost = costs::request + std::min(relation.rows, searched * (1 + costs::lookup));
  return rows;
}

std::optional<KeyQuery> PossibleKeys::of(const StoredColumn& column) const {
  return rewrite_.estimator.of(*outermost_).sampled ? of(column, {}) : std::nullopt;
}

std::optional<KeyQuery> PossibleKeys::of(const StoredColumn& column, std::vector<const Source*> visited) const {
  const Relation& relation = rewrite_.estimator.of(*outermost_).of(column.source);
  const Rows own = filtered_rows(*column.source);
  Rows best = own;
  visited.push_back(column.source);
  for (const Link& link : links_) {
    if (link.column.source != column.source || visited.size() == chained_tables_max) continue;
    if (std::ranges::contains(visited, link.other.source) || !leads_key(column.table(), link.column.id, own.fixed)) continue;
    const auto keys = of(link.other, visited);
    const double cost = keys ? cost_of_search(rewrite_.estimator, *keys, relation, link.column) : best.cost;
    if (!keys || cost >= best.cost) continue;
    best = own;
    best.conditions.push_back(build::in(in_own_table(link.column), keys->subquery));
    best.count *= std::min(keys->rows * rewrite_.estimator.average_share(link.column), 1.0);
    best.cost = cost;
  }
  if (best.conditions.empty()) return std::nullopt;
  const Subtree query = build::query({.results = {in_own_table(column)},
                                      .from = build::from(build::table(column.table().name, "main")),
                                      .where = build::all_of(std::move(best.conditions))});
  const double values = std::min(best.count, 1 / rewrite_.estimator.average_share(column));
  return KeyQuery{build::subquery(query), std::max(values, 1.0), best.cost};
}

double cost_of_search(const Estimator& estimator, const KeyQuery& keys, const Relation& relation, const StoredColumn& column) {
  return keys.cost + keys.rows * (costs::seek + relation.rows * estimator.average_share(column) * (1 + costs::lookup));
}

}  // namespace ddb::sql::optimize
