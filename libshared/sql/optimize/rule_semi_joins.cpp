// Chooses the side that drives a semi-join. SQLite runs EXISTS for each outer row, and the subquery of IN once and to its end.
#include <algorithm>

#include "sql/optimize/rewrite.hpp"
#include "sql/parse/node_search.hpp"

namespace ddb::sql::optimize {

namespace {

constexpr double probe_cost = 1 + costs::seek;
constexpr double postponing_share = 0.25;  // of the rows that pass a join
constexpr double turning_gain =
    2;  // estimates are rough, so the statement's own direction stays unless the other is clearly better

bool is_estimated(const Estimate& estimate) { return estimate.complete && estimate.sampled && !estimate.relations.empty(); }

/// For how many outer rows a subquery would run. `matching`: the share of them that it accepts, which `counted` says the estimate has.
double probes_of(Rewrite& rewrite, const Block& outer, const StoredColumn& key, double matching, bool counted) {
  const Estimate& estimate = rewrite.estimator.of(outer);
  const Relation& relation = estimate.of(key.source);
  const double rows = std::min(relation.rows * relation.share(), estimate.rows()) / (counted ? matching : 1);
  const auto limit = rewrite.facts.aggregates(outer) ? std::nullopt : rewrite.estimator.limit_of(outer);
  const auto sorted = outer.order.empty() ? std::nullopt : rewrite.stored.sorted_column(outer, outer.order.front().expression);
  const bool stops = limit && (outer.order.empty() || (sorted && leads_key(sorted->table(), sorted->id)));
  return stops ? std::min(rows, *limit / matching) : rows;
}

double matching_share(Rewrite& rewrite, const Estimate& inner, const StoredColumn& inner_key, const StoredColumn& outer_key) {
  const double values = std::min(inner.rows(), 1 / rewrite.estimator.average_share(inner_key));
  return std::clamp(values * rewrite.estimator.average_share(outer_key), 1e-12, 1.0);
}

/// EXISTS (SELECT ... WHERE i.a = o.b AND rest) becomes o.b IN (SELECT i.a ... WHERE rest).
void drive_from_inner(Rewrite& rewrite, const Block& outer, const SyntaxNode& term, const Block& inner) {
  const ParsedStatement& s = rewrite.s;
  const QueryFacts& facts = rewrite.facts;
  if (inner.offset != nullptr || (inner.limit != nullptr && rewrite.text(inner.limit) != "1")) return;
  if (inner.where == nullptr || inner.from == nullptr || facts.aggregates(inner) || facts.uses_aliases(inner) ||
      has_node(s, &inner.results(), NodeKind::select))
    return;
  const auto is_outer = [&](const SyntaxNode* one) {
    return one != nullptr && one->unwrapped().is(NodeKind::column) && rewrite.stored.column(outer, one);
  };
  const auto reads_outer = [&](const SyntaxNode* one) {
    return std::ranges::any_of(find_nodes(*one, NodeKind::column), is_outer);
  };
  std::optional<Comparison> link;
  build::Subtrees rest;
  for (const SyntaxNode* const condition : conjuncts(inner.where)) {
    auto comparison = Comparison::of(s, *condition);
    if (comparison && is_outer(comparison->left)) comparison = comparison->mirrored();
    if (!link && comparison && comparison->op == ConstraintOp::eq && is_outer(comparison->right)) link = comparison;
    else if (reads_outer(condition)) return;
    else rest.push_back(rewrite.subtree(condition));
  }
  if (!link || reads_outer(inner.from) || !facts.is_repeatable(inner.rows())) return;
  const auto inner_key = rewrite.stored.column(inner, link->left), outer_key = rewrite.stored.column(outer, link->right);
  const Estimate& estimate = rewrite.estimator.of(inner);
  if (!compare_alike(inner_key, outer_key) || !is_estimated(estimate)) return;
  const double probes = probes_of(rewrite, outer, *outer_key, matching_share(rewrite, estimate, *inner_key, *outer_key), false);
  if ((estimate.cost() + estimate.rows() * probe_cost) * turning_gain > probes * probe_cost) return;
  build::Select keys{.results = {rewrite.subtree(link->left)}, .from = rewrite.subtree(inner.from)};
  if (!rest.empty()) keys.where = build::all_of(std::move(rest));
  rewrite.changes.replace(term, build::in(rewrite.subtree(link->right), build::subquery(build::query(std::move(keys)))));
}

/// o.b IN (SELECT i.a ... WHERE rest) becomes EXISTS (SELECT 1 ... WHERE rest AND i.a = o.b).
void drive_from_outer(Rewrite& rewrite, const Block& outer, const SyntaxNode& term, const Block& inner) {
  const QueryFacts& facts = rewrite.facts;
  const SyntaxNode* const result = inner.first_expression();
  const auto inner_key = rewrite.stored.column(inner, result), outer_key = rewrite.stored.column(outer, &term[0]);
  if (!compare_alike(inner_key, outer_key) || outer_key->source->block != &outer || !leads_key(inner_key->table(), inner_key->id))
    return;
  if (inner.limit != nullptr || facts.aggregates(inner) || facts.uses_aliases(inner) || !facts.is_repeatable(inner.rows()))
    return;
  const std::string& label = outer_key->source->label;
  const Estimate& estimate = rewrite.estimator.of(inner);
  const auto hides = [&](const Source& source) { return same_name(source.label, label); };
  if (!is_estimated(estimate) || estimate.correlated || std::ranges::any_of(inner.sources, hides)) return;
  const double probes = probes_of(rewrite, outer, *outer_key, matching_share(rewrite, estimate, *inner_key, *outer_key), true);
  const double rows_per_probe = estimate.of(inner_key->source).rows * rewrite.estimator.average_share(*inner_key);
  if (probes * (probe_cost + rows_per_probe * (1 + costs::lookup)) * turning_gain > estimate.cost()) return;
  build::Select probe = rewrite.over_rows_of(inner, {build::integer(1)});
  const Subtree link = build::infix(rewrite.subtree(result), "=", build::column(label, outer_key->declared()->name));
  probe.where = probe.where ? build::all_of({*probe.where, link}) : link;
  rewrite.changes.replace(term, build::exists(build::query(std::move(probe))));
}

/// The rows of the largest outer table that the subquery depends on, after that table's own conditions.
double rows_before_joins(Rewrite& rewrite, const Block& outer, const Block& inner) {
  double rows = 0;
  if (inner.where == nullptr) return rows;
  for (const SyntaxNode* const reference : find_nodes(*inner.where, NodeKind::column)) {
    const auto column = rewrite.stored.column(outer, reference);
    if (!column) continue;
    const Relation& relation = rewrite.estimator.of(outer).of(column->source);
    rows = std::max(rows, relation.rows * relation.share());
  }
  return rows;
}

}  // namespace

/// SQLite runs EXISTS as soon as its tables have their rows, although the next join may drop most of these. EXISTS is never NULL, so
/// coalesce() only makes it depend on the other tables.
void postpone_semi_joins(Rewrite& rewrite, const Block& block) {
  const ParsedStatement& s = rewrite.s;
  if (block.sources.size() < 2 || !has_node(s, block.where, NodeKind::exists) || !is_estimated(rewrite.estimator.of(block)))
    return;
  const Estimate& estimate = rewrite.estimator.of(block);
  build::Subtrees columns;
  for (const Source& source : block.sources) {
    if (source.table == nullptr || source.optional) continue;
    const Column* const key = source.table->column(source.table->key_columns().front().column);
    columns.push_back(build::column(source.label, key != nullptr ? key->name : "rowid"));
  }
  for (const SyntaxNode* const term : conjuncts(block.where)) {
    const SyntaxNode& test = term->is(NodeKind::unary) && s.is(term->token, "NOT") ? (*term)[0].unwrapped() : *term;
    const Block* const inner = test.is(NodeKind::exists) ? rewrite.blocks.only_select(test[0]) : nullptr;
    if (inner == nullptr || columns.empty() || !rewrite.facts.is_repeatable(inner->whole)) continue;
    if (estimate.rows() >= postponing_share * rows_before_joins(rewrite, block, *inner)) continue;
    build::Subtrees arguments{rewrite.subtree(term)};
    arguments.append_range(columns);
    rewrite.changes.replace(*term, build::call("coalesce", std::move(arguments)));
  }
}

void turn_semi_joins(Rewrite& rewrite, const Block& block) {
  if (!has_node(rewrite.s, block.where, NodeKind::select) || !is_estimated(rewrite.estimator.of(block)) ||
      rewrite.estimator.of(block).correlated)
    return;
  for (const SyntaxNode* const term : conjuncts(block.where)) {
    if (term->is(NodeKind::exists)) {
      if (const Block* const inner = rewrite.blocks.only_select((*term)[0])) drive_from_inner(rewrite, block, *term, *inner);
    } else if (const auto comparison = Comparison::of(rewrite.s, *term); comparison && comparison->op == ConstraintOp::in) {
      if (const Block* const inner = rewrite.blocks.only_select(*comparison->right))
        drive_from_outer(rewrite, block, *term, *inner);
    }
  }
}

}  // namespace ddb::sql::optimize
