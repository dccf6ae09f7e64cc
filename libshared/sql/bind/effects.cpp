#include "sql/bind/effects.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <vector>

#include "sql/bind/sources.hpp"
#include "sql/parse/possible_names.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/tree/stored_texts.hpp"

namespace ddb::sql {

namespace {

void add_calls(const ParsedStatement& s, TokenSpan span, StatementEffects& out) {
  for (size_t i = span.first; i < span.last; ++i) {
    if (!s.symbol(i + 1, "(") || !s.is_identifier(i)) continue;
    // Where the parser has no node, as in CREATE INDEX, any such name may be a function.
    const SyntaxNode* const node = s.tree().at(i);
    if (node != nullptr && !node->is(NodeKind::call) && !node->is(NodeKind::definition)) continue;
    const std::string name = to_lower(s.name(i));
    out.volatility = std::max(out.volatility, name == call_function ? Volatility::effects : volatility_of(name));
    out.writes |= writes_sequence(name);
    out.calls_volatile_routine |= name == call_function;
    out.calls_routine |= is_routine_call(name);
  }
}

/// Visits the statement, and each view below it once. Returns the relations that they read.
std::set<std::string> visit_with_views(const ParsedStatement& statement, const Schema& schema,
                                       const std::function<void(const ParsedStatement&)>& visit) {
  std::set<std::string> found;
  std::vector<const View*> waiting;
  const auto add = [&](const std::string& name) {
    if (const Table* const table = schema.find_table(name)) found.insert(table->name);
    else if (const View* const view = schema.find_view(name); view != nullptr && found.insert(view->name).second)
      waiting.push_back(view);
  };
  const auto read = [&](const ParsedStatement& s) {
    visit(s);
    for (const SourceName& source : sources_of(s))
      if (s.tree().common_table_at(source.name) == nullptr) add(s.name(source.name));
  };
  add(statement.head.dml.table);
  read(statement);
  while (!waiting.empty()) {
    const View& view = *waiting.back();
    waiting.pop_back();
    read(*parsed_once(schema, view.sql));
  }
  return found;
}

}  // namespace

StatementEffects effects_of(const ParsedStatement& s, TokenSpan span) {
  StatementEffects out;
  add_calls(s, span, out);
  return out;
}

StatementEffects effects_of(const ParsedStatement& s, const Schema& schema) {
  if (schema.views.empty()) return effects_of(s, s.all());
  StatementEffects out;
  visit_with_views(s, schema, [&](const ParsedStatement& one) { add_calls(one, one.all(), out); });
  return out;
}

bool calls_routine(std::string_view sql) {
  const auto is_named = [&](std::string_view function) { return may_name(sql, function); };
  if (std::ranges::none_of(std::array{call_function, stable_call_function, aggregate_call_function}, is_named)) return false;
  const ParsedStatement s = parse_statement(sql);
  return effects_of(s, s.all()).calls_routine;
}

std::set<std::string> relations_below(const View& view, const Schema& schema) {
  return visit_with_views(*parsed_once(schema, view.sql), schema, [](const ParsedStatement&) {});
}

}  // namespace ddb::sql
