#include "sql/report/subqueries.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "sql/optimize/driving_table.hpp"
#include "sql/report/grouping.hpp"
#include "sql/report/operator_tree.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql::report {

using batch::Op;

namespace {

Planned<const SyntaxNode*> only_select_of(Planning& planning, const SyntaxNode& query) {
  const SyntaxNode* const select = query.child(NodeKind::select);
  if (select == nullptr || planning.names.block_of(*select).compound) return std::unexpected("a subquery is a compound");
  const Block& block = planning.names.block_of(*select);
  if (!block.order.empty() || planning.facts.has_windows(*select)) return std::unexpected("a subquery sorts its rows");
  if (block.limit == nullptr || optimize::is_policy_barrier(planning.rewrite, block)) return select;
  if (query.parent->parent->is(NodeKind::exists) && block.offset == nullptr && planning.rewrite.s.cut(block.limit->span) == "1")
    return select;
  return std::unexpected("a subquery has a LIMIT");
}

Planned<Derived> bind_groups(Scope& scope, const std::vector<Meaning>& outputs) {
  Grouping grouping{scope};
  if (const auto bound = grouping.bind(); !bound) return std::unexpected(bound.error());
  Derived derived;
  for (const Meaning& output : outputs) {
    derived.results.push_back(output.column ? grouping.value_of(*output.column) : grouping.compile(*output.expression));
    if (!derived.results.back()) return std::unexpected(derived.results.back().error());
  }
  Conditions written;
  if (const SyntaxNode* const having = scope.select().child(NodeKind::having)) {
    const Compiled condition = grouping.compile((*having)[0]);
    if (!condition) return std::unexpected(condition.error());
    add_conjuncts(*condition, derived.graph.conditions);
    written.push_back(*condition);
  }
  auto groups = grouping.build(written);
  if (!groups) return std::unexpected(groups.error());
  derived.graph.inputs.push_back(*std::move(groups));
  return derived;
}

Planned<Derived> bind_select(Planning& planning, const SyntaxNode& select, const Scope* outer) {
  Scope scope{planning, select, outer};
  const std::vector<Meaning> outputs = planning.names.outputs_of(select);
  const bool has_groups = planning.facts.has_groups(select), distinct = scope.block().distinct;
  if (outputs.empty()) return std::unexpected("the columns of * are not known");
  if (has_groups && distinct) return std::unexpected("a subquery has both groups and DISTINCT");
  if (const auto bound = scope.bind(); !bound) return std::unexpected(bound.error());
  if (has_groups || distinct) return bind_groups(scope, outputs);
  Derived derived;
  for (const Meaning& output : outputs)
    derived.results.push_back(output.column ? scope.value_of(*output.column) : scope.compile(*output.expression));
  derived.graph = std::move(scope.graph());
  return derived;
}

bool is_union_all(Planning& planning, const SyntaxNode& query) {
  return query.children.size() > 1 && std::ranges::all_of(query.children, [&](const SyntaxNode* arm) {
           return arm->is(NodeKind::select) && !planning.facts.has_windows(*arm) &&
                  (arm == query.children.front() || planning.rewrite.s.is(arm->span.first - 1, "ALL"));
         });
}

/// Adds a comparison of IN to the join. Unless that is a semi join, it must tell an unknown result from a false one.
Planned<void> add_membership(Scope& scope, const SyntaxNode& in, Derived& derived, size_t position, Join& join) {
  const SyntaxNode& subject = in[0].unwrapped();
  const bool is_row = derived.results.size() > 1;
  if (is_row && (!subject.is(NodeKind::row) || join.kind != JoinKind::semi))
    return std::unexpected("IN compares several columns");
  const Compiled left = scope.compile(is_row ? subject[position] : subject);
  const Compiled& right = derived.results[position];
  if (!left || !right) return std::unexpected((left ? right : left).error());
  Scalar equality = scope.planning().compiler.compare(Op::equal, *left, *right);
  if (!as_join_key(equality, derived.graph.columns())) return std::unexpected("the values of IN cannot be hashed");
  auto inputs = ErrorChecks::inputs_of(scope.graph());
  std::ranges::copy(ErrorChecks::inputs_of(derived.graph), std::back_inserter(inputs));
  if (auto checked = scope.planning().checks.add_clause({&equality, 1}, inputs); !checked) return checked;
  const bool is_correlated = !join.conditions.empty();
  if (is_correlated && join.kind == JoinKind::mark) return std::unexpected("IN depends on the row, and may be NULL");
  if (is_correlated && join.kind == JoinKind::anti) equality = kernel_scalar(Op::coalesce, {equality, integer_scalar(1)});
  join.null_aware = !is_correlated && join.kind != JoinKind::semi;
  join.conditions.push_back(std::move(equality));
  return {};
}

/// `test`: EXISTS, or IN without regard to its NOT.
Planned<void> add_match_test(Scope& scope, const SyntaxNode& test, Join join) {
  Planning& planning = scope.planning();
  const SyntaxNode& subquery = *test.children.back();
  // As a list of constants, the nodes can test it.
  if (find_nodes(subquery, NodeKind::table).empty()) return std::unexpected("a subquery reads no table");
  auto derived = bind_derived(planning, subquery[0], &scope);
  if (!derived) return std::unexpected(derived.error());
  join.conditions = derived->graph.take_correlated();
  for (size_t i = 0; test.is(NodeKind::in) && i < derived->results.size(); ++i)
    if (auto added = add_membership(scope, test, *derived, i, join); !added) return added;
  auto input = order_joins(std::move(derived->graph), planning.cardinality);
  if (!input) return std::unexpected(input.error());
  scope.graph().dependents.push_back({*std::move(input), std::move(join)});
  return {};
}

/// A row without a match has NULL for all aggregates, but some have another value for no rows.
void restore_empty_values(const Aggregate& aggregate, Scalar& value) {
  substitute(value, [&](const Scalar& part) -> std::optional<Scalar> {
    using batch::AggregateFunction;
    const auto found = std::ranges::find(aggregate.calls, part.column, &Aggregate::Call::id);
    if (!is_column(part) || found == aggregate.calls.end()) return std::nullopt;
    switch (found->call.function) {
      case AggregateFunction::count_rows:
      case AggregateFunction::count: return kernel_scalar(Op::coalesce, {part, integer_scalar(0)});
      case AggregateFunction::total: return kernel_scalar(Op::coalesce, {part, literal_scalar(0.0)});
      default: return std::nullopt;
    }
  });
}

/// Groups the subquery by its side of each condition on the outer row. Returns the conditions on these groups.
Planned<Conditions> group_by_correlation(Scope& inner, Grouping& grouping) {
  Conditions conditions = inner.graph().take_correlated();
  const std::vector<ColumnId> own = inner.graph().columns();
  for (Scalar& condition : conditions) {
    if (!reads_any(condition, own)) continue;
    auto key = as_join_key(condition, own);
    if (!key) return std::unexpected("a subquery depends on the row by more than equalities");
    key->right.traits.collation = to_lower(collation_name(key->collation));
    condition.arguments = {key->left, grouping.add_key(key->right)};
  }
  return conditions;
}

Compiled join_scalar_subquery(Scope& scope, const SyntaxNode& query) {
  Planning& planning = scope.planning();
  const auto select = only_select_of(planning, query);
  if (!select) return std::unexpected(select.error());
  Scope inner{planning, **select, &scope};
  const Block& block = inner.block();
  if (block.distinct || block.group_by != nullptr || block.having != nullptr || block.results().children.size() != 1 ||
      block.first_expression() == nullptr)
    return std::unexpected("a subquery of each row has groups or several columns");
  if (const auto bound = inner.bind(); !bound) return std::unexpected(bound.error());
  Grouping grouping{inner};
  const SyntaxNode& result = (**select)[0][0][0];
  const ComparisonTraits known = planning.names.columns().traits(result);
  if (!known.is_exact) return std::unexpected("the type of a subquery is not known");
  Compiled value = planning.facts.has_groups(**select) ? grouping.compile(result) : grouping.sole_value(result);
  if (!value) return value;
  value->traits = {.form = value->traits.form};
  if (known.has_affinity) value->traits.affinity = known.affinity;
  restore_empty_values(grouping.aggregate(), *value);
  auto on = group_by_correlation(inner, grouping);
  if (!on) return std::unexpected(on.error());
  auto groups = grouping.build();
  if (!groups) return std::unexpected(groups.error());
  scope.graph().dependents.push_back({*std::move(groups), {.kind = JoinKind::left, .conditions = *std::move(on)}});
  return value;
}

}  // namespace

Planned<Derived> bind_derived(Planning& planning, const SyntaxNode& query, const Scope* outer) {
  const auto select = only_select_of(planning, query);
  return select ? bind_select(planning, **select, outer) : std::unexpected(select.error());
}

Planned<Derived> bind_union_all(Planning& planning, const SyntaxNode& query) {
  const ColumnList& results = planning.names.columns().of(query);
  if (!results.is_known() || !is_union_all(planning, query)) return std::unexpected("a subquery is no plain UNION ALL");
  Derived derived;
  Operator all{.action = Append{}};
  for (const SyntaxNode* const select : query.children) {
    auto arm = bind_select(planning, *select, nullptr);
    if (!arm) return arm;
    auto rows = order_joins(std::move(arm->graph), planning.cardinality);
    if (!rows) return std::unexpected(rows.error());
    std::vector<Computed> values;
    for (size_t i = 0; i < results.columns.size(); ++i) {
      const Compiled& value = arm->results[i];
      if (!value || !results.columns[i].traits.is_exact) return std::unexpected("the arms of UNION ALL differ in their types");
      if (all.inputs.empty()) {
        all.columns.push_back(planning.cardinality.add_columns(1, planning.cardinality.distinct(*value)).front());
        derived.results.emplace_back(column_scalar(all.columns[i], value->traits));
      }
      if (Form& form = derived.results[i]->traits.form; form != value->traits.form) form = Form::unknown;
      if (value->can_fail()) add_fence(*rows, Filter::Fence::all, {&*value, 1});  // even if nothing reads it
      values.push_back({all.columns[i], *value});
    }
    add_projection(*rows, std::move(values));
    all.rows += rows->rows;
    all.inputs.push_back(*std::move(rows));
  }
  derived.graph.inputs.push_back(std::move(all));
  return derived;
}

const SyntaxNode* subquery_of(const SyntaxNode& node) {
  const SyntaxNode& operand = node.is(NodeKind::exists) || node.is(NodeKind::in) ? *node.children.back() : node;
  return operand.is(NodeKind::subquery) ? &operand : nullptr;
}

bool add_semi_join(Scope& scope, const SyntaxNode& condition) {
  Planning& planning = scope.planning();
  const SyntaxNode* test = &condition.unwrapped();
  bool is_negated = false;
  for (; test->is(NodeKind::unary) && planning.rewrite.s.is(test->token, "NOT"); test = &(*test)[0].unwrapped())
    is_negated = !is_negated;
  if (subquery_of(*test) == nullptr || test->is(NodeKind::subquery) || planning.names.is_closed(*test)) return false;
  if (test->is(NodeKind::in) && test->is_negated()) is_negated = !is_negated;
  return add_match_test(scope, *test, {.kind = is_negated ? JoinKind::anti : JoinKind::semi}).has_value();
}

Compiled join_subquery(Scope& scope, const SyntaxNode& node) {
  if (node.is(NodeKind::subquery)) return join_scalar_subquery(scope, node[0]);
  const ColumnId mark = scope.planning().cardinality.add_columns(1, 2).front();
  if (const auto added = add_match_test(scope, node, {.kind = JoinKind::mark, .mark = mark}); !added)
    return std::unexpected(added.error());
  const Scalar matches = column_scalar(mark, {.form = Form::integer});
  return node.is(NodeKind::in) && node.is_negated() ? kernel_scalar(Op::logical_not, {matches}) : matches;
}

}  // namespace ddb::sql::report
