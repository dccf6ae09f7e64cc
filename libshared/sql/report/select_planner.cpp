#include "sql/report/select_planner.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sql/optimize/block_splitter.hpp"
#include "sql/optimize/long_reads.hpp"
#include "sql/report/cost_model.hpp"
#include "sql/report/demand.hpp"
#include "sql/report/early_aggregation.hpp"
#include "sql/report/first_ranks.hpp"
#include "sql/report/join_sides.hpp"
#include "sql/report/operator_tree.hpp"

namespace ddb::sql::report {

namespace {

constexpr double top_rows_max = 100'000;
constexpr double early_group_rows_min = 3;

/// True if both calls are the same sum, of columns that may hold floats.
bool repeats_float_sum(Planning& planning, const SyntaxNode& call, const SyntaxNode& other) {
  const Syntax& s = planning.rewrite.s;
  if (!same_name(s.at(call.token), s.at(other.token)) || select_around(call)->parent == select_around(other)->parent)
    return false;
  for (const SyntaxNode* const name : find_nodes(call, NodeKind::column)) {
    const auto column = planning.names.resolve_name(*name).column;
    if (column && column->traits && (column->traits->type == "INTEGER" || column->traits->type == "TEXT")) continue;
    for (const SyntaxNode* const again : find_nodes(other, NodeKind::column))
      if (same_name(s.name(name->token), s.name(again->token))) return true;
  }
  return false;
}

/// True for the sum of a subquery that only scales a result of the statement, as in sum(x) / (SELECT sum(x) ...).
bool is_shown_total(const Syntax& s, const SyntaxNode& call) {
  const SyntaxNode* node = select_around(call)->parent->parent;
  if (node == nullptr || !node->is(NodeKind::subquery)) return false;
  do node = node->parent;
  while (node->is(NodeKind::call) || node->is(NodeKind::parentheses) ||
         (node->is(NodeKind::binary) && s.is_any(node->token, {"*", "/"})));
  return node->is(NodeKind::result) && select_around(*node)->parent == s.tree().root();
}

/// FR7: the statement may compare two sums of the same floats.
bool may_compare_float_sums(Planning& planning) {
  const Syntax& s = planning.rewrite.s;
  auto sums = find_nodes(*s.tree().root(), NodeKind::call);
  std::erase_if(sums, [&](const SyntaxNode* call) {
    return !optimize::may_sum_floats(s, *call, false) || !planning.names.is_aggregate(*call) || is_shown_total(s, *call);
  });
  for (const SyntaxNode* const call : sums)
    for (const SyntaxNode* const other : sums)
      if (repeats_float_sum(planning, *call, *other)) return true;
  return false;
}

bool has_aggregate_operator(const Operator& tree) {
  return std::holds_alternative<Aggregate>(tree.action) || std::ranges::any_of(tree.inputs, has_aggregate_operator);
}

bool has_scan(const Operator& tree) {
  return std::holds_alternative<Scan>(tree.action) || std::ranges::any_of(tree.inputs, has_scan);
}

/// True if the rows come as a scan of one table returns them. Those of a spread table come bucket by bucket.
bool keeps_key_order(const Operator& tree) {
  if (const auto* const scan = std::get_if<Scan>(&tree.action)) return !scan->table->group || scan->table->group->tenant != 0;
  const bool passes_rows_on = std::holds_alternative<Filter>(tree.action) || std::holds_alternative<Project>(tree.action);
  return passes_rows_on && keeps_key_order(tree.inputs.front());
}

class SelectPlanner {
 public:
  SelectPlanner(Planning& planning, const SyntaxNode& select, const std::string& output, bool groups)
      : planning_{planning},
        select_{select},
        output_{output},
        groups_{groups},
        scope_{planning, select, nullptr},
        remainder_{scope_, groups ? &grouping_ : nullptr, quote_name(output)} {}

  Planned<void> bind() {
    if (auto bound = scope_.bind(); !bound) return bound;
    if (groups_)
      if (auto bound = grouping_.bind(); !bound) return bound;
    const bool has_groups = planning_.names.has_groups(select_);
    const bool returns_final_rows = groups_ ? bind_having() && !(has_groups && block_.distinct) : !has_groups && !block_.distinct;
    if (returns_final_rows && !planning_.names.has_windows(select_)) {
      top_ = top_of_order();
      if (sorts_by_all_keys()) remainder_.omit_grouping();
    } else if (!has_groups) {
      drop_later_ranks(scope_);
    }
    may_end_early_ = bind_early_end();
    return remainder_.write();
  }

  Planned<PlannedSelect> build() {
    Cardinality& cardinality = planning_.cardinality;
    auto tree = groups_ ? grouping_.build() : order_joins(std::move(scope_.graph()), cardinality);
    if (!tree) return std::unexpected(tree.error());
    for (Scalar& condition : having_) add_condition(*tree, std::move(condition), cardinality);
    if (const char* const why = obstacle(*tree)) return std::unexpected(why);
    if (const char* const why = planning_.weighs_costs ? drawback(*tree) : nullptr) return std::unexpected(why);
    choose_join_sides(*tree, cardinality);
    aggregate_early(*tree, cardinality, planning_.weighs_costs ? early_group_rows_min : 1);
    if (top_) add_top(*tree, *std::move(top_), *limit_);
    add_projection(*tree, remainder_.columns());
    std::vector<ColumnId> returned;
    for (const Computed& column : remainder_.columns()) returned.push_back(column.id);
    if (!prune_columns(*tree, returned)) return std::unexpected("a subquery depends on rows that it cannot be joined with");
    const bool streams = select_.parent->parent == nullptr && !top_ && !has_aggregate_operator(*tree) &&
                         optimize::streams_rows(planning_.rewrite, block_);
    return PlannedSelect{{*std::move(tree), output_, remainder_.declaration(), streams}, remainder_.replacements()};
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
      add_conjuncts(*condition, having_);
      remainder_.omit(*conjunct);
    }
    return is_complete;
  }

  /// Among equal groups SQLite keeps their order by the keys. These take the directions of ORDER BY if it has as many terms.
  std::optional<TopN> top_of_order() {
    if (block_.limit.empty() || !limit_ || *limit_ > top_rows_max) return std::nullopt;
    const Syntax& s = planning_.rewrite.s;
    const std::string_view offset = block_.offset.empty() ? "0" : s.cut(block_.offset);
    TopN top{.count = constant_scalar(fmt::format("(({}) + ({}))", s.cut(block_.limit), offset))};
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
    add_result_checks(top);
    return top;
  }

  /// SQLite computes results also for rows that later drop out of its sorter, and raises their errors.
  /// A last term that computes them, and is always true, makes the step decline for these.
  void add_result_checks(TopN& top) {
    std::vector<Scalar> checks;
    for (const Meaning& output : planning_.names.outputs_of(select_)) {
      if (!output.column && !find_nodes(*output.expression, NodeKind::subquery).empty()) continue;
      const Compiled value = !output.column ? compile(*output.expression)
                             : groups_      ? grouping_.value_of(*output.column)
                                            : scope_.value_of(*output.column);
      if (!value || is_column(*value) || value->is_constant() || std::ranges::count(top.order, *value, &TopN::Term::key) > 0)
        continue;
      const Scalar is_null = kernel_scalar(batch::Op::is_null, {*value});
      checks.push_back(kernel_scalar(batch::Op::greater_equal, {is_null, integer_scalar(0)}));
    }
    if (!checks.empty()) top.order.push_back({kernel_scalar(batch::Op::logical_and, std::move(checks))});
  }

  /// True if ORDER BY leaves no ties among the groups.
  bool sorts_by_all_keys() {
    std::vector<Computed> unsorted = grouping_.aggregate().keys;
    for (size_t i = 0; i < block_.order.size() && !unsorted.empty(); ++i)
      if (const Compiled term = compile(sort_expression(i)))
        std::erase_if(unsorted, [&](const Computed& key) {
          return *term == column_scalar(key.id) && term->collation() == key.value.collation();
        });
    return !block_.group_by.empty() && unsorted.empty();
  }

  /// True if SQLite stops at the LIMIT, provided that an index has the rows in the order of `first_term_`.
  bool bind_early_end() {
    const SyntaxNode* const group_by = select_.child(NodeKind::group_by);
    if ((block_.limit.empty() && !limit_) || (group_by == nullptr && planning_.names.has_groups(select_))) return false;
    if (block_.order.empty() && group_by == nullptr) return true;
    const SyntaxNode& term = block_.order.empty() ? (*group_by)[0] : sort_expression(0);
    const auto indexed = planning_.rewrite.resolver.sorted_column(block_, term.span);
    if (indexed && indexed->declared() == nullptr) return true;  // the expression of an index
    if (const Compiled value = compile(term)) first_term_ = *value;
    return first_term_.has_value();
  }

  /// Returns why the step must not run, or nullptr (RP8).
  const char* obstacle(const Operator& tree) {
    if (!has_scan(tree)) return "it reads only subqueries";
    if (has_join(tree) && may_compare_float_sums(planning_)) return "it may compare sums of floats";
    if (groups_ || keeps_key_order(tree)) return nullptr;
    if (!has_join(tree) && !top_) return "it passes on rows whose order would change";
    const bool lists_rows =
        planning_.names.has_aggregate(select_, {"group_concat", "string_agg", "json_group_array", "json_group_object"});
    return lists_rows ? "an aggregate shows the order of the rows" : nullptr;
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
    if (!top_) return !groups_ || !planning_.names.has_windows(select_);
    const double walk = model.loop_cost() * *limit_ / tree.rows * (block_.having.empty() ? 1 : having_error);
    return walk < std::max<double>(model.batch_cost() + *limit_ * top_row_cost, optimize::long_read_rows);
  }

  /// Returns why SQLite is faster, or nullptr (RP7).
  const char* drawback(const Operator& tree) {
    // Rows that could flow to the client one by one cost more, because a step holds all of them first.
    constexpr double streamed_row_cost = 2, held_row_cost = 0.4;
    const CostModel model{tree, planning_.cardinality};
    const double loops = model.loop_cost(), batches = model.batch_cost();
    if (loops < optimize::long_read_rows || reads_extremes_of_keys(model)) return "it reads few rows";
    if (loops < batches) return "an index finds its rows faster";
    if (ends_early(tree, model)) return "its LIMIT ends it early";
    const bool streams = !block_.distinct && !planning_.rewrite.resolver.aggregates(block_) && !has_join(tree);
    const double handing_over = top_ ? *limit_ * held_row_cost : tree.rows * (streams ? streamed_row_cost : held_row_cost);
    return loops < batches + handing_over ? "it returns most of the rows that it reads" : nullptr;
  }

  Planning& planning_;
  const SyntaxNode& select_;
  const std::string& output_;
  const bool groups_;
  Scope scope_;
  const optimize::Block& block_ = scope_.block();
  const std::optional<double> limit_ = planning_.rewrite.estimator.limit_of(block_);
  Grouping grouping_{scope_};
  Remainder remainder_;
  Conditions having_;
  std::optional<TopN> top_;
  bool may_end_early_ = false;
  std::optional<Scalar> first_term_;
};

}  // namespace

Planned<PlannedSelect> plan_select(Planning& planning, const SyntaxNode& select, const std::string& output) {
  NameResolver& names = planning.names;
  const optimize::Block& block = names.block_of(select);
  if (!names.is_closed(block.compound ? select : *select.parent))
    return std::unexpected("it may depend on the rows of another query");
  if (planning.weighs_costs && may_be_read_in_part(planning, select))
    return std::unexpected("another query may need only some of its rows");
  if (names.has_groups(select) || (block.distinct && !names.has_windows(select)))
    if (SelectPlanner of_groups{planning, select, output, true}; of_groups.bind()) return of_groups.build();
  SelectPlanner of_rows{planning, select, output, false};
  if (const auto bound = of_rows.bind(); !bound) return std::unexpected(bound.error());
  return of_rows.build();
}

}  // namespace ddb::sql::report
