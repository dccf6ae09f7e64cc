#include "sql/optimize/estimator.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "sql/parse/node_search.hpp"
#include "sql/read/selectivity.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::sql::optimize {

namespace {

// Shares of conditions that statistics say nothing about.
constexpr double token_share = 0.001;
constexpr double computed_equal_share = 0.005;
constexpr double pattern_share = 0.05;
constexpr double unknown_share = 0.5;

constexpr size_t listed_values_max = 16;  // the values of a longer list count as average ones

/// Figures within a factor of four share a plan.
Constants::Measure ranked(double figure) { return {figure, std::ilogb(std::max(figure, 1e-15)) >> 1}; }

/// The constant as the column's affinity converts it.
Bytes as_sampled(const ValueView& value, Affinity affinity, Collation collation) {
  if (const auto* text = std::get_if<std::string_view>(&value); text != nullptr && affinity >= Affinity::numeric) {
    double number = 0;
    const char* const end = text->data() + text->size();
    if (std::from_chars(text->data(), end, number).ptr == end && !std::isnan(number)) return sampled_form(number, collation);
  }
  const auto* real = std::get_if<double>(&value);
  const auto* integer = std::get_if<int64_t>(&value);
  if (real != nullptr && std::isnan(*real)) return sampled_form({}, collation);
  if (affinity != Affinity::text || (real == nullptr && integer == nullptr)) return sampled_form(value, collation);
  return sampled_form(std::string_view{real != nullptr ? fmt::to_string(*real) : fmt::to_string(*integer)}, collation);
}

Affinity compared_affinity(const StoredColumn& column) {
  return column.declared() != nullptr ? column.declared()->affinity : Affinity::blob;
}

double raise_to(std::optional<double>& hint, double figure) {
  hint = std::max(hint.value_or(0), figure);
  return figure;
}

Relation& relation_of(Estimate& estimate, const Source* source) {
  return *std::ranges::find(estimate.relations, source, &Relation::source);
}

void restrict_to(Estimate& estimate, const StoredColumn& column, double share) {
  double& known = relation_of(estimate, column.source).shares.try_emplace(column.id, 1).first->second;
  known = std::min(known, share);
}

/// Of a bound that comes from another table. Two that a key can search leave few rows, as xBestIndex guesses too.
double joined_range_share(Relation& relation, const StoredColumn& column, const Comparison& comparison) {
  using enum ConstraintOp;
  std::set<uint32_t> equal = relation.joined;
  equal.insert_range(relation.fixed);
  if (comparison.op == ne || !leads_key(column.table(), column.id, equal)) return unknown_share;
  if (comparison.upper != nullptr) return guessed::two_bounds;
  const bool is_lower = comparison.op == gt || comparison.op == ge;
  const bool is_new = relation.joined_bounds.emplace(column.id, is_lower).second;
  return is_new && relation.joined_bounds.contains({column.id, !is_lower}) ? guessed::two_bounds / unknown_share : unknown_share;
}

void merge_hints(const TableHints& from, TableHints& into) {
  if (from.other_share) raise_to(into.other_share, *from.other_share);
  for (const auto& [id, column] : from.columns) into.columns.try_emplace(id, column).first->second.joined |= column.joined;
}

}  // namespace

Constants::Measuring measuring_equal_share(std::shared_ptr<const Distribution> sampled, Affinity affinity) {
  return [=](std::span<const ValueView> given) {
    double sum = 0;
    for (const ValueView& value : given) sum += sampled->equal_share(as_sampled(value, affinity, sampled->collation));
    return ranked(std::min(sum, 1.0));
  };
}

Constants::Measuring measuring_range_share(std::shared_ptr<const Distribution> sampled, Affinity affinity, bool has_lower,
                                           bool has_upper) {
  return [=](std::span<const ValueView> given) {
    return ranked(sampled->range_share(has_lower ? as_sampled(given.front(), affinity, sampled->collation) : "",
                                       has_upper ? as_sampled(given.back(), affinity, sampled->collation) : ""));
  };
}

bool leads_key(const Table& table, uint32_t column, const std::set<uint32_t>& fixed) {
  return std::ranges::any_of(key_paths(table), [&](const KeyPath& path) {
    const auto part = std::ranges::find_if(
        path.parts, [&](const KeyColumn& one) { return one.column == column || !fixed.contains(one.column); });
    return part != path.parts.end() && part->column == column;
  });
}

double Relation::share() const {
  double product = other_share;
  for (const auto& [column, one] : shares) product *= one;
  return product;
}

double Relation::access_cost() const {
  double cost = rows;
  for (const auto& [column, one] : shares)
    if (leads_key(*source->table, column)) cost = std::min(cost, rows * one * (1 + costs::lookup));
  return costs::request + cost;
}

const Relation& Estimate::of(const Source* source) const { return *std::ranges::find(relations, source, &Relation::source); }

double Estimate::rows() const {
  double product = join_share;
  for (const Relation& one : relations) product *= one.optional ? one.share() : std::max(one.rows * one.share(), 1.0);
  return product >= 1 ? std::min(product, 1e18) : 1;
}

double Estimate::cost() const {
  double least = HUGE_VAL;
  const double per_row = static_cast<double>(relations.size() - 1) * (1 + costs::seek);
  for (const Relation& one : relations)
    if (!one.optional) least = std::min(least, one.access_cost() + std::max(one.rows * one.share(), rows()) * per_row);
  return least;
}

std::shared_ptr<const Distribution> Estimator::distribution(const StoredColumn& column) const {
  const auto found = statistics_.find(column.table().id);
  if (found == statistics_.end()) return nullptr;
  return {found->second, distribution_of(column.table(), *found->second, column.id)};
}

double Estimator::average_share(const StoredColumn& column) const {
  if (const auto sampled = distribution(column)) return sampled->average_share();
  const auto& key = column.table().key_columns();
  return (key.size() == 1 && key.front().column == column.id ? 1 : guessed::equal_rows) / guessed::table_rows;
}

const Estimate& Estimator::of(const Block& block) {
  const auto [at, is_new] = estimates_.try_emplace(block.whole.first);
  if (is_new) add_block(block, false, false, at->second);
  return at->second;
}

void Estimator::add_block(const Block& block, bool optional, bool pinned, Estimate& estimate) {
  for (const Source& source : block.sources) {
    if (source.table != nullptr) {
      const auto found = statistics_.find(source.table->id);
      const double rows = found != statistics_.end() ? static_cast<double>(found->second->rows) : guessed::table_rows;
      estimate.sampled &= found != statistics_.end();
      estimate.relations.push_back({&source, std::max(rows, 1.0), optional || source.optional, pinned || source.pinned});
      // USING mostly follows a foreign key, and finds one row.
      if (block.merges_columns && source.on == nullptr && &source != &block.sources.front() &&
          !estimate.relations.back().optional)
        estimate.join_share /= std::min(estimate.relations.front().rows, estimate.relations.back().rows);
    } else if (source.query != nullptr && facts_.is_mergeable(*source.query)) {
      add_block(*source.query, optional || source.optional, pinned || source.pinned, estimate);
    } else {
      const bool is_lateral = source.is_function() && has_references(s_, source.item);
      estimate.complete &= optional || source.optional || is_lateral;
    }
  }
  // The conditions of an outer join give hints, but remove no rows.
  const auto add = [&](const SyntaxNode* conditions, bool removes) {
    if (conditions == nullptr) return;
    Estimate ignored = removes ? Estimate{} : estimate;
    add_conditions(block, conditions, removes ? estimate : ignored);
    for (size_t i = 0; i < ignored.relations.size(); ++i) estimate.relations[i].joined = std::move(ignored.relations[i].joined);
  };
  add(block.where, !optional);
  for (const Source& source : block.sources) add(source.on, !optional && !source.optional);
}

void Estimator::add_conditions(const Block& block, const SyntaxNode* conditions, Estimate& estimate) {
  std::vector<Bounds> ranges;
  for (const SyntaxNode* const condition : conditions->operands(NodeKind::conjunction)) {
    const auto comparison = Comparison::of(s_, *condition);
    if (comparison && add_comparison(block, *comparison, ranges, estimate)) continue;
    const auto mirrored = comparison ? comparison->mirrored() : std::nullopt;
    if (!mirrored || !add_comparison(block, *mirrored, ranges, estimate)) add_other(block, *condition, estimate);
  }
  for (const Bounds& bounds : ranges) {
    restrict_to(estimate, bounds.column, raise_to(hints_of(bounds.column).range_share, range_share(bounds)));
    relation_of(estimate, bounds.column.source).ranges[bounds.column.id] = {bounds.lower, bounds.upper};
  }
}

/// False: its left side is no column, or its right side is of the same table.
bool Estimator::add_comparison(const Block& block, Comparison comparison, std::vector<Bounds>& ranges, Estimate& estimate) {
  using enum ConstraintOp;
  const ConstraintOp op = comparison.op;
  for (const SyntaxNode** const side : {&comparison.left, &comparison.right})  // row values compare by their first elements
    if (op != in && *side != nullptr && (*side)->is(NodeKind::row) && !(*side)->children.empty())
      *side = (*side)->children.front();
  const auto column = stored_.column(block, comparison.left);
  if (!column || stored_.only_table(block, comparison.right) == column->source) return false;
  Relation& relation = relation_of(estimate, column->source);
  if (op == in) {
    restrict_to(estimate, *column, raise_to(hints_of(*column).list_share, list_share(*column, *comparison.right)));
  } else if (!has_node(s_, comparison.right, NodeKind::select) && has_references(s_, comparison.right)) {
    add_join(block, *column, comparison, estimate);
  } else if (op == eq || op == is) {
    relation.fixed.insert(column->id);
    restrict_to(estimate, *column, raise_to(hints_of(*column).equal_share, equal_share(*column, {comparison.right})));
  } else if (op == ne) {
    relation.other_share *= std::max(1 - equal_share(*column, {comparison.right}), token_share);
  } else if (op == is_null || op == not_null) {
    const auto sampled = column->optional ? nullptr : distribution(*column);
    const double nulls = sampled ? sampled->null_share() : unknown_share;
    if (op == is_null) relation.fixed.insert(column->id);
    restrict_to(estimate, *column, op == is_null ? nulls : 1 - nulls);
  } else {
    auto bounds = std::ranges::find(ranges, *column, &Bounds::column);
    if (bounds == ranges.end()) bounds = ranges.insert(bounds, Bounds{*column});
    (op == gt || op == ge ? bounds->lower : bounds->upper) = comparison.right;
    if (comparison.upper != nullptr) bounds->upper = comparison.upper;
  }
  return true;
}

void Estimator::add_join(const Block& block, const StoredColumn& column, const Comparison& comparison, Estimate& estimate) {
  const bool equals = comparison.op == ConstraintOp::eq || comparison.op == ConstraintOp::is;
  const auto other = stored_.column(block, comparison.right);
  hints_of(column).joined = true;
  if (other) hints_of(*other).joined = true;
  if (equals) relation_of(estimate, column.source).joined.insert(column.id);
  if (equals && other) relation_of(estimate, other->source).joined.insert(other->id);
  if (!other && stored_.only_table(block, comparison.right) == nullptr) {
    estimate.correlated = true;
    if (equals) relation_of(estimate, column.source).fixed.insert(column.id);
  } else if (!column.optional && !(other && other->optional)) {
    estimate.join_share *= equals ? std::min(average_share(column), other ? average_share(*other) : 1)
                                  : joined_range_share(relation_of(estimate, column.source), column, comparison);
  }
}

void Estimator::add_other(const Block& block, const SyntaxNode& condition, Estimate& estimate) {
  if (condition.is(NodeKind::call) && s_.name(condition.token) == internal::narrow_function) {
    for (Relation& one : estimate.relations)
      if (std::ranges::any_of(one.source->table->indexes, [](const Index& index) { return index.tokens != Tokens::none; }))
        one.other_share *= token_share;
    return;
  }
  const Source* const source = stored_.only_table(block, &condition);
  if (source == nullptr) return;
  Relation& relation = relation_of(estimate, source);
  double share = unknown_share;
  if (condition.is(NodeKind::disjunction)) {
    share = 0;
    for (const SyntaxNode* const arm : condition.operands(NodeKind::disjunction)) {
      Estimate alone{.relations = {{source, relation.rows}}};
      add_conditions(block, arm, alone);
      share += (1 - share) * alone.relations.front().share();
    }
  } else if (const auto flag = flag_share(block, condition)) {
    share = *flag;
  } else if (const auto comparison = Comparison::of(s_, condition); comparison && comparison->op == ConstraintOp::eq) {
    share = computed_equal_share;
  } else if ((condition.is(NodeKind::call) || (condition.is(NodeKind::binary) && !condition.is_negated())) &&
             s_.is_any(condition.token, {"LIKE", "GLOB", "REGEXP", "pg_like", "pg_ilike"})) {
    share = pattern_share;
  }
  relation.other_share *= share;
}

/// Of the rows that pass `c` or `NOT c`; nullopt: it is another condition, or the column was not sampled.
std::optional<double> Estimator::flag_share(const Block& block, const SyntaxNode& condition) const {
  const bool is_negated = condition.is(NodeKind::unary) && s_.is(condition.token, "NOT");
  const auto column = stored_.column(block, is_negated ? &condition[0].unwrapped() : &condition);
  const auto sampled = column ? distribution(*column) : nullptr;
  if (!sampled) return std::nullopt;
  const auto share_of = [&](int64_t truth) { return sampled->equal_share(sampled_form(truth, sampled->collation)); };
  return is_negated ? share_of(0) : std::max(share_of(1), 1 - share_of(0) - sampled->null_share());
}

double Estimator::equal_share(const StoredColumn& column, const std::vector<const SyntaxNode*>& values) {
  const double average = std::min(static_cast<double>(values.size()) * average_share(column), 1.0);
  const auto sampled = distribution(column);
  if (!sampled || sampled->common.empty() || values.size() > listed_values_max) return average;
  if (!std::ranges::all_of(values, [&](const SyntaxNode* value) { return facts_.is_constant(value); })) return average;
  return constants_.measure(s_, values, measuring_equal_share(sampled, compared_affinity(column))).value_or(average);
}

double Estimator::list_share(const StoredColumn& column, const SyntaxNode& list) {
  if (list.is(NodeKind::row)) {
    raise_to(hints_of(column).list_size, static_cast<double>(list.children.size()));
    return equal_share(column, list.children);
  }
  double size = guessed::list_size;
  if (const Block* query = blocks_.only_select(list); query != nullptr && query->having == nullptr) {
    if (const Estimate& inner = of(*query); inner.complete && inner.sampled && !inner.correlated) size = inner.rows();
    if (const auto result = stored_.column(*query, query->first_expression())) size = std::min(size, 1 / average_share(*result));
    size = std::min(size, limit_of(*query).value_or(size));
  }
  return std::min(raise_to(hints_of(column).list_size, size) * average_share(column), 1.0);
}

double Estimator::range_share(const Bounds& bounds) {
  const bool has_lower = bounds.lower != nullptr, has_upper = bounds.upper != nullptr;
  const double guess = has_lower && has_upper ? guessed::two_bounds : guessed::one_bound;
  const auto sampled = distribution(bounds.column);
  std::vector<const SyntaxNode*> values;
  for (const SyntaxNode* const bound : {bounds.lower, bounds.upper}) {
    if (bound == nullptr) continue;
    if (!sampled || !facts_.is_constant(bound)) return guess;
    values.push_back(bound);
  }
  const auto measuring = measuring_range_share(sampled, compared_affinity(bounds.column), has_lower, has_upper);
  return constants_.measure(s_, values, measuring).value_or(guess);
}

std::optional<double> Estimator::limit_of(const Block& block) {
  if (block.limit == nullptr) {
    const Block* const outer = block.reader != nullptr ? block.reader->block : nullptr;
    const bool passes_on = outer != nullptr && outer->sources.size() == 1 && outer->order.empty() && !facts_.aggregates(*outer);
    return passes_on ? limit_of(*outer) : std::nullopt;
  }
  if (!facts_.is_constant(block.limit) || (block.offset != nullptr && !facts_.is_constant(block.offset))) return std::nullopt;
  const auto measuring = [](std::span<const ValueView> given) -> std::optional<Constants::Measure> {
    double rows = 0;
    for (const ValueView& value : given) {
      const auto* count = std::get_if<int64_t>(&value);
      if (count == nullptr || *count < 0 || *count > INT32_MAX) return std::nullopt;
      rows += static_cast<double>(*count);
    }
    return ranked(std::max(rows, 1.0));
  };
  return constants_.measure(s_, block.offset == nullptr ? std::vector{block.limit} : std::vector{block.limit, block.offset},
                            measuring);
}

bool Estimator::add_order_hint(const Block& block) {
  const auto column = block.order.empty() ? std::nullopt : stored_.sorted_column(block, block.order.front().expression);
  auto needed = column ? limit_of(block) : std::nullopt;
  if (!needed) return false;
  const Block* merged = &block;
  while (merged->reader != nullptr && facts_.is_mergeable(*merged)) merged = merged->reader->block;
  const Estimate& estimate = of(*merged);
  const Relation& relation = estimate.of(column->source);
  if (!estimate.complete || relation.optional || relation.pinned) return false;
  const double passing = std::max(relation.rows * relation.share(), 1.0);
  if (facts_.aggregates(block) && !ordered_windows_.contains(block.node)) {
    // Only groups that arrive in the wanted order are complete before the end.
    if (block.group_by == nullptr || stored_.sorted_column(block, &(*block.group_by)[0]) != column) return false;
    *needed *= std::max(passing * average_share(*column), 1.0);
  }
  raise_to(hints_of(*column).rows_needed, *needed * std::max(passing / estimate.rows(), 1.0));
  hints_of(*column).lookups_per_row = static_cast<double>(estimate.relations.size() - 1);
  return true;
}

bool Estimator::add_hints(PlanHints& hints, bool limits) {
  bool matters = !statistics_.empty();
  for (const Block& block : blocks_.selects()) matters |= limits && add_order_hint(block);
  if (!matters) return false;
  for (const Block& block : blocks_.selects()) {
    if (block.reader != nullptr && facts_.is_mergeable(block)) continue;
    for (const Relation& one : of(block).relations) raise_to(hints_[one.source->table->id].other_share, one.other_share);
  }
  for (const auto& [table, own] : hints_) merge_hints(own, hints.tables[table]);
  for (const auto& [table, statistics] : statistics_) hints.tables[table].statistics = statistics;
  return true;
}

}  // namespace ddb::sql::optimize
