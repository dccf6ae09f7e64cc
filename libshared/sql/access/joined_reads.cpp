#include "sql/access/joined_reads.hpp"

#include "sql/bind/joined_columns.hpp"
#include "sql/bind/sources.hpp"
#include "sql/parse/node_search.hpp"

namespace ddb::sql {

bool joins_by_names(const ParsedStatement& s) {
  return !sources_of(s).empty() && s.tree().may_have(s.all(), [](const SyntaxNode& node) {
    return node.is_natural || (node.is(NodeKind::names) && node.parent->is(NodeKind::source));
  });
}

JoinedReads::JoinedReads(const Schema& schema, sqlite3* db, std::span<const std::string> temporary) : schema_{schema}, db_{db} {
  for (const std::string& create : temporary) {
    const ParsedStatement s = parse_statement(create);
    std::string name = to_lower(s.own_name(s.head.name));
    if (s.head.tag == "CREATE TABLE") tables_.insert(std::move(name));
    else if (s.head.tag == "CREATE VIEW") views_.emplace(std::move(name), create);
    else if (s.head.tag == "CREATE TRIGGER") triggers_.emplace(std::move(name), create);
  }
}

void JoinedReads::add(const ParsedStatement& s, std::set<Touch>& all) const {
  if (s.head.tag == "CREATE VIEW" || s.head.tag == "CREATE TRIGGER") return;  // they read when they are used
  std::set<std::string> visited;
  add(s, all, visited);
}

void JoinedReads::add_trigger(std::string_view name, std::set<Touch>& all) const {
  const auto trigger = triggers_.find(to_lower(name));
  std::set<std::string> visited;
  if (trigger != triggers_.end()) add(parse_statement(trigger->second), all, visited);
}

/// A change of a view reads its rows too.
void JoinedReads::add(const ParsedStatement& s, std::set<Touch>& all, std::set<std::string>& visited) const {
  if (joins_by_names(s)) add_own(s, all);
  if (views_.empty()) return;
  const VisibleRelations relations{schema_, [&](std::string_view name) { return views_.contains(to_lower(name)); }};
  for (const size_t token : relations_within(s, s.all())) {
    const auto view = views_.find(to_lower(s.name(token)));
    const SyntaxNode* const node = s.tree().at(token);
    if (view == views_.end() || (node != nullptr && node->is(NodeKind::table) && !names_temporary(s, *node, relations))) continue;
    if (visited.insert(view->first).second) add(parse_statement(view->second), all, visited);
  }
}

void JoinedReads::add_own(const ParsedStatement& s, std::set<Touch>& all) const {
  if (s.tree().root() == nullptr) {
    for (const SourceName& source : sources_of(s)) all.insert({Right::select, s.name(source.name), std::string{every_column}});
    return;
  }
  const auto is_temporary = [&](std::string_view name) {
    return tables_.contains(to_lower(name)) || views_.contains(to_lower(name));
  };
  const VisibleRelations relations{schema_, is_temporary, db_};
  Resolver names{s, relations};
  for (const auto& [relation, column] : joined_columns(names)) {
    if (names_temporary(s, *relation, relations)) continue;
    const std::string name = s.name(relation->token);
    const Table* const table = schema_.find_table(name);
    const View* const view = table == nullptr ? schema_.find_view(name) : nullptr;
    all.insert({Right::select,
                table != nullptr  ? table->name
                : view != nullptr ? view->name
                                  : name,
                column.value_or(std::string{every_column})});
  }
}

}  // namespace ddb::sql
