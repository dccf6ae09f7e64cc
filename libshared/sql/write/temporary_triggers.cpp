#include "sql/write/temporary_triggers.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>

#include "sql/bind/relation_names.hpp"
#include "sql/rewrite/stage_trigger.hpp"
#include "sql/row/function_library.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/row/sqlite_versions.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view trigger_definitions = "main.\"$triggers\"";
constexpr uint64_t first_trigger_id = uint64_t{1} << 62;  // above those of stored objects

/// The trigger under another name, on `host`.
std::string renamed_trigger(const ParsedStatement& s, std::string_view name, std::string_view host) {
  return fmt::format("CREATE TEMP TRIGGER IF NOT EXISTS {} {} {} {}", quote_name(name),
                     s.cut({s.head.name.last, s.head.on_table.first}), quote_name(host),
                     s.cut({s.head.on_table.last, s.tokens.size()}));
}

/// Empty: there is none.
std::string name_of_host(const Schema& schema, uint64_t id) {
  if (const auto table = schema.tables.find(id); table != schema.tables.end()) return table->second.name;
  const auto view = schema.objects().find(id);
  return view != schema.objects().end() ? view->second.name : "";
}

/// Has SQLite judge the trigger, in a database with nothing but its table or view.
Result<void> check_trigger(const ParsedStatement& s, const std::string& create_host) {
  const PrivateDb db;
  if (auto made = run_with_library(db.get(), create_host); !made) return made;
  const auto trigger = Query::prepare(db.get(), s.text);
  return trigger ? Result<void>{} : std::unexpected(trigger.error());
}

}  // namespace

std::string TemporaryTriggers::temporary_sql(std::string_view name) const {
  const auto query = Query::prepare(db_,
                                    "SELECT 'CREATE TEMP' || substr(sql, 7) FROM temp.sqlite_schema WHERE name = ?1 COLLATE "
                                    "NOCASE AND type IN ('table', 'view')");
  if (query) query->bind(1, name);
  return query && query->step() == SQLITE_ROW ? query->text(0) : "";
}

std::vector<TemporaryTriggers::Definition> TemporaryTriggers::read(const Schema& schema) const {
  std::vector<Definition> all;
  const auto rows = Query::prepare(db_, fmt::format("SELECT name, host, host_name, sql FROM {}", trigger_definitions));
  while (rows && rows->step() == SQLITE_ROW) {
    Definition one{rows->text(0), static_cast<uint64_t>(rows->integer(1)), rows->text(2), rows->text(3)};
    if (one.host != 0) one.host_name = name_of_host(schema, one.host);
    if (one.host != 0 ? !one.host_name.empty() : !temporary_sql(one.host_name).empty()) all.push_back(std::move(one));
  }
  return all;
}

bool TemporaryTriggers::has(std::string_view name) const {
  return std::ranges::any_of(fitted_, [&](const Definition& one) { return same_name(one.name, name); });
}

bool TemporaryTriggers::lead_to_stored_tables(sqlite3* db) {
  const auto rows = Query::prepare(db, fmt::format("SELECT 1 FROM {} WHERE host = 0", trigger_definitions));
  return rows && rows->step() == SQLITE_ROW;
}

std::string TemporaryTriggers::definitions_query() {
  return fmt::format("SELECT 'CREATE TEMP' || substr(sql, 7) FROM {}", trigger_definitions);
}

bool TemporaryTriggers::has_changed(const Schema& schema) const { return read(schema) != fitted_; }

Result<std::optional<std::string>> TemporaryTriggers::translate(const ParsedStatement& ddl, const Schema& schema) const {
  if (ddl.head.object.empty()) return std::nullopt;
  const std::string& name = ddl.head.object.back();
  if (ddl.head.tag == "DROP TRIGGER" && has(name))
    return fmt::format("DELETE FROM {} WHERE name = {}", trigger_definitions, quote_text(name));
  if (ddl.head.tag == "ALTER TABLE" &&
      std::ranges::any_of(temporary_hosts_, [&](const auto& one) { return same_name(one, name); }))
    return fail(Code::refused, "table " + name + " has a temporary trigger that changes a stored table", "drop that first");
  return ddl.head.tag == "CREATE TRIGGER" && allowed_ ? create(ddl, schema) : std::nullopt;
}

Result<std::optional<std::string>> TemporaryTriggers::create(const ParsedStatement& s, const Schema& schema) const {
  const TokenSpan on = s.head.on_table;
  if (s.head.name.empty() || on.empty() || parse_trigger(s).begin >= s.tokens.size())
    return std::nullopt;  // SQLite words the error
  const std::string name = s.own_name(s.head.name), host = s.own_name(on);
  const bool says_main = on.last > on.first + 1 && same_name(s.name(on.first), "main");
  std::string create_host = says_main ? "" : temporary_sql(host);
  const Table* const table = schema.find_table(host);
  const SchemaObject* const view = schema.find_object(host);
  const uint64_t id = !create_host.empty() ? 0 : table != nullptr ? table->id : view != nullptr ? view->id : 0;
  if (id != 0) create_host = table != nullptr ? declarable_sql(*table) : declarable_sql(*view);
  if (create_host.empty()) return std::nullopt;
  if (auto valid = check_trigger(s, create_host); !valid) return std::unexpected(valid.error());

  const auto plain = Query::prepare(db_, "SELECT 1 FROM temp.sqlite_schema WHERE type = 'trigger' AND name = ?1 COLLATE NOCASE");
  if (plain) plain->bind(1, std::string_view{name});
  if (has(name) || (plain && plain->step() == SQLITE_ROW)) {
    if (s.head.is_conditional) return "SELECT 1 WHERE 0";
    return fail(SqlState::duplicate_table, "trigger " + std::string{s.at(s.head.name.last - 1)} + " already exists");
  }

  const RewrittenTrigger body = rewrite_trigger(s.text, schema);
  std::vector<std::string> stored;
  for (const uint64_t written : body.writes) stored.push_back(schema.tables.at(written).name);
  std::ranges::copy_if(body.views, std::back_inserter(stored), [&](const auto& one) { return schema.find_view(one) != nullptr; });
  const auto is_hidden = [&](const std::string& one) { return !temporary_sql(one).empty(); };
  if (id == 0 && std::ranges::all_of(stored, is_hidden)) return std::nullopt;
  if (table != nullptr || view != nullptr) stored.push_back(host);
  if (const auto hidden = std::ranges::find_if(stored, is_hidden); hidden != stored.end())
    return fail(Code::refused, "a temporary trigger cannot use both " + *hidden + " and stored tables, while two have that name",
                "rename the temporary one");

  const std::string table_sql =
      fmt::format("CREATE TABLE IF NOT EXISTS {}(name UNIQUE COLLATE NOCASE, host, host_name, sql)", trigger_definitions);
  if (auto made = run_with_library(db_, table_sql); !made) return std::unexpected(made.error());
  return fmt::format("REPLACE INTO {} VALUES({}, {}, {}, {})", trigger_definitions, quote_text(name), id, quote_text(host),
                     quote_text("CREATE TRIGGER " + std::string{s.cut({s.head.name.last - 1, s.tokens.size()})}));
}

Result<void> TemporaryTriggers::fit(const std::shared_ptr<const Schema>& schema) {
  fitted_ = read(*schema);
  std::string drops;
  if (const auto made = Query::prepare(db_, "SELECT name FROM temp.sqlite_schema WHERE type = 'trigger' AND name GLOB '$$*'"))
    while (made->step() == SQLITE_ROW) drops += "DROP TRIGGER temp." + quote_name(made->text(0)) + ";";
  // A new temporary table of the same name is not to inherit the triggers of a dropped one.
  if (any())
    drops +=
        fmt::format("DELETE FROM {} WHERE host = 0 AND host_name COLLATE NOCASE NOT IN (SELECT name FROM temp.sqlite_schema)",
                    trigger_definitions);
  const bool is_there = Query::prepare(db_, fmt::format("SELECT 1 FROM {}", trigger_definitions)).has_value();
  temporary_hosts_.clear();
  base_ = fitted_.empty() ? nullptr : schema;
  Schema all = any() ? *schema : Schema{};
  for (uint64_t id = first_trigger_id; const Definition& one : fitted_) {
    const std::string name = "$$" + one.name;
    all.triggers[id] = {id, name, one.host_name, renamed_trigger(parse_statement(one.sql), name, one.host_name)};
    all.triggers[id].identity = {ObjectKind::trigger, std::string{temporary_schema}, one.name};
    if (one.host == 0) temporary_hosts_.push_back(one.host_name);
    ++id;
  }
  with_triggers_ = any() ? sealed(std::move(all)) : nullptr;
  return is_there ? run_with_library(db_, drops) : Result<void>{};
}

void TemporaryTriggers::replace_names(const ParsedStatement& s, Replacements& changes) const {
  if (!any() || s.head.kind != StatementKind::select) return;
  for (const RelationName& one : relation_names(s)) {
    const size_t i = one.token;
    if (!s.is_identifier(i)) continue;
    const std::string name = to_lower(s.name(i));
    const bool in_temp = same_name(one.schema, "temp");
    if (name == "sqlite_temp_schema" || name == "sqlite_temp_master" ||
        (in_temp && (name == "sqlite_schema" || name == "sqlite_master")))
      changes.rename(i, schema_table);
  }
}

std::string TemporaryTriggers::schema_query() const {
  std::string query = "SELECT * FROM temp.sqlite_schema WHERE name NOT GLOB '$$*'";
  for (const Definition& one : fitted_)
    query += fmt::format("{}('trigger', {}, {}, 0, {})", &one == fitted_.data() ? " UNION ALL VALUES " : ", ",
                         quote_text(one.name), quote_text(one.host_name), quote_text(one.sql));
  return query;
}

}  // namespace ddb::sql
