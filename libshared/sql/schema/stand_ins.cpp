#include "sql/schema/stand_ins.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>

#include "sql/parse/head.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/row/query.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::sql {

namespace {

bool is_of_sessions(std::string_view table) {
  static constexpr std::array<std::string_view, 4> beginnings{"pg_", "information_schema.", "ddb_", "generate_series"};
  return std::ranges::any_of(beginnings, [&](std::string_view begin) { return table.starts_with(begin); });
}

int connect_stand_in(sqlite3* db, void* columns, int, const char* const*, sqlite3_vtab** table, char**) {
  constexpr size_t columns_max = 1'999;  // SQLite's limit, with the first one
  std::string create = "CREATE TABLE x(\"stand in\"";
  for (size_t count = 0; const std::string& name : *static_cast<const std::set<std::string>*>(columns))
    if (count++ < columns_max) create += ", " + quote_name(name);
  const int rc = sqlite3_declare_vtab(db, (create + ")").c_str());
  if (rc == SQLITE_OK) *table = new sqlite3_vtab{};
  return rc;
}

const sqlite3_module& stand_in_module() {
  static const sqlite3_module module = [] {
    sqlite3_module made{};
    made.xConnect = connect_stand_in;
    made.xDisconnect = [](sqlite3_vtab* table) { return delete table, SQLITE_OK; };
    return made;
  }();
  return module;
}

}  // namespace

StandIns::StandIns(sqlite3* db, const Schema& schema) : db_{db} {
  for (const auto& [id, view] : schema.views) read(view.sql, schema);
  for (const auto& [id, trigger] : schema.triggers) read(trigger.sql, schema);
  for (const auto& [id, view] : schema.views) add_hidden_columns(view);
  if (const auto known = Query::prepare(db_, functions_.empty() ? "SELECT 1 WHERE 0" : "PRAGMA function_list"))
    while (known->step() == SQLITE_ROW) functions_.erase(known->text(0));
  const auto call = [](sqlite3_context*, int, sqlite3_value**) {};
  const auto result = [](sqlite3_context*) {};
  for (const auto& [name, aggregates] : functions_) {
    if (aggregates)
      sqlite3_create_window_function(db_, name.c_str(), -1, SQLITE_UTF8, nullptr, call, result, result, call, nullptr);
    else sqlite3_create_function(db_, name.c_str(), -1, SQLITE_UTF8, nullptr, call, nullptr, nullptr);
  }
  for (const std::string& name : collations_)
    sqlite3_create_collation(db_, name.c_str(), SQLITE_UTF8, nullptr,
                             [](void*, int, const void*, int, const void*) { return 0; });
  for (auto& [name, columns] : tables_)
    sqlite3_create_module(db_, name.c_str(), &stand_in_module(), columns.contains("*") ? &columns_ : &columns);
}

/// The view in the place of an fts3 or fts4 table lacks those that views and triggers search and change it by.
void StandIns::add_hidden_columns(const View& view) {
  const auto* const table = object_as<ModuleTable>(view);
  if (table == nullptr || !to_lower(table->module).starts_with("fts")) return;
  const ParsedStatement s = parse_statement(view.sql);
  const auto results = std::ranges::find(s.tree().nodes(), NodeKind::results, &SyntaxNode::kind);
  if (results == s.tree().nodes().end()) return;
  const std::string columns{s.cut({0, results->span.last})};
  const std::string drop = "DROP VIEW main." + quote_name(view.name) + ";";
  const std::string wider = columns + ", NULL AS docid, NULL AS rowid, NULL AS " + quote_name(view.name);
  if (sqlite3_exec(db_, (drop + wider).c_str(), nullptr, nullptr, nullptr) == SQLITE_OK) restore_ += drop + view.sql + ";";
}

StandIns::~StandIns() {
  sqlite3_exec(db_, restore_.c_str(), nullptr, nullptr, nullptr);
  for (const auto& [name, aggregates] : functions_)
    sqlite3_create_function(db_, name.c_str(), -1, SQLITE_UTF8, nullptr, nullptr, nullptr, nullptr);
  for (const std::string& name : collations_) sqlite3_create_collation(db_, name.c_str(), SQLITE_UTF8, nullptr, nullptr);
  for (const auto& [name, columns] : tables_) sqlite3_create_module(db_, name.c_str(), nullptr, nullptr);
}

void StandIns::read(std::string_view sql, const Schema& schema) {
  const ParsedStatement s = parse_statement(sql);
  std::multimap<std::string, std::string> aliases;  // and their tables
  for (const SyntaxNode& node : s.tree().nodes()) {
    const std::string name = to_lower(s.name(node.is(NodeKind::collate) ? node.token + 1 : node.token));
    if (node.is(NodeKind::collate) && !collation_named(name)) collations_.insert(name);
    if (node.is(NodeKind::call))  // only an aggregate has ORDER BY, FILTER or OVER
      functions_[name] |= s.is(node.token + 2, "DISTINCT") || !std::ranges::all_of(node.children, &SyntaxNode::is_expression);
    if (!node.is_relation() || !is_of_sessions(name) || schema.find_table(name) != nullptr || schema.find_object(name) != nullptr)
      continue;
    tables_.try_emplace(name);
    if (name == "pg_sequence") tables_[name].insert({"seqrelid", "seqstart"});  // a query of a sequence has no alias for it
    if (node.parent->is(NodeKind::source)) aliases.emplace(to_lower(s.name(label_of(*node.parent))), name);
  }
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (qualifier_of(node) == SyntaxNode::no_token) continue;
    const std::string column = to_lower(s.name(node.span.last - 1));
    columns_.insert(column);
    const auto [first, last] = aliases.equal_range(to_lower(s.name(qualifier_of(node))));
    for (auto at = first; at != last; ++at) tables_[at->second].insert(column);
  }
}

}  // namespace ddb::sql
