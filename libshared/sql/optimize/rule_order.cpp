// Lets an index deliver the first rows of an ORDER BY that SQLite would not pass to xBestIndex, or that it serves only in part.
#include <algorithm>
#include <cmath>

#include "sql/condition/index_expressions.hpp"
#include "sql/optimize/rewrite.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/read/read_plan.hpp"

namespace ddb::sql::optimize {

namespace {

struct KeyedTerm {
  const SortTerm* term;
  StoredColumn column;
  SortKey key;
};

/// The leading terms of a limited block's order that have sort keys, all in one table. None if no index begins with the first.
std::vector<KeyedTerm> keyed_terms(Rewrite& rewrite, const Block& block) {
  const auto first = block.order.empty() ? std::nullopt : rewrite.stored.sorted_column(block, block.order.front().expression);
  if (!first || first->optional || rewrite.facts.aggregates(block)) return {};
  if (first->language == nullptr && !rewrite.estimator.limit_of(block)) return {};  // SQLite itself never passes a language on
  const Table& table = first->table();
  if (!leads_key(table, first->id, rewrite.estimator.of(block).of(first->source).fixed)) return {};
  // A cursor computes all expressions of a row at once, and that of a partial index may fail for rows outside it.
  const bool may_fail =
      std::ranges::any_of(index_expressions(table), [&](const auto& one) { return !table.index(one.index)->where.empty(); });
  const SortKeys keys{table};
  std::vector<KeyedTerm> terms;
  for (const SortTerm& term : block.order) {
    const auto column = rewrite.stored.sorted_column(block, term.expression);
    if (!column || column->source != first->source || (may_fail && is_expression_id(column->id))) break;
    const auto key = keys.find(column->id, term.nulls_high && may_be_null(table, column->id), column->language);
    if (!key) break;
    terms.push_back({&term, *column, *key});
  }
  return terms;
}

/// Whether the path gives the whole order, as read_plan.cpp will find.
bool gives_order(const KeyPath& path, const std::vector<KeyedTerm>& terms, const std::set<uint32_t>& fixed) {
  auto part = std::ranges::find_if(path.parts, [&](const KeyColumn& one) { return !fixed.contains(one.column); });
  std::optional<bool> reverse;
  for (const auto& [term, column, key] : terms) {
    if (fixed.contains(column.id)) continue;
    if (part == path.parts.end() || part->column != column.id || (reverse && key.nulls_high)) return false;
    if (part->order().of_type != column.language) return false;
    const bool down = term->descending != (part++)->descending;
    if (reverse.value_or(down) != down) return false;
    reverse = down;
  }
  return true;
}

/// An aggregate in a subquery belongs to the block if it has only the block's columns.
bool may_aggregate(Rewrite& rewrite, const Block& block) {
  const auto may_be_own = [&](const SyntaxNode* column) {
    const SyntaxNode* const select = rewrite.names.resolve_name(*column).select;
    return select == nullptr || select == block.node;
  };
  for (const SyntaxNode* const call : find_nodes(block.results(), NodeKind::call))
    if (rewrite.functions.of_node(rewrite.s, *call) == FunctionKind::aggregate &&
        std::ranges::any_of(find_nodes(*call, NodeKind::column), may_be_own))
      return true;
  return false;
}

/// The first rows are read twice, with all that tie with the last one. That must cost less than reading every match once.
bool bound_pays(Rewrite& rewrite, const Block& block, const StoredColumn& column) {
  const Estimate& estimate = rewrite.estimator.of(block);
  const Relation& relation = estimate.of(column.source);
  if (!estimate.complete || !estimate.sampled || estimate.correlated || relation.pinned || relation.fixed.contains(column.id))
    return false;
  double on_path = relation.rows;
  for (const auto& [id, share] : relation.shares)
    if (id == column.id || (relation.fixed.contains(id) && !leads_key(column.table(), column.id))) on_path *= share;
  const double share_read =
      2 * rewrite.estimator.limit_of(block).value_or(HUGE_VAL) / estimate.rows() + rewrite.estimator.average_share(column);
  return on_path * share_read * (1 + costs::lookup) < estimate.rows();
}

}  // namespace

void bound_partial_order(Rewrite& rewrite, const Block& block) {
  if (block.order.size() < 2 || block.limit == nullptr || block.distinct) return;
  const auto terms = keyed_terms(rewrite, block);
  if (terms.empty()) return;
  const auto& [term, column, key] = terms.front();
  const std::set<uint32_t>& fixed = rewrite.estimator.of(block).of(column.source).fixed;
  const auto serves = [&](const KeyPath& path) { return path.where.empty() && gives_order(path, terms, fixed); };
  if (terms.size() == block.order.size() && std::ranges::any_of(key_paths(column.table()), serves)) return;
  if (!bound_pays(rewrite, block, column) || may_aggregate(rewrite, block)) return;
  if (!rewrite.facts.is_repeatable(block.rows()) || rewrite.facts.uses_aliases(block)) return;
  const auto name = rewrite.expose(block, *column.source, unquote(key.name()));
  if (!name) return;
  // The guard of limit_of() admits only small integers that are not negative.
  const Subtree rows = build::infix(rewrite.subtree(block.limit), "+",
                                    block.offset != nullptr ? rewrite.subtree(block.offset) : build::integer(0));
  build::Select last = rewrite.over_rows_of(block, {*name});
  last.order_by = {build::sort_term(*name, term->descending)};
  last.limit = build::integer(1);
  last.offset = build::infix(rows, "-", build::integer(1));
  const Subtree open = build::literal(TokenKind::blob, term->descending ? "x'00'" : "x'ff'");
  const Subtree bound = build::call("coalesce", {build::subquery(build::query(std::move(last))), open});
  rewrite.changes.add_condition(*block.node, build::infix(*name, term->descending ? ">=" : "<=", bound));
}

void name_sort_keys(Rewrite& rewrite, const Block& block) {
  const auto is_passed = [&](const SortTerm& term) {
    const auto column = rewrite.stored.sorted_column(block, term.expression);
    return !column || (!term.nulls_high && !is_expression_id(column->id) && column->language == nullptr);
  };
  if (std::ranges::all_of(block.order, is_passed)) return;
  const auto terms = keyed_terms(rewrite, block);
  if (terms.size() < block.order.size()) return;
  for (const auto& [term, column, key] : terms) {
    const auto name = is_passed(*term) ? std::nullopt : rewrite.expose(block, *column.source, unquote(key.name()));
    if (name) rewrite.changes.replace(*term->expression->parent, build::sort_term(*name, term->descending));
  }
}

}  // namespace ddb::sql::optimize
