// Chooses the side that drives a semi-join. SQLite runs EXISTS for each outer row, and the subquery of IN once and to its end.
#include <fmt/format.h>

#include <algorithm>

#include "sql/optimize/rewrite.hpp"
#include "sql/parse/node_search.hpp"

namespace ddb::sql::optimize {

namespace {

constexpr double probe_cost = 1 + costs::seek;
constexpr double postponing_share = 0.25;  // of the rows that pass a join
constexpr double turning_gain =
    2;  // estimates are rough, so the statement's own direction stays unless the other is clearly better

/// Then = and IN agree, whichever column is on the left.
bool compare_alike(const std::optional<StoredColumn>& one, const std::optional<StoredColumn>& other) {
  if (!one || !other || one->declared() == nullptr || other->declared() == nullptr) return false;
  if (one->declared()->collation == Collation::of_program) return false;
  return one->declared()->affinity == other->declared()->affinity && one->declared()->collation == other->declared()->collation;
}

bool is_estimated(const Estimate& estimate) { return estimate.complete && estimate.sampled && !estimate.relations.empty(); }

/// For how many outer rows a subquery would run. `matching`: the share of them that it accepts, which `counted` says the estimate has.
double probes_of(Rewrite& rewrite, const Block& outer, const StoredColumn& key, double matching, bool counted) {
  const Estimate& estimate = rewrite.estimator.of(outer);
  const Relation& relation = estimate.of(key.source);
  const double rows = std::min(relation.rows * relation.share(), estimate.rows()) / (counted ? matching : 1);
  const auto limit = rewrite.resolver.aggregates(outer) ? std::nullopt : rewrite.estimator.limit_of(outer);
  const auto sorted = outer.order.empty() ? std::nullopt : rewrite.resolver.sorted_column(outer, outer.order.front().expression);
  const bool stops = limit && (outer.order.empty() || (sorted && leads_key(sorted->table(), sorted->id)));
  return stops ? std::min(rows, *limit / matching) : rows;
}

double matching_share(Rewrite& rewrite, const Estimate& inner, const StoredColumn& inner_key, const StoredColumn& outer_key) {
  const double values = std::min(inner.rows(), 1 / rewrite.estimator.average_share(inner_key));
  return std::clamp(values * rewrite.estimator.average_share(outer_key), 1e-12, 1.0);
}

/// EXISTS (SELECT ... WHERE i.a = o.b AND rest) becomes o.b IN (SELECT i.a ... WHERE rest).
void drive_from_inner(Rewrite& rewrite, const Block& outer, TokenSpan term, const Block& inner) {
  const Syntax& s = rewrite.s;
  const Resolver& resolver = rewrite.resolver;
  if (!inner.offset.empty() || (!inner.limit.empty() && s.cut(inner.limit) != "1")) return;
  if (inner.where.empty() || resolver.aggregates(inner) || may_have(s, inner.select_list, NodeKind::select) ||
      resolver.uses_aliases(inner))
    return;
  const auto is_outer = [&](TokenSpan reference) {
    return resolver.is_outer(inner, reference) && resolver.column(outer, reference);
  };
  std::optional<Comparison> link;
  std::string rest;
  for (const TokenSpan condition : s.conjuncts(inner.where)) {
    auto comparison = s.comparison(condition);
    if (comparison && is_outer(s.unwrap(comparison->left))) comparison = comparison->mirrored();
    if (!link && comparison && comparison->op == ConstraintOp::eq && is_outer(s.unwrap(comparison->right))) link = comparison;
    else if (std::ranges::any_of(s.references(condition), is_outer)) return;
    else rest += fmt::format("{}({})", rest.empty() ? " WHERE " : " AND ", rewrite.text(condition));
  }
  if (!link || std::ranges::any_of(s.references(inner.from), is_outer) || !resolver.is_repeatable(inner.rows())) return;
  const auto inner_key = resolver.column(inner, link->left), outer_key = resolver.column(outer, link->right);
  const Estimate& estimate = rewrite.estimator.of(inner);
  if (!compare_alike(inner_key, outer_key) || !is_estimated(estimate)) return;
  const double probes = probes_of(rewrite, outer, *outer_key, matching_share(rewrite, estimate, *inner_key, *outer_key), false);
  if ((estimate.cost() + estimate.rows() * probe_cost) * turning_gain > probes * probe_cost) return;
  rewrite.replace(
      term, fmt::format("{} IN (SELECT {} FROM {}{})", s.cut(link->right), s.cut(link->left), rewrite.text(inner.from), rest));
}

/// o.b IN (SELECT i.a ... WHERE rest) becomes EXISTS (SELECT 1 ... WHERE rest AND i.a = o.b).
void drive_from_outer(Rewrite& rewrite, const Block& outer, TokenSpan term, TokenSpan value, const Block& inner) {
  const Resolver& resolver = rewrite.resolver;
  const auto inner_key = resolver.column(inner, inner.results.front().expression), outer_key = resolver.column(outer, value);
  if (!compare_alike(inner_key, outer_key) || outer_key->source->block != &outer || !leads_key(inner_key->table(), inner_key->id))
    return;
  if (!inner.limit.empty() || resolver.aggregates(inner) || resolver.uses_aliases(inner) || !resolver.is_repeatable(inner.rows()))
    return;
  const std::string& label = outer_key->source->label;
  const Estimate& estimate = rewrite.estimator.of(inner);
  const auto hides = [&](const Source& source) { return same_name(source.label, label); };
  if (!is_estimated(estimate) || estimate.correlated || std::ranges::any_of(inner.sources, hides)) return;
  const double probes = probes_of(rewrite, outer, *outer_key, matching_share(rewrite, estimate, *inner_key, *outer_key), true);
  const double rows_per_probe = estimate.of(inner_key->source).rows * rewrite.estimator.average_share(*inner_key);
  if (probes * (probe_cost + rows_per_probe * (1 + costs::lookup)) * turning_gain > estimate.cost()) return;
  rewrite.replace(
      term, fmt::format("EXISTS (SELECT 1 FROM {} WHERE ({}) AND {} = {}.{})", rewrite.text(inner.from),
                        inner.where.empty() ? "1" : rewrite.text(inner.where), rewrite.s.cut(inner.results.front().expression),
                        quote_name(label), quote_name(outer_key->declared()->name)));
}

/// The rows of the largest outer table that the subquery depends on, after that table's own conditions.
double rows_before_joins(Rewrite& rewrite, const Block& outer, const Block& inner) {
  double rows = 0;
  for (const TokenSpan reference : rewrite.s.references(inner.where)) {
    const auto column = rewrite.resolver.is_outer(inner, reference) ? rewrite.resolver.column(outer, reference) : std::nullopt;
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
  const Syntax& s = rewrite.s;
  if (block.sources.size() < 2 || !may_have(s, block.where, NodeKind::exists) || !is_estimated(rewrite.estimator.of(block)))
    return;
  const Estimate& estimate = rewrite.estimator.of(block);
  std::string columns;
  for (const Source& source : block.sources) {
    if (source.table == nullptr || source.optional) continue;
    const Column* const key = source.table->column(source.table->key_columns().front().column);
    columns += fmt::format(", {}.{}", quote_name(source.label), key != nullptr ? quote_name(key->name) : "rowid");
  }
  for (const TokenSpan term : s.conjuncts(block.where)) {
    const TokenSpan call = s.is(term.first, "NOT") ? s.unwrap({term.first + 1, term.last}) : term;
    const Block* const inner = s.is_call_of(call, {"EXISTS"}) ? rewrite.blocks.find({call.first + 2, call.last - 1}) : nullptr;
    if (inner == nullptr || columns.empty() || !rewrite.resolver.is_repeatable(inner->whole)) continue;
    if (estimate.rows() < postponing_share * rows_before_joins(rewrite, block, *inner))
      rewrite.replace(term, fmt::format("coalesce({}{})", rewrite.text(term), columns));
  }
}

void turn_semi_joins(Rewrite& rewrite, const Block& block) {
  const Syntax& s = rewrite.s;
  if (!may_have(s, block.where, NodeKind::select) || !is_estimated(rewrite.estimator.of(block)) ||
      rewrite.estimator.of(block).correlated)
    return;
  for (const TokenSpan term : s.conjuncts(block.where)) {
    if (s.is_call_of(term, {"EXISTS"})) {
      if (const Block* inner = rewrite.blocks.find({term.first + 2, term.last - 1}))
        drive_from_inner(rewrite, block, term, *inner);
    } else if (const auto comparison = s.comparison(term); comparison && comparison->op == ConstraintOp::in) {
      if (const Block* inner = rewrite.blocks.find(comparison->right))
        drive_from_outer(rewrite, block, term, comparison->left, *inner);
    }
  }
}

}  // namespace ddb::sql::optimize
