#include "sql/session/pragma_columns.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <initializer_list>
#include <map>

#include "sql/numbering/database_numbers.hpp"
#include "sql/parse/group_request.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/session/pragma.hpp"

namespace ddb::sql {

namespace {

using Columns = std::vector<ColumnInfo>;

Columns columns_named(std::initializer_list<std::string_view> names, std::string_view type = "") {
  Columns columns;
  for (const std::string_view name : names) columns.push_back({std::string{name}, std::string{type}});
  return columns;
}

Columns group_columns() { return columns_named({"group", "table", "tenant", "part", "place", "cost"}, "TEXT"); }

/// Of the PRAGMAs that return rows whether or not they have an argument.
Columns report_columns(const std::string& name) {
  static const std::map<std::string_view, Columns> reports{
      {"foreign_key_check", columns_named({"table", "rowid", "parent", "fkid"})},
      {"integrity_check", columns_named({"integrity_check"})},
      {"quick_check", columns_named({"quick_check"})},
      {"schema_version", columns_named({"schema_version"})},
      {"statistics", {{"name", "TEXT"}, {"rows", "INTEGER"}, {"nulls", "REAL"}, {"distinct", "INTEGER"}, {"common", "TEXT"}}},
      {"table_groups", group_columns()},
      {"type_check",
       {{"table", "TEXT"}, {"rowid", "INTEGER"}, {"column", "TEXT"}, {"value", "TEXT"}, {"repaired", "TEXT"}, {"error", "TEXT"}}},
      {"type_repair", {{"table", "TEXT"}, {"rows", "INTEGER"}}}};
  const auto found = reports.find(name);
  return found != reports.end() ? found->second : Columns{};
}

/// Without a value, each returns its present one under its own name.
constexpr std::string_view shown_settings[] = {
    "as_of_system_time", "batches", "defer_foreign_keys", "disabled_mechanisms",   "foreign_keys",  "migration",
    "query_only",        "seen",    "size_limit",         "transaction_isolation", "unsealed_marks"};

}  // namespace

std::vector<ColumnInfo> pragma_columns(const ParsedStatement& s, bool in_block, bool has_transaction_name) {
  const PragmaHead& pragma = s.head.pragma;
  const std::string& name = pragma.name;
  if (is_answered_by_sqlite(pragma)) return sqlite_pragma_columns(s);
  if (name == "transaction_id" && (pragma.assigns || has_transaction_name)) return columns_named({name, "outcome"});
  if (is_group_request(pragma) && !in_block) return group_columns();
  if (pragma.assigns) return report_columns(name);
  if (name == "key_sequences") return {{"name", "TEXT"}, {"seq", "INTEGER"}};
  if (name == "rights") return columns_named({"name", "statements"});
  if (name == "stray_roles") return columns_named({"role", "reaches", "object", "rights"});
  if (DatabaseNumbers::has(pragma) || std::ranges::count(shown_settings, name) > 0) return columns_named({name});
  return report_columns(name);
}

std::vector<ColumnInfo> sqlite_pragma_columns(const ParsedStatement& s) {
  const PrivateDb db;
  const auto query = Query::prepare(db.get(), s.text);
  std::vector<ColumnInfo> columns;
  for (int i = 0; query && i < query->columns(); ++i) columns.push_back({sqlite3_column_name(query->get(), i), ""});
  return columns;
}

}  // namespace ddb::sql
