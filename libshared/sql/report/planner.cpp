#include "sql/report/planner.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "sql/optimize/long_reads.hpp"
#include "sql/report/select_planner.hpp"

namespace ddb::sql::report {

namespace {

// The planner recurses on a fiber's stack, and some of its work is quadratic.
constexpr size_t planned_depth_max = 90;
constexpr size_t planned_nodes_max = 20'000;
constexpr size_t planned_selects_max = 64;

/// A part of WITH also counts wherever it is read. `nodes`: those counted so far.
bool is_too_large(const SyntaxNode& node, size_t depth, size_t& nodes) {
  if (depth > planned_depth_max || ++nodes > planned_nodes_max) return true;
  const SyntaxNode* const part = node.common_table;
  if (part != nullptr && !contains(part->span, node.span)) return is_too_large(*part, depth + 1, nodes);
  return std::ranges::any_of(node.children, [&](const SyntaxNode* child) { return is_too_large(*child, depth + 1, nodes); });
}

/// Tries the SELECTs from the outside in. One that a step has taken in is not tried again.
class StatementPlanner {
 public:
  StatementPlanner(optimize::Rewrite& rewrite, const optimize::StatisticsByTable& statistics, const PlannerOptions& options)
      : s_{rewrite.s},
        options_{options},
        planning_{.rewrite = rewrite,
                  .compiler = ScalarCompiler{rewrite, options.context},
                  .cardinality = Cardinality{rewrite.constants, statistics},
                  .loops = options.loops,
                  .weighs_costs = options.weighs_costs,
                  .has_policies = options.has_policies,
                  .detach = [this](const std::string& head, const SyntaxNode& node) { return detach(head, node); }} {}

  Planned<Report> run() && {
    if (const char* const why = obstacle()) return std::unexpected(why);
    visit(*s_.tree().root());
    if (report_.steps.empty()) return std::unexpected(first_refusal_.empty() ? "it reads no table" : first_refusal_);
    report_.remainder_tree = lay_out(replacements_.of(*s_.tree().root()));
    report_.remainder = report_.remainder_tree->text;
    return std::move(report_);
  }

 private:
  const char* obstacle() {
    const SyntaxNode* const root = s_.tree().root();
    if (root == nullptr || !root->is(NodeKind::query)) return "it is no query";
    if (size_t nodes = 0; planning_.rewrite.blocks.selects().size() > planned_selects_max || is_too_large(*root, 0, nodes))
      return "it is too complex";
    for (const SyntaxNode* const call : find_nodes(*root, NodeKind::call)) {
      if (s_.name(call->token) == internal::narrow_function) return "it searches a token index";
      if (planning_.facts.is_aggregate(*call) && aggregates_outer_rows(*call))
        return "a subquery aggregates an outer query's rows";
    }
    // IN ((SELECT ...)) looks like a list of one value, but SQLite 3.45 takes all rows.
    for (const SyntaxNode* const test : find_nodes(*root, NodeKind::in)) {
      const SyntaxNode& list = *test->children.back();
      if (list.is(NodeKind::row) && list.children.size() == 1 && list[0].unwrapped().is(NodeKind::subquery))
        return "the subquery of IN has double parentheses";
    }
    return nullptr;
  }

  /// An aggregate belongs to the innermost SELECT whose columns it reads.
  bool aggregates_outer_rows(const SyntaxNode& call) {
    const SyntaxNode* const own = select_around(call);
    bool reads_outer = own == nullptr;
    for (const SyntaxNode* const column : find_nodes(call, NodeKind::column)) {
      const SyntaxNode* const select = planning_.names.resolve_name(*column).select;
      if (select != nullptr && select == own) return false;
      reads_outer |= select != nullptr && !contains(call.span, select->span);
    }
    return reads_outer;
  }

  /// A part of WITH is planned only if something that SQLite runs reads it.
  void visit(const SyntaxNode& node) {
    if (node.is(NodeKind::with) || !visited_.insert(&node).second) return;
    if (node.common_table != nullptr) visit(*node.common_table);
    if (node.is(NodeKind::select) && node.child(NodeKind::from) != nullptr) add_step(node);
    for (const SyntaxNode* const child : node.children)
      if (!replacements_.replaces(*child)) visit(*child);
  }

  void add_step(const SyntaxNode& select) {
    const size_t steps = report_.steps.size(), leaves = planning_.leaves.size();
    auto earlier = std::tuple{visited_, replacements_, report_.refusals};
    auto planned = plan_select(planning_, select, fmt::format("{}{}", options_.output, attempts_++));
    if (planned) {
      report_.steps.push_back(std::move(planned->step));
      replacements_.merge(std::move(planned->remainder));
      return;
    }
    if (planning_.leaves.size() > leaves) {  // they were planned for a reader that takes their rows in any order
      planning_.leaves.resize(leaves);
      report_.steps.resize(steps);
      std::tie(visited_, replacements_, report_.refusals) = std::move(earlier);
    }
    const auto is_large = [&](const Source& source) {
      return source.table != nullptr && planning_.cardinality.rows(*source.table) >= optimize::long_read_rows;
    };
    if (first_refusal_.empty()) first_refusal_ = planned.error();
    if (std::ranges::any_of(planning_.names.block_of(select).sources, is_large)) report_.refusals.push_back(planned.error());
  }

  std::string detach(const std::string& head, const SyntaxNode& node) {
    visit(node);
    std::string sql = head + print(replacements_.of(node));
    const auto reads_part = [](const SyntaxNode* table) { return table->common_table != nullptr; };
    if (std::ranges::none_of(find_nodes(node, NodeKind::table), reads_part)) return sql;
    for (const SyntaxNode* around = node.parent; around != nullptr; around = around->parent)
      if (const SyntaxNode* const with = around->child(NodeKind::with))
        sql = fmt::format("{} SELECT * FROM ({})", print(replacements_.of(*with)), sql);
    return sql;
  }

  const ParsedStatement& s_;
  const PlannerOptions& options_;
  Planning planning_;
  std::set<const SyntaxNode*> visited_;  // never iterated
  Replacements replacements_{s_};
  size_t attempts_ = 0;
  std::string first_refusal_;
  Report report_;
};

}  // namespace

std::expected<Report, std::string> plan_report(StatementPtr query, const optimize::Knowledge& knowledge,
                                               const PlannerOptions& options) {
  optimize::RulePipeline tree{std::move(query), knowledge};
  tree.apply(optimize::fold_conditions);  // ?1 IS NULL OR id = ?1 reads one row
  // No step takes a FULL JOIN, and SQLite would compare each row of one side with each of the other.
  if (options.pairs_outer_joins && tree.apply(optimize::pair_outer_joins)) tree.apply(optimize::index_subqueries);
  return StatementPlanner{*tree, knowledge.statistics, options}.run();
}

}  // namespace ddb::sql::report
