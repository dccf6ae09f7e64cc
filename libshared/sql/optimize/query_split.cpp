#include "sql/optimize/query_split.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <ranges>
#include <set>

#include "sql/parse/hidden_names.hpp"
#include "sql/parse/node_search.hpp"

namespace ddb::sql::optimize {

namespace {

/// Tries to split one SELECT.
class SelectSplit {
 public:
  SelectSplit(Rewrite& rewrite, const Block& block, const SplitOptions& options)
      : rewrite_{rewrite}, s_{rewrite.s}, block_{block}, options_{options} {
    for (const SyntaxNode* node = block.node; node != nullptr && with_ == nullptr; node = node->parent)
      with_ = node->child(NodeKind::with);
  }

  /// `merge` gets the changes that make the SELECT read the fragments' rows.
  Splittable<SplitSelect> run(std::string output, Replacements& merge) {
    if (auto known = add_part(block_.whole); !known) return std::unexpected(known.error());
    const auto driver = choose_driving_table(rewrite_, block_, parts_, options_.weighs_costs);
    if (!driver) return std::unexpected(driver.error());
    auto clauses = split_clauses(rewrite_, block_, output, options_.sums_integers);
    if (!clauses) return std::unexpected(clauses.error());
    auto may = check_answer(*clauses);
    if (may && options_.weighs_costs) may = check_gain(*clauses, *driver);
    if (!may) return std::unexpected(may.error());
    merge = std::move(clauses->merge);
    return write(*clauses, *driver, std::move(output));
  }

  /// After run(): the SELECT, and the parts of WITH that it reads.
  const std::vector<TokenSpan>& parts() const { return parts_; }

 private:
  bool is_run(TokenSpan span) const {
    return std::ranges::any_of(parts_, [&](TokenSpan part) { return contains(part, span); });
  }

  Splittable<void> add_part(TokenSpan span) {
    parts_.push_back(span);
    for (const SyntaxNode& node : s_.tree().nodes())
      if (auto known = node.is(NodeKind::table) && contains(span, node.span) ? add_table(node) : Splittable<void>{}; !known)
        return known;
    return {};
  }

  Splittable<void> add_table(const SyntaxNode& node) {
    if (const SyntaxNode* const part = s_.tree().common_table_at(node.token)) {
      if (is_run(part->span)) return {};
      if (part->parent != with_ || contains(part->span, block_.whole))
        return std::unexpected("it reads a recursive or nested WITH");
      return add_part(part->span);
    }
    const Table* const table = rewrite_.names.relations().schema.find_table(s_.name(node.token));
    if (table == nullptr || table->text) return std::unexpected(fmt::format("{} is no ordinary table", s_.name(node.token)));
    if (std::ranges::count(tables_, table->id) == 0) tables_.push_back(table->id);
    return {};
  }

  // Whether the answer stays the same.

  /// SQLite calls its date functions deterministic, whatever they are asked.
  bool may_read_clock(const SyntaxNode& call) const {
    if (!s_.is_any(call.token, {"date", "time", "datetime", "julianday", "unixepoch", "strftime", "timediff"})) return false;
    for (const SyntaxNode* const node : nodes_within(s_, call.span))
      if (s_.tokens[node->span.first].kind == TokenKind::parameter ||
          s_.is_any(node->token, {"'now'", "'localtime'", "'utc'", "'subsec'", "'subsecond'", "\"now\""}))
        return true;
    return call.children.size() <= (s_.is(call.token, "strftime") ? 1U : 0U);
  }

  /// FR3.
  bool is_portable(const SyntaxNode& node) const {
    if (node.is(NodeKind::literal)) return !s_.is_any(node.token, {"CURRENT_DATE", "CURRENT_TIME", "CURRENT_TIMESTAMP"});
    const bool is_operator = node.is(NodeKind::binary) && s_.is_any(node.token, {"REGEXP", "MATCH"});
    if (!node.is(NodeKind::call) && !node.is(NodeKind::table_call) && !is_operator) return true;
    const std::string name = to_lower(s_.name(node.token));
    if (const auto known = options_.context != nullptr ? options_.context->is_portable(name) : std::nullopt) return *known;
    if (!node.is(NodeKind::call)) return name == "json_each" || name == "json_tree" || name == "generate_series";
    const FunctionKind kind = rewrite_.functions.of_call(s_, node.token);
    return (kind == FunctionKind::deterministic || kind == FunctionKind::aggregate) && !may_read_clock(node);
  }

  /// FR7.
  bool has_other_sums() const {
    return std::ranges::any_of(s_.tree().nodes(), [&](const SyntaxNode& node) {
      if (!may_sum_floats(s_, node, options_.sums_integers)) return false;
      const auto innermost =
          std::ranges::find_if(rewrite_.blocks.selects(), [&](const Block& one) { return contains(one.whole, node.span); });
      return innermost == rewrite_.blocks.selects().end() || &*innermost != &block_;
    });
  }

  Splittable<void> check_answer(const SplitClauses& clauses) {
    // A fragment lacks the results, and SQLite would take a quoted alias for a string.
    if (rewrite_.facts.uses_aliases(block_)) return std::unexpected("WHERE names a result");
    for (const SyntaxNode& node : s_.tree().nodes()) {
      if (!is_run(node.span)) continue;
      if (!is_portable(node))
        return std::unexpected(fmt::format("{} is volatile, or depends on the session", s_.name(node.token)));
      if (!node.is(NodeKind::limit) || node.parent == block_.node->parent) continue;
      const Block* const limited = rewrite_.blocks.only_select(*node.parent);
      if (limited == nullptr || !is_policy_barrier(rewrite_, *limited))
        return std::unexpected("a subquery's LIMIT might pick other rows in each");
    }
    if (!is_outermost(block_) && !rewrite_.names.is_closed(block_.compound ? *block_.node : *block_.node->parent))
      return std::unexpected("it depends on the rows of another query");
    if (clauses.reduction == Reduction::first_rows && !rewrite_.estimator.limit_of(block_))
      return std::unexpected("its LIMIT is not known");
    if (clauses.may_sum_floats && has_other_sums()) return std::unexpected("it may compare sums of floats");
    return {};
  }

  // Whether it is faster.

  bool is_outermost(const Block& block) const { return block.node->parent == s_.tree().root(); }

  /// SQLite moves a condition on a result into the SELECT, unless that result is an aggregate.
  bool may_restrict_rows(const SyntaxNode& condition) const {
    const auto references = find_nodes(condition, NodeKind::column);
    const auto is_aggregate = [&](const SyntaxNode* result) {
      return result->is(NodeKind::result) &&
             same_name(rewrite_.names.columns().name_of(*result), s_.name(references.front()->token)) &&
             rewrite_.functions.of_span(s_, result->span) == FunctionKind::aggregate;
    };
    const auto comparison = Comparison::of(s_, condition);
    const bool is_join = comparison && comparison->left->is(NodeKind::column) && comparison->right != nullptr &&
                         comparison->right->is(NodeKind::column);
    return !references.empty() && !is_join && std::ranges::none_of(block_.results().children, is_aggregate);
  }

  bool may_be_read_in_part(const SplitClauses& clauses) const {
    if (clauses.reduction == Reduction::filter)
      return !is_outermost(block_) || (block_.compound && s_.tree().root()->child(NodeKind::limit) != nullptr);
    if (block_.limit != nullptr || (block_.group_by == nullptr && !block_.distinct)) return false;
    const Block* block = &block_;
    for (; block->reader != nullptr; block = block->reader->block)
      for (const SyntaxNode* const conditions : block->reader->block->conditions())
        if (std::ranges::any_of(conjuncts(conditions), [&](const SyntaxNode* one) { return may_restrict_rows(*one); }))
          return true;
    return !is_outermost(*block) && !block->node->parent->parent->parent->is(NodeKind::in);
  }

  /// A LIMIT ends a read in the order of a key early.
  bool may_stop_early() {
    if ((block_.limit == nullptr && !rewrite_.estimator.limit_of(block_)) ||
        (block_.group_by == nullptr && rewrite_.facts.aggregates(block_)))
      return false;
    if (block_.order.empty() && block_.group_by == nullptr) return true;
    const auto first =
        rewrite_.stored.sorted_column(block_, block_.order.empty() ? &(*block_.group_by)[0] : block_.order.front().expression);
    return first && leads_key(first->table(), first->id, rewrite_.estimator.of(block_).of(first->source).fixed);
  }

  double returned_rows(const SplitClauses& clauses, double passing) {
    constexpr double values_of_expression = 30;
    if (clauses.reduction == Reduction::filter) return passing;
    double rows = clauses.reduction == Reduction::first_rows ? *rewrite_.estimator.limit_of(block_) : 1;
    for (const SyntaxNode* const key : clauses.keys) {
      const auto column = rewrite_.stored.sorted_column(block_, key);
      rows = std::max(rows, column ? 1 / rewrite_.estimator.average_share(*column)
                                   : values_of_expression);  // keys mostly depend on each other
    }
    return std::min(rows, passing);
  }

  Splittable<void> check_gain(const SplitClauses& clauses, const DrivingTable& driver) {
    constexpr double cost_of_returning = 6;
    if (may_stop_early()) return std::unexpected("its LIMIT ends it early");
    if (may_be_read_in_part(clauses)) return std::unexpected("another query may need only some of its rows");
    if (returned_rows(clauses, driver.rows) * cost_of_returning <= driver.cost) return {};
    return std::unexpected(clauses.obstacle.empty() ? "they would return too many of its rows" : clauses.obstacle);
  }

  /// The interval comes first in WHERE, because a read takes the first bound on its key.
  Splittable<SplitSelect> write(const SplitClauses& clauses, const DrivingTable& driver, std::string output) const {
    const Column* const column = driver.source->table->column(driver.column.part.column);
    if (column == nullptr && driver.source->table->find_column("_rowid_") != nullptr)
      return std::unexpected("a column hides the rowid");
    const Subtree interval = build::null();
    const Block& owner = *driver.source->block;
    Replacements cut{s_};
    if (&owner != &block_) cut.add_condition(*owner.node, interval, true);
    build::Select fragment = clauses.fragment;
    if (parts_.size() > 1) fragment.with = cut.of(*with_);
    fragment.from = cut.of(*block_.from);
    build::Subtrees conditions;
    if (&owner == &block_) conditions.push_back(interval);
    if (block_.where != nullptr) conditions.push_back(cut.of(*block_.where));
    if (!conditions.empty()) fragment.where = build::all_of(std::move(conditions));
    const auto text = print_around(build::query(std::move(fragment)), interval);
    if (!text || without_drawn(text->first) != text->first || without_drawn(text->second) != text->second)
      return std::unexpected("its text has no meaning elsewhere");
    const auto bound = [&](const SyntaxNode* value) {
      return rewrite_.facts.is_constant(value) ? Subtree{s_, *value} : build::null();
    };
    return SplitSelect{.reduction = clauses.reduction,
                       .before = text->first,
                       .after = text->second,
                       .reference = print(build::column(driver.source->label, column != nullptr ? column->name : "_rowid_")),
                       .column = driver.column,
                       .bounds = print(build::query({.results = {bound(driver.range.lower), bound(driver.range.upper)}})),
                       .fragments_max = options_.weighs_costs
                                            ? driver.cost / std::max<double>(FragmentWorkers::rows_min, 2 * driver.overhead)
                                            : HUGE_VAL,
                       .tables = tables_,
                       .output = std::move(output),
                       .columns = clauses.columns};
  }

  Rewrite& rewrite_;
  const ParsedStatement& s_;
  const Block& block_;
  const SplitOptions& options_;
  const SyntaxNode* with_ = nullptr;  // the nearest one around the SELECT
  std::vector<TokenSpan> parts_;
  std::vector<uint64_t> tables_;
};

}  // namespace

Splittable<QuerySplit> split_query(StatementPtr query, const Knowledge& knowledge, const SplitOptions& options) {
  // ?1 IS NULL OR id = ?1 reads one row, and (j AND x) OR (j AND y) is a join.
  RulePipeline tree{std::move(query), knowledge};
  for (Rule* const rule : {fold_conditions, add_implied_conditions, turn_semi_joins}) tree.apply(*rule);
  Rewrite& rewrite = *tree;
  std::vector<SplitSelect> selects;
  std::vector<TokenSpan> taken;
  const auto overlaps = [&](TokenSpan part) {
    return std::ranges::any_of(taken, [&](TokenSpan other) { return contains(other, part) || contains(part, other); });
  };
  std::string reason;
  for (const Block& block : rewrite.blocks.selects() | std::views::reverse) {
    const bool is_merged = block.reader != nullptr && rewrite.facts.is_mergeable(block);
    if (block.sources.empty() || is_merged || overlaps(block.whole)) continue;
    SelectSplit attempt{rewrite, block, options};
    Replacements merge{rewrite.s};
    auto select = attempt.run(fmt::format("{}{}", options.output, selects.size()), merge);
    if (!select && reason.empty()) reason = select.error();
    if (!select || std::ranges::any_of(attempt.parts(), overlaps)) continue;
    std::ranges::copy(attempt.parts(), std::back_inserter(taken));
    rewrite.changes.merge(std::move(merge));
    selects.push_back(*std::move(select));
  }
  if (selects.empty()) return std::unexpected(reason.empty() ? "it reads no table" : reason);
  return QuerySplit{std::move(selects), print(rewrite.subtree(rewrite.s.tree().root()))};
}

}  // namespace ddb::sql::optimize
