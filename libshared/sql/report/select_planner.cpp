#include "sql/report/select_planner.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sql/optimize/driving_table.hpp"
#include "sql/optimize/long_reads.hpp"
#include "sql/report/cost_model.hpp"
#include "sql/report/demand.hpp"
#include "sql/report/early_aggregation.hpp"
#include "sql/report/first_ranks.hpp"
#include "sql/report/input_order.hpp"
#include "sql/report/join_sides.hpp"
#include "sql/report/operator_tree.hpp"
#include "sql/report/order_checks.hpp"

namespace ddb::sql::report {

namespace {

constexpr double top_rows_max = 100'000;
constexpr double early_group_rows_min = 3;

bool has_aggregate_operator(const Operator& tree) {
  return std::holds_alternative<Aggregate>(tree.action) || std::ranges::any_of(tree.inputs, has_aggregate_operator);
}

bool has_scan(const Operator& tree) {
  return std::holds_alternative<Scan>(tree.action) || std::ranges::any_of(tree.inputs, has_scan);
}

class SelectPlanner {
 public:
  SelectPlanner(Planning& planning, const SyntaxNode& select, const std::string& output, bool groups)
      : planning_{planning},
        select_{select},
        output_{output},
        groups_{groups},
        scope_{planning, select, nullptr},
        part_{scope_, groups ? &grouping_ : nullptr, output} {}

  Planned<void> bind() {
    if (auto bound = scope_.bind(); !bound) return bound;
    if (groups_)
      if (auto bound = grouping_.bind(); !bound) return bound;
    const bool has_groups = planning_.facts.has_groups(select_);
    const bool returns_final_rows = groups_ ? bind_having() && !(has_groups && block_.distinct) : !has_groups && !block_.distinct;
    for (const SyntaxNode* const clause : block_.later_clauses()) find_failing(*clause);
    if (returns_final_rows && !planning_.facts.has_windows(select_)) {
      top_ = top_of_order();
      if (sorts_by_all_keys()) part_.omit_grouping();
    } else if (!has_groups && failing_.empty() && knows_failing_) {
      drop_later_ranks(scope_);
    }
    may_end_early_ = bind_early_end();
    auto written = part_.split();
    if (written) order_checks_ = bind_order_checks();
    return written;
  }

  Planned<PlannedSelect> build() {
    Cardinality& cardinality = planning_.cardinality;
    auto tree = groups_ ? grouping_.build(having_) : order_joins(std::move(scope_.graph()), cardinality);
    if (!tree) return std::unexpected(tree.error());
    Conditions having;
    for (const Scalar& condition : having_) add_conjuncts(condition, having);
    for (Scalar& condition : having) add_condition(*tree, std::move(condition), cardinality);
    if (!has_scan(*tree)) return std::unexpected("it reads only subqueries");
    if (const char* const why = planning_.weighs_costs ? drawback(*tree) : nullptr) return std::unexpected(why);
    choose_join_sides(*tree, cardinality);
    const bool is_ordered = returns_in_order(*tree);
    if (!is_ordered && !order_checks_) return std::unexpected(order_checks_.error());
    if (!is_ordered && !groups_ && !top_ && !has_join(*tree) && order_checks_->empty())
      return std::unexpected("it passes on rows whose order would change");
    std::vector<Operator> checks = planning_.checks.trees_for(*tree);
    for (Operator& check : checks) {
      aggregate_in_nodes(check);
      prune_columns(check, {});
    }
    check_numeric_columns(*tree);
    guard_aggregates(planning_, *tree);
    aggregate_in_nodes(*tree);
    add_last_operators(*tree, is_ordered);
    add_projection(*tree, part_.columns());
    std::vector<ColumnId> returned;
    for (const Computed& column : part_.columns()) returned.push_back(column.id);
    if (!prune_columns(*tree, returned)) return std::unexpected("a subquery depends on rows that it cannot be joined with");
    const bool streams = !top_ && !has_aggregate_operator(*tree) && streams_to_client(planning_, select_);
    return PlannedSelect{
        {*std::move(tree), output_, part_.declaration(), streams, std::move(checks), planning_.checks.constants()},
        part_.remainder()};
  }

 private:
  Compiled compile(const SyntaxNode& expression) { return groups_ ? grouping_.compile(expression) : scope_.compile(expression); }
  const SyntaxNode& sort_expression(size_t term) const { return (*select_.parent->child(NodeKind::order_by))[term][0]; }

  /// False: a part of HAVING is left to SQLite.
  bool bind_having() {
    const SyntaxNode* const having = select_.child(NodeKind::having);
    if (having == nullptr) return true;
    bool is_complete = true;
    for (const SyntaxNode* const conjunct : (*having)[0].operands(NodeKind::conjunction)) {
      const Compiled condition = compile(*conjunct);
      is_complete &= condition.has_value();
      if (!condition) continue;
      having_.push_back(*condition);
      part_.omit(*conjunct);
    }
    return is_complete;
  }

  /// Among equal groups SQLite keeps their order by the keys. These take the directions of ORDER BY if it has as many terms.
  std::optional<TopN> top_of_order() {
    if (block_.limit == nullptr || !limit_ || *limit_ > top_rows_max || !knows_failing_) return std::nullopt;
    const ParsedStatement& s = planning_.rewrite.s;
    const std::string_view offset = block_.offset == nullptr ? "0" : s.cut(block_.offset->span);
    TopN top{.count = constant_scalar(fmt::format("(({}) + ({}))", s.cut(block_.limit->span), offset))};
    const auto add = [&](const Compiled& value, bool descending, bool nulls_high) {
      const Compiled key = value ? planning_.compiler.sort_key(*value) : value;
      if (key) top.order.push_back({*key, descending, descending == nulls_high});
      return key.has_value();
    };
    for (size_t i = 0; i < block_.order.size(); ++i)
      if (!add(compile(sort_expression(i)), block_.order[i].descending, block_.order[i].nulls_high)) return std::nullopt;
    const SyntaxNode* const group_by = select_.child(NodeKind::group_by);
    for (size_t i = 0; group_by != nullptr && i < group_by->children.size(); ++i) {
      const bool descending = group_by->children.size() == block_.order.size() && block_.order[i].descending;
      if (!add(compile((*group_by)[i]), descending, false)) return std::nullopt;
    }
    if (top.order.empty()) return std::nullopt;
    return top;
  }

  /// Collects the largest expressions at or below the node that can fail.
  void find_failing(const SyntaxNode& node) {
    Resolver& names = planning_.names;
    const auto note = [&](const Compiled& value) {
      // Arithmetic on a stored numeric fails for a text that a client of SQLite has put there.
      const bool may_fail =
          value && (value->can_fail() || (!groups_ && value->traits.form == Form::decimal && !value->arguments.empty()));
      if (may_fail && std::ranges::count(failing_, *value) == 0) failing_.push_back(*value);
      return value.has_value();
    };
    const auto is_safe = [&](const SyntaxNode* call) {
      return never_fails(to_lower(planning_.rewrite.s.name(call->token))) || ignores_order(planning_.rewrite.s, *call) ||
             call->child(NodeKind::window) != nullptr;
    };
    if (node.is(NodeKind::having) || node.is(NodeKind::group_by)) return;
    if (node.is(NodeKind::star)) {
      for (const SourceColumn& column : names.expand(node).value_or(std::vector<SourceColumn>{}))
        note(groups_ ? grouping_.value_of(column) : scope_.value_of(column));
    } else if (node.is(NodeKind::subquery)) {
      knows_failing_ &= names.is_closed(node) || std::ranges::all_of(find_nodes(node, NodeKind::call), is_safe);
    } else if (!node.is_expression() || !find_nodes(node, NodeKind::subquery).empty() || !note(compile(node))) {
      knows_failing_ &= !node.is(NodeKind::call) || is_safe(&node);
      for (const SyntaxNode* const child : node.children) find_failing(*child);
    }
  }

  /// For the case that the step's rows come in another order than without it. SQLite sorts groups by itself.
  Planned<std::vector<Aggregate>> bind_order_checks() {
    if (planning_.facts.has_groups(select_)) return groups_ ? std::vector<Aggregate>{} : checks_of_groups(scope_);
    const auto shows_order = std::unexpected("its result depends on the order of the rows");
    const bool has_limit = block_.limit != nullptr && !optimize::is_policy_barrier(planning_.rewrite, block_);
    if ((block_.distinct && !groups_) || (has_limit && !knows_failing_ && !planning_.facts.has_windows(select_)))
      return shows_order;
    const bool is_shown = has_limit || is_read_in_order(planning_, select_);
    auto checks = checks_of_windows(scope_, part_.columns(), is_shown && !has_limit);
    if (!checks || !checks->empty()) return checks;
    std::vector<Scalar> keys;
    if (!is_shown) {
      // UNION shows one of equal rows.
      if (!block_.compound || groups_) return checks;
      const std::vector<Meaning> outputs = planning_.names.outputs_of(select_);
      if (outputs.empty()) return shows_order;
      for (const Meaning& output : outputs) {
        Compiled key = output.column ? scope_.value_of(*output.column) : compile(*output.expression);
        if (key) key = planning_.compiler.group_key(*key);
        if (!key) return shows_order;
        keys.push_back(*key);
      }
      return std::vector{tie_check(keys, {})};
    }
    for (size_t i = 0; has_limit && i < block_.order.size(); ++i)
      if (const Compiled value = compile(sort_expression(i)))
        if (const Compiled key = planning_.compiler.sort_key(*value)) keys.push_back(*key);
    if (keys.empty()) return shows_order;
    Aggregate check = tie_check(keys, part_.columns());
    // Identical rows may also tie with another one beyond the top.
    if (top_ && !(check.calls.empty() && std::ranges::all_of(keys, groups_identical_values)))
      check.calls = {{.call = {.function = batch::AggregateFunction::sole, .argument = integer_scalar(0)}}};
    return std::vector{std::move(check)};
  }

  bool returns_in_order(const Operator& tree) const {
    return groups_ ? planning_.facts.has_groups(select_) || keeps_order(planning_, tree.inputs.front())
                   : keeps_order(planning_, tree);
  }

  void aggregate_in_nodes(Operator& tree) {
    aggregate_early(tree, planning_.cardinality, planning_.weighs_costs ? early_group_rows_min : 1, planning_.has_policies);
  }

  /// SQLite raises the first error among the results, also for rows that later drop out of its sorter. So the step computes them if
  /// it drops or reorders rows, or if another query may not read them (RP9). One row beyond the top shows a tie at its end.
  void add_last_operators(Operator& tree, bool is_ordered) {
    if (top_) {
      Conditions checks;
      for (const Scalar& value : failing_)
        if (std::ranges::count(top_->order, value, &TopN::Term::key) == 0) checks.push_back(always_true(value));
      if (!checks.empty()) top_->order.push_back({kernel_scalar(batch::Op::logical_and, std::move(checks))});
      if (!is_ordered) top_->count.sql += " + 1";
      add_top(tree, *top_, *limit_);
    } else if (!failing_.empty() && (!is_ordered || select_.parent->parent != nullptr || (groups_ && sorts_by_all_keys()))) {
      add_fence(tree, Filter::Fence::all, failing_);
    }
    if (!is_ordered)
      for (Aggregate& check : *order_checks_) add_order_check(tree, std::move(check));
  }

  /// True if ORDER BY leaves no ties among the groups.
  bool sorts_by_all_keys() {
    std::vector<Computed> unsorted = grouping_.aggregate().keys;
    for (size_t i = 0; i < block_.order.size() && !unsorted.empty(); ++i)
      if (const Compiled term = compile(sort_expression(i)))
        std::erase_if(unsorted, [&](const Computed& key) {
          return *term == column_scalar(key.id) && term->collation() == key.value.collation();
        });
    return block_.group_by != nullptr && unsorted.empty();
  }

  /// True if SQLite stops at the LIMIT, provided that an index has the rows in the order of `first_term_`.
  bool bind_early_end() {
    const SyntaxNode* const group_by = select_.child(NodeKind::group_by);
    if ((block_.limit == nullptr && !limit_) || (group_by == nullptr && planning_.facts.has_groups(select_))) return false;
    if (block_.order.empty() && group_by == nullptr) return true;
    const SyntaxNode& term = block_.order.empty() ? (*group_by)[0] : sort_expression(0);
    const auto indexed = planning_.rewrite.stored.sorted_column(block_, &term);
    if (indexed && indexed->declared() == nullptr) return true;  // the expression of an index
    if (const Compiled value = compile(term)) first_term_ = *value;
    return first_term_.has_value();
  }

  bool reads_extremes_of_keys(const CostModel& model) const {
    const auto is_at_end_of_key = [&](const Aggregate::Call& one) {
      const auto function = one.call.function;
      return (function == batch::AggregateFunction::min || function == batch::AggregateFunction::max) && !one.call.filter &&
             model.is_in_key_order(*one.call.argument);
    };
    return groups_ && grouping_.aggregate().keys.empty() && std::ranges::all_of(grouping_.aggregate().calls, is_at_end_of_key);
  }

  bool ends_early(const Operator& tree, const CostModel& model) const {
    constexpr double top_row_cost = 4;
    constexpr double having_error = 20;  // no statistics tell how few groups pass HAVING
    if (!may_end_early_ || (first_term_ && !model.is_in_key_order(*first_term_))) return false;
    if (!top_) return !groups_ || !planning_.facts.has_windows(select_);
    const double walk = model.loop_cost() * *limit_ / tree.rows * (block_.having == nullptr ? 1 : having_error);
    return walk < std::max<double>(model.batch_cost() + *limit_ * top_row_cost, optimize::long_read_rows);
  }

  /// Returns why SQLite is faster, or nullptr (RP7).
  const char* drawback(const Operator& tree) {
    // Rows that could flow to the client one by one cost more, because a step holds all of them first.
    constexpr double streamed_row_cost = 2, held_row_cost = 0.4, checked_row_cost = 0.2;
    const CostModel model{tree, planning_.cardinality};
    const double loops = model.loop_cost();
    double batches = model.batch_cost();
    for (Operator& check : planning_.checks.trees_for(tree)) {
      batches += CostModel{check, planning_.cardinality}.batch_cost();
      if (scalars_of(check).front()->needs_gateway()) batches += check.inputs.front().rows * checked_row_cost;
    }
    if (loops < optimize::long_read_rows || reads_extremes_of_keys(model)) return "it reads few rows";
    if (loops < batches) return "an index finds its rows faster";
    if (ends_early(tree, model)) return "its LIMIT ends it early";
    const bool streams = !block_.distinct && !planning_.facts.aggregates(block_) && !has_join(tree);
    const double handing_over = top_ ? *limit_ * held_row_cost : tree.rows * (streams ? streamed_row_cost : held_row_cost);
    return loops < batches + handing_over ? "it returns most of the rows that it reads" : nullptr;
  }

  Planning& planning_;
  const SyntaxNode& select_;
  const std::string& output_;
  const bool groups_;
  Scope scope_;
  const Block& block_ = scope_.block();
  const std::optional<double> limit_ = planning_.rewrite.estimator.limit_of(block_);
  Grouping grouping_{scope_};
  StepPart part_;
  Conditions having_;
  Conditions failing_;         // what the remainder computes, and can fail
  bool knows_failing_ = true;  // nothing else can
  Planned<std::vector<Aggregate>> order_checks_;
  std::optional<TopN> top_;
  bool may_end_early_ = false;
  std::optional<Scalar> first_term_;
};

}  // namespace

Planned<PlannedSelect> plan_select(Planning& planning, const SyntaxNode& select, const std::string& output) {
  Resolver& names = planning.names;
  const Block& block = names.block_of(select);
  if (!names.is_closed(block.compound ? select : *select.parent))
    return std::unexpected("it may depend on the rows of another query");
  if (planning.weighs_costs && may_be_read_in_part(planning, select))
    return std::unexpected("another query may need only some of its rows");
  if (has_fragile_reader(planning, select)) return std::unexpected("a condition of another query may fail");
  if (is_joined_in_order(planning, select)) return std::unexpected("another query shows the order of its join");
  if (planning.facts.has_groups(select) || (block.distinct && !planning.facts.has_windows(select)))
    if (SelectPlanner of_groups{planning, select, output, true}; of_groups.bind()) return of_groups.build();
  SelectPlanner of_rows{planning, select, output, false};
  if (const auto bound = of_rows.bind(); !bound) return std::unexpected(bound.error());
  return of_rows.build();
}

}  // namespace ddb::sql::report
