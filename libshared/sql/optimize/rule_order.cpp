// Lets an index deliver the first rows of an ORDER BY that SQLite would not pass to xBestIndex, or that it serves only in part.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "sql/condition/index_expressions.hpp"
#include "sql/optimize/implication.hpp"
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
  if (!first || first->optional || rewrite.facts.has_groups(*block.node)) return {};
  if (first->language == nullptr && !rewrite.estimator.limit_of(block)) return {};  // SQLite itself never passes a language on
  const Table& table = first->table();
  if (!leads_key(table, first->id, rewrite.estimator.of(block).of(first->source).fixed)) return {};
  // The expression of a partial index may fail for rows outside it.
  const auto may_fail = [&](uint32_t id) {
    return is_expression_id(id) && !table.index(index_expressions(table)[expression_id(0) - id].index)->where.empty();
  };
  const SortKeys keys{table};
  std::vector<KeyedTerm> terms;
  for (const SortTerm& term : block.order) {
    const auto column = rewrite.stored.sorted_column(block, term.expression);
    if (!column || column->source != first->source || may_fail(column->id)) break;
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
    if (rewrite.functions.of_node(rewrite.s, *call) == FunctionKind::aggregate && call->child(NodeKind::window) == nullptr &&
        std::ranges::any_of(find_nodes(*call, NodeKind::column), may_be_own))
      return true;
  return false;
}

/// True if the function looks at no row behind the peers of the current one.
bool looks_only_back(Rewrite& rewrite, const SyntaxNode& call, const SyntaxNode& window) {
  const ParsedStatement& s = rewrite.s;
  const std::string name = to_lower(s.name(call.token));
  if (name == "row_number" || name == "rank" || name == "dense_rank") return true;
  if (name == "lag")
    return &call[1] == &window || (rewrite.facts.is_constant(&call[1], FunctionKind::deterministic) &&
                                   rewrite.constants.truth(fmt::format("({}) + 0 >= 0", rewrite.text(&call[1]))) == true);
  const bool reads_frame = name == "first_value" || name == "last_value" || name == "nth_value" ||
                           rewrite.functions.of_call(s, call.token) == FunctionKind::aggregate;
  if (!reads_frame || name == "lead" || name == "ntile" || name == "percent_rank" || name == "cume_dist") return false;
  const size_t order_end = window.child(NodeKind::order_by)->span.last;
  const size_t end = window.span.last - (window.span.last > order_end && s.symbol(window.span.last - 1, ")") ? 1 : 0);
  return end == order_end || s.is(end - 1, "PRECEDING") || (s.is(end - 1, "ROW") && !s.is(end - 3, "EXCLUDE"));
}

/// True if no window of the block gives another value when the rows behind some value of its first sort term are left out.
bool windows_follow_order(Rewrite& rewrite, const Block& block, const KeyedTerm& first) {
  const auto follows = [&](const SyntaxNode* window) {
    const SyntaxNode* const order = window->child(NodeKind::order_by);
    if (order == nullptr || window->child(NodeKind::name) != nullptr || !window->parent->is(NodeKind::call)) return false;
    const SyntaxNode& term = (*order)[0];
    const bool descending = is_descending(rewrite.s, term), nulls_high = has_nulls_last(rewrite.s, term) != descending;
    return rewrite.stored.ordered_column(block, &term[0]) == first.column && descending == first.term->descending &&
           nulls_high == first.term->nulls_high && looks_only_back(rewrite, *window->parent, *window);
  };
  return block.node->child(NodeKind::window) == nullptr &&
         std::ranges::all_of(block.later_clauses(), [&](const SyntaxNode* clause) {
           return std::ranges::all_of(find_nodes(*clause, NodeKind::window, false), follows);
         });
}

/// A partial index counts if the block's WHERE implies its hidden conditions.
bool has_all_rows(Rewrite& rewrite, const Block& block, const Source& source, const KeyPath& path) {
  if (path.where.empty()) return true;
  return is_expression_id(path.where.back().column) &&
         implies_index(rewrite, block, conjuncts(block.where), source, *source.table->index(path.index));
}

/// The first rows are read twice, with all that tie with the last one. That must cost less than reading every match once.
bool bound_pays(Rewrite& rewrite, const Block& block, const StoredColumn& column) {
  const Estimate& estimate = rewrite.estimator.of(block);
  const Relation& relation = estimate.of(column.source);
  if (!estimate.complete || !estimate.sampled || estimate.correlated || relation.pinned || relation.fixed.contains(column.id))
    return false;
  const auto share_of = [&](uint32_t id) { return relation.shares.contains(id) ? relation.shares.at(id) : 1; };
  double on_path = relation.rows;  // of the narrowest key that has the order
  for (const KeyPath& path : key_paths(column.table())) {
    const auto is_compared = [&](const PartialTerm& term) { return relation.shares.contains(term.column); };
    if (!std::ranges::all_of(path.where, is_compared) && !has_all_rows(rewrite, block, *column.source, path)) continue;
    double rows = relation.rows;
    for (const KeyColumn& part : path.parts) {
      rows *= share_of(part.column);
      if (part.column == column.id) on_path = std::min(on_path, rows);
      if (!relation.fixed.contains(part.column)) break;
    }
  }
  const double share_read =
      2 * rewrite.estimator.limit_of(block).value_or(HUGE_VAL) / estimate.rows() + rewrite.estimator.average_share(column);
  return on_path * share_read * (1 + costs::lookup) < estimate.rows();
}

}  // namespace

void note_ordered_windows(Rewrite& rewrite) {
  for (const Block& block : rewrite.blocks.selects()) {
    if (block.order.empty() || block.limit == nullptr || block.distinct || !rewrite.facts.has_windows(*block.node)) continue;
    const auto terms = keyed_terms(rewrite, block);
    if (!terms.empty() && windows_follow_order(rewrite, block, terms.front())) rewrite.estimator.let_limit_pass_windows(block);
  }
}

void bound_partial_order(Rewrite& rewrite, const Block& block) {
  if (block.order.empty() || block.limit == nullptr || block.distinct) return;
  const bool has_windows = rewrite.facts.has_windows(*block.node);
  if (block.order.size() < 2 && !has_windows) return;
  const auto terms = keyed_terms(rewrite, block);
  if (terms.empty() || (has_windows && !windows_follow_order(rewrite, block, terms.front()))) return;
  const auto& [term, column, key] = terms.front();
  const std::set<uint32_t>& fixed = rewrite.estimator.of(block).of(column.source).fixed;
  const auto serves = [&](const KeyPath& path) {
    return gives_order(path, terms, fixed) && has_all_rows(rewrite, block, *column.source, path);
  };
  // SQLite computes windows in the order of a plain index as their rows come, but it cannot be given sort keys for them.
  const bool is_passed = !has_windows || (!term->nulls_high && column.declared() != nullptr && block.order.size() == 1);
  if (is_passed && terms.size() == block.order.size() && std::ranges::any_of(key_paths(column.table()), serves)) return;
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
  if (std::ranges::all_of(block.order, is_passed) || rewrite.facts.has_windows(*block.node)) return;
  const auto terms = keyed_terms(rewrite, block);
  if (terms.size() < block.order.size()) return;
  for (const auto& [term, column, key] : terms) {
    const auto name = is_passed(*term) ? std::nullopt : rewrite.expose(block, *column.source, unquote(key.name()));
    if (name) rewrite.changes.replace(*term->expression->parent, build::sort_term(*name, term->descending));
  }
}

}  // namespace ddb::sql::optimize
