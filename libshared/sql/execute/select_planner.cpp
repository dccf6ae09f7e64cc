#include "sql/execute/select_planner.hpp"

#include <utility>

#include "sql/bind/sources.hpp"
#include "sql/tree/build.hpp"
#include "sql/tree/parameters.hpp"

namespace ddb::sql {

namespace {

bool has_call(const ParsedStatement& s, TokenSpan span, std::string_view function) {
  return s.tree().may_have(span, [&](const SyntaxNode& node) { return node.is(NodeKind::call) && s.is(node.token, function); });
}

/// The innermost calls of pg_ahead(). Those that only read come before all that call functions.
std::vector<const SyntaxNode*> ahead_calls(const ParsedStatement& s) {
  std::vector<const SyntaxNode*> calls;
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (!node.is(NodeKind::call) || !s.is(node.token, internal::ahead_function)) continue;
    if (!has_call(s, {node.token + 1, node.span.last}, internal::ahead_function))
      calls.insert(has_call(s, node.span, call_function) ? calls.end() : calls.begin(), &node);
  }
  return calls;
}

}  // namespace

SqlResult<Plan> SelectPlanner::plan(const ParsedStatement& s) {
  auto plan = plan_of(s, prepare_whole(s), SelectPlan{});
  if (!plan) return plan;
  if (plan->effects.calls_routine) plan->calls = calls_of(s, plan->parameters.size());
  else plan->body = ways_of(s, *plan);
  plan->reuses_snapshot = !plan->calls;
  return plan;
}

RoutineUse SelectPlanner::calls_of(const ParsedStatement& s, size_t parameters) const {
  RoutineUse use{.reads_relations = false, .has_cursors = false};
  const SyntaxTree& tree = s.tree();
  const bool has_with = tree.root() != nullptr && tree.root()->child(NodeKind::with) != nullptr;
  for (const SourceName& source : sources_of(s)) {
    const std::string name = s.name(source.name);
    use.has_cursors |= !has_with || tree.common_table_at(source.name) == nullptr;
    use.reads_relations |=
        schema_.find_table(name) != nullptr || schema_.find_object(name) != nullptr || temporary_.owns({}, name);
  }
  use.has_cursors |= use.reads_relations;
  use.calls_stable = has_stable_call(s);
  use.has_marked_calls = tree.may_have(s.all(), [&](const SyntaxNode& node) { return is_marked_call(s, node); });
  for (const SyntaxNode* const call : ahead_calls(s)) {
    Replacements changes{s};
    number_parameters(s, changes);
    auto ahead = Query::prepare(db_, *lay_out(build::query({.results = {changes.of(*call)}})), true);
    if (!ahead) continue;  // it reads a part of WITH
    use.ahead = *std::move(ahead);
    changes.replace(*call, build::parameter(parameters + 1));
    use.behind = changes.statement()->text;
    use.has_cursors = tree.may_have(call->span, [](const SyntaxNode& node) { return node.is(NodeKind::from); });
    return use;
  }
  if (use.has_marked_calls) use.behind = s.text;
  return use;
}

SelectPlan SelectPlanner::ways_of(const ParsedStatement& s, const Plan& plan) {
  SelectPlan ways;
  if (!plan.reads_temporary) ways.by_key = ByKey::of(ByKeyForm::of_query(s, schema_));
  auto totals = take_apart(s, schema_, std::string{internal::totals_table} + std::to_string(next_totals_));
  if (totals && !temporary_.owns({}, totals->table->name))
    ways.totals = TotalsQuery::prepare(db_, *std::move(totals), plan.main.columns());
  if (ways.totals) ++next_totals_;
  auto first = first_rows_of(s, schema_);
  auto constants =
      first && !temporary_.owns({}, first->table->name) ? Query::prepare_declared(db_, first->constants, true) : Query{};
  if (constants && *constants) ways.first = std::make_unique<FirstQuery>(*std::move(first), *std::move(constants));
  return ways;
}

}  // namespace ddb::sql
