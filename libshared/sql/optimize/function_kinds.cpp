#include "sql/optimize/function_kinds.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <optional>

#include "sql/parse/node_search.hpp"
#include "sql/row/query.hpp"

namespace ddb::sql::optimize {

namespace {

/// nullopt: the connection has no such function.
std::optional<FunctionKind> listed_kind(sqlite3* db, const std::string& name, int64_t arguments) {
  constexpr int name_at = 0, type_at = 2, arguments_at = 4, flags_at = 5;
  std::optional<FunctionKind> exact, variadic;
  const auto list = Query::prepare_declared(db, "PRAGMA function_list");
  while (list && *list && list->step() == SQLITE_ROW) {
    const int64_t takes = list->integer(arguments_at);
    if ((takes >= 0 && takes != arguments) || !equal_nocase(list->text(name_at), name)) continue;
    FunctionKind kind = (list->integer(flags_at) & SQLITE_DETERMINISTIC) != 0 ? FunctionKind::deterministic : FunctionKind::other;
    if (list->text(type_at) != "s") kind = FunctionKind::aggregate;
    auto& found = takes >= 0 ? exact : variadic;
    found = std::max(found.value_or(kind), kind);  // the program's own may hide a built-in one
  }
  return exact ? exact : variadic;
}

}  // namespace

FunctionKind FunctionKinds::look_up(const Call& call) const {
  thread_local std::map<Call, FunctionKind> shared;
  if (const auto found = shared.find(call); is_shared_ && found != shared.end()) return found->second;
  const auto kind = listed_kind(db_, call.first, call.second);
  if (is_shared_ && kind) shared.emplace(call, *kind);
  return kind.value_or(FunctionKind::other);
}

FunctionKind FunctionKinds::of_call(const ParsedStatement& s, size_t call) {
  // SQLite has no flag for PostgreSQL's clock, which stands still in a transaction.
  if (s.is_any(call, {"now", "transaction_timestamp", "pg_current_timestamp", "pg_localtimestamp", "pg_current_date"}))
    return FunctionKind::stable;
  if (s.is(call, "pg_call_stable")) return FunctionKind::other;  // it runs statements, which a key query must not
  const auto count = std::ranges::count_if(s.tree().at(call)->children, &SyntaxNode::is_expression);
  const auto [at, is_new] = known_.try_emplace({to_lower(s.name(call)), static_cast<int64_t>(count)});
  if (is_new) at->second = look_up(at->first);
  return at->second;
}

FunctionKind FunctionKinds::of_node(const ParsedStatement& s, const SyntaxNode& node) {
  if (node.is(NodeKind::call) || node.is(NodeKind::table_call) || node.is(NodeKind::binary)) {
    if (s.is_any(node.token, {"REGEXP", "MATCH"})) return FunctionKind::other;
    if (!node.is(NodeKind::binary)) return of_call(s, node.token);
  }
  return FunctionKind::deterministic;
}

FunctionKind FunctionKinds::of_span(const ParsedStatement& s, TokenSpan span) {
  FunctionKind kind = FunctionKind::deterministic;
  for (const SyntaxNode* const node : nodes_within(s, span)) kind = std::max(kind, of_node(s, *node));
  return kind;
}

}  // namespace ddb::sql::optimize
