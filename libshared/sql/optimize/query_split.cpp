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
  SelectSplit(Rewrite& rewrite, ColumnBinder& binder, const Block& block, const SplitOptions& options)
      : rewrite_{rewrite}, s_{rewrite.s}, binder_{binder}, block_{block}, options_{options} {
    for (const SyntaxNode* node = &binder.select_of(block); node != nullptr && with_ == nullptr; node = node->parent)
      with_ = node->child(NodeKind::with);
  }

  /// Sets `merge` to the text that takes the place of the SELECT.
  Splittable<SplitSelect> run(std::string output, std::string& merge) {
    if (auto known = add_part(block_.whole); !known) return std::unexpected(known.error());
    const auto driver = choose_driving_table(rewrite_, block_, parts_, options_.weighs_costs);
    if (!driver) return std::unexpected(driver.error());
    auto clauses = split_clauses(rewrite_, binder_, block_, quote_name(output), options_.sums_integers);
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
    const Table* const table = rewrite_.blocks.names().schema.find_table(s_.name(node.token));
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
          std::ranges::find_if(rewrite_.blocks.all(), [&](const Block& one) { return contains(one.whole, node.span); });
      return innermost == rewrite_.blocks.all().end() || &*innermost != &block_;
    });
  }

  /// A fragment lacks the results, and SQLite would take a quoted alias for a string.
  bool may_name_result(const SyntaxNode& node) {
    if (!node.is(NodeKind::column) || node.token != node.span.first || !contains(block_.rows(), node.span)) return false;
    const auto is_it = [&](const ResultColumn& result) {
      return result.has_alias && same_name(result.name, s_.name(node.token));
    };
    return std::ranges::any_of(block_.results, is_it) && !binder_.bind(block_, node).column;
  }

  Splittable<void> check_answer(const SplitClauses& clauses) {
    for (const SyntaxNode& node : s_.tree().nodes()) {
      if (!is_run(node.span)) continue;
      if (!is_portable(node))
        return std::unexpected(fmt::format("{} is volatile, or depends on the session", s_.name(node.token)));
      if (may_name_result(node)) return std::unexpected("WHERE names a result");
      if (!node.is(NodeKind::limit) || node.parent == binder_.select_of(block_).parent) continue;
      const Block* const limited = rewrite_.blocks.find(node.parent->span);
      if (limited == nullptr || !is_policy_barrier(rewrite_, *limited))
        return std::unexpected("a subquery's LIMIT might pick other rows in each");
    }
    if (!is_outermost(block_) && !binder_.is_uncorrelated(block_.whole))
      return std::unexpected("it depends on the rows of another query");
    if (clauses.reduction == Reduction::first_rows && !rewrite_.estimator.limit_of(block_))
      return std::unexpected("its LIMIT is not known");
    if (clauses.may_sum_floats && has_other_sums()) return std::unexpected("it may compare sums of floats");
    return {};
  }

  // Whether it is faster.

  bool is_outermost(const Block& block) const { return binder_.select_of(block).parent == s_.tree().root(); }

  /// SQLite moves a condition on a result into the SELECT, unless that result is an aggregate.
  bool may_restrict_rows(TokenSpan condition) const {
    const auto references = s_.references(condition);
    const auto is_aggregate = [&](const ResultColumn& result) {
      return same_name(result.name, s_.name(references.front().last - 1)) &&
             rewrite_.functions.of_span(s_, result.expression) == FunctionKind::aggregate;
    };
    const auto comparison = s_.comparison(condition);
    const bool is_join = comparison && s_.is_reference(comparison->left) && s_.is_reference(comparison->right);
    return !references.empty() && !is_join && std::ranges::none_of(block_.results, is_aggregate);
  }

  bool may_be_read_in_part(const SplitClauses& clauses) const {
    if (clauses.reduction == Reduction::filter)
      return !is_outermost(block_) || (block_.compound && s_.tree().root()->child(NodeKind::limit) != nullptr);
    if (!block_.limit.empty() || (block_.group_by.empty() && !block_.distinct)) return false;
    const Block* block = &block_;
    for (; block->reader != nullptr; block = block->reader->block)
      for (const TokenSpan conditions : block->reader->block->conditions())
        if (std::ranges::any_of(s_.conjuncts(conditions), [&](TokenSpan one) { return may_restrict_rows(one); })) return true;
    return !is_outermost(*block) && !binder_.select_of(*block).parent->parent->parent->is(NodeKind::in);
  }

  /// A LIMIT ends a read in the order of a key early.
  bool may_stop_early() {
    if ((block_.limit.empty() && !rewrite_.estimator.limit_of(block_)) ||
        (block_.group_by.empty() && rewrite_.resolver.aggregates(block_)))
      return false;
    if (block_.order.empty() && block_.group_by.empty()) return true;
    const auto first = rewrite_.resolver.sorted_column(
        block_, block_.order.empty() ? s_.list(block_.group_by).front() : block_.order.front().expression);
    return first && leads_key(first->table(), first->id, rewrite_.estimator.of(block_).of(first->source).fixed);
  }

  double returned_rows(const SplitClauses& clauses, double passing) {
    constexpr double values_of_expression = 30;
    if (clauses.reduction == Reduction::filter) return passing;
    double rows = clauses.reduction == Reduction::first_rows ? *rewrite_.estimator.limit_of(block_) : 1;
    for (const TokenSpan key : clauses.keys) {
      const auto column = rewrite_.resolver.sorted_column(block_, key);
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
    const Block& owner = *driver.source->block;
    const TokenSpan last_clause = owner.where.empty() ? owner.from : owner.where;
    const TokenSpan with = parts_.size() > 1 ? with_->span : TokenSpan{}, rows = block_.rows();
    const std::string head = fmt::format("{} SELECT {} ", with.empty() ? "" : s_.cut(with), clauses.results);
    const std::string sql = fmt::format("{}{} {}", head, s_.cut(rows), clauses.tail);
    const auto has_clause = [&](TokenSpan span) { return span.first <= last_clause.first && last_clause.last <= span.last; };
    if (has_clause(with) == has_clause(rows) || without_drawn(sql) != sql)
      return std::unexpected("its text has no meaning elsewhere");
    const auto offset_in = [&](TokenSpan span) { return s_.tokens[last_clause.first].offset - s_.tokens[span.first].offset; };
    const size_t at = has_clause(with) ? offset_in(with) : head.size() + offset_in(rows);
    const std::string clause{s_.cut(last_clause)};
    const auto bound = [&](TokenSpan span) { return rewrite_.resolver.is_constant(span) ? s_.cut(span) : "NULL"; };
    return SplitSelect{
        .reduction = clauses.reduction,
        .before = sql.substr(0, at) + (owner.where.empty() ? clause + " WHERE " : " "),
        .after = (owner.where.empty() ? " " : " AND (" + clause + ") ") + sql.substr(at + clause.size()),
        .reference = quote_name(driver.source->label) + "." + (column != nullptr ? quote_name(column->name) : "_rowid_"),
        .column = driver.column,
        .bounds = fmt::format("SELECT {}, {}", bound(driver.range.lower), bound(driver.range.upper)),
        .fragments_max =
            options_.weighs_costs ? driver.cost / std::max<double>(FragmentWorkers::rows_min, 2 * driver.overhead) : HUGE_VAL,
        .tables = tables_,
        .output = std::move(output),
        .columns = clauses.columns};
  }

  Rewrite& rewrite_;
  const Syntax& s_;
  ColumnBinder& binder_;
  const Block& block_;
  const SplitOptions& options_;
  const SyntaxNode* with_ = nullptr;  // the nearest one around the SELECT
  std::vector<TokenSpan> parts_;
  std::vector<uint64_t> tables_;
};

}  // namespace

Splittable<QuerySplit> split_query(Rewrite& rewrite, const SplitOptions& options) {
  ColumnBinder binder{rewrite.s, rewrite.blocks};
  std::vector<SplitSelect> selects;
  std::vector<TokenSpan> taken;
  const auto overlaps = [&](TokenSpan part) {
    return std::ranges::any_of(taken, [&](TokenSpan other) { return contains(other, part) || contains(part, other); });
  };
  std::string reason;
  for (const Block& block : rewrite.blocks.all() | std::views::reverse) {
    const bool is_merged = block.reader != nullptr && rewrite.resolver.is_mergeable(block);
    if (block.sources.empty() || is_merged || overlaps(block.whole)) continue;
    SelectSplit attempt{rewrite, binder, block, options};
    std::string merge;
    auto select = attempt.run(fmt::format("{}{}", options.output, selects.size()), merge);
    if (!select && reason.empty()) reason = select.error();
    if (!select || std::ranges::any_of(attempt.parts(), overlaps)) continue;
    std::ranges::copy(attempt.parts(), std::back_inserter(taken));
    rewrite.replace(block.whole, merge);
    selects.push_back(*std::move(select));
  }
  if (selects.empty()) return std::unexpected(reason.empty() ? "it reads no table" : reason);
  return QuerySplit{std::move(selects), rewrite.result()};
}

}  // namespace ddb::sql::optimize
