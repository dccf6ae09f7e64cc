// Optimizations of newer SQLite that drop, repeat or reorder calls. SQLite takes no call for one with effects, but ddb has such functions.
#include "sql/bind/effects.hpp"
#include "sql/rewrite/bug_site.hpp"

namespace ddb::sql::bugs {

namespace {

bool has_subquery(const BugSite& at, const SyntaxNode& within) {
  return at.has(within, [](const SyntaxNode& one) { return one.is(NodeKind::subquery); });
}

/// A function in PostgreSQL's FROM becomes (SELECT f()), and may be called only for its error.
bool is_call_that_must_run(const BugSite& at) {
  const StatementEffects own = effects_of(at.s, TokenSpan{at.node.token, at.node.token + 1});
  if (own.volatility != Volatility::stable || own.calls_routine) return true;
  const SyntaxNode* const select = at.enclosing(NodeKind::select);
  const SyntaxNode* const around = select != nullptr ? select->parent->parent : nullptr;
  return around != nullptr && around->is(NodeKind::subquery) && around->parent != nullptr &&
         around->parent->is(NodeKind::source) && select->child(NodeKind::from) == nullptr;
}

/// The call may be in a view or in a part of WITH.
bool may_have_volatile_subquery(const BugSite& at) {
  return has_subquery(at, at.node) && effects_of(at.s, at.schema).volatility != Volatility::stable;
}

/// SQLite may make a subquery, a view or a part of WITH the inner loop, and compute it anew for each outer row.
bool is_volatile_join(const BugSite& at) {
  const auto varies = [&](TokenSpan span) { return effects_of(at.s, span).volatility != Volatility::stable; };
  const auto is_volatile_source = [&](const SyntaxNode& one) {
    if (one.is(NodeKind::subquery)) return one.parent->is(NodeKind::source) && varies(one.span);
    if (!one.is(NodeKind::table)) return false;
    if (one.common_table != nullptr) return varies(one.common_table->parent->span);  // it may read the others
    const std::string name = at.s.name(one.token);
    const bool may_be_view = at.schema.find_view(name) != nullptr || (at.is_temporary && at.is_temporary(name));
    return may_be_view && effects_of(at.s, at.schema).volatility != Volatility::stable;
  };
  return at.node.children.size() > 1 && at.has(at.node, is_volatile_source);
}

/// The operands of AND or OR that have no subquery, and so would be computed before an earlier one that has.
std::vector<const SyntaxNode*> overtaking_operands(const BugSite& at) {
  std::vector<const SyntaxNode*> out;
  bool follows_subquery = false;
  for (const SyntaxNode* const operand : at.node.children) {
    if (has_subquery(at, *operand)) follows_subquery = true;
    else if (follows_subquery) out.push_back(operand);
  }
  return out;
}

/// In PostgreSQL an operand also guards later ones from errors. The terms of WHERE and ON are left to the planner, in every version.
bool depends_on_order(const BugSite& at) {
  const SyntaxNode* user = at.node.parent;
  while (user->is(NodeKind::parentheses) || user->is(NodeKind::conjunction)) user = user->parent;
  if (at.node.is(NodeKind::conjunction) &&
      (user->is(NodeKind::on) || (user->is(NodeKind::where) && !user->parent->is(NodeKind::call))))
    return false;
  const std::vector<const SyntaxNode*> operands = overtaking_operands(at);
  const auto may_fail = [&](const SyntaxNode* operand) {
    return at.is_translated && at.has(*operand, [](const SyntaxNode& one) { return one.is(NodeKind::call); });
  };
  return !operands.empty() &&
         (std::ranges::any_of(operands, may_fail) || effects_of(at.s, at.node.span).volatility == Volatility::effects);
}

void keep_operands_in_turn(const BugSite& at, Replacements& changes) {
  for (const SyntaxNode* const operand : overtaking_operands(at)) wrap_in<"(_1 AND (SELECT 1))">(*operand, changes);
}

constexpr SqliteBug table_of_effects[] = {
    {"an unused result is not computed", 41, any_minor, optimization::unused_columns, NodeKind::call, is_call_that_must_run},
    {"a pushed-down subquery runs twice", 46, any_minor, optimization::push_down, NodeKind::where, may_have_volatile_subquery},
    {"a pushed-down subquery runs twice", 46, any_minor, optimization::push_down, NodeKind::on, may_have_volatile_subquery},
    {"a pushed-down subquery runs twice", 46, any_minor, optimization::push_down, NodeKind::having, may_have_volatile_subquery},
    {"a joined subquery runs for each row", 41, any_minor, optimization::coroutines, NodeKind::from, is_volatile_join},
    {"EXISTS as a join runs for each row", 51, any_minor, optimization::exists_as_join, NodeKind::exists,
     may_have_volatile_subquery},
    {"a subquery is computed last", 51, any_minor, 0, NodeKind::conjunction, depends_on_order, keep_operands_in_turn},
    {"a subquery is computed last", 51, any_minor, 0, NodeKind::disjunction, depends_on_order, keep_operands_in_turn},
};

}  // namespace

constinit const std::span<const SqliteBug> of_effects{table_of_effects};

}  // namespace ddb::sql::bugs
