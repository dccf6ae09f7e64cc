#include "sql/session/pragma.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include "sql/parse/sql_error.hpp"
#include "sql/schema_text/mark_seals.hpp"
#include "sql/session/planner_commands.hpp"
#include "sql/schema/stand_ins.hpp"

namespace ddb::sql {
namespace {

/// Answered by the shadow, whose tables are empty but otherwise the user's.
constexpr std::array<std::string_view, 8> of_schema{"table_info",  "table_xinfo", "table_list",       "index_list",
                                                    "index_info",  "index_xinfo", "foreign_key_list", "collation_list"};
/// Of the session's own connection.
constexpr std::array<std::string_view, 7> of_connection{"recursive_triggers", "case_sensitive_like", "compile_options",
                                                        "function_list", "module_list", "encoding", "database_list"};

bool is_true(std::string_view value) {
  return equal_nocase(value, "on") || equal_nocase(value, "yes") || equal_nocase(value, "true") ||
         std::ranges::any_of(value, [](char c) { return c >= '1' && c <= '9'; });
}

Outcome outcome_of(const ParsedStatement& s) {
  Outcome outcome;
  outcome.result.kind = s.head.kind;
  outcome.result.tag = s.head.tag;
  return outcome;
}

Result<void> collect(sqlite3* db, std::string_view sql, Outcome& outcome) {
  auto query = Query::prepare(db, sql);
  if (!query) return std::unexpected(query.error());
  for (int i = 0; i < query->columns(); ++i) outcome.columns.push_back({sqlite3_column_name(query->get(), i), ""});
  int rc = query->step();
  for (; rc == SQLITE_ROW; rc = query->step()) {
    auto& row = outcome.rows.emplace_back();
    for (int i = 0; i < query->columns(); ++i) row.push_back(codec::to_owned(query->column(i)));
  }
  outcome.result.rows = outcome.rows.size();
  return rc == SQLITE_DONE ? Result<void>{} : std::unexpected(sqlite_error(db));
}

SqlResult<Outcome> switch_setting(const ParsedStatement& s, bool& setting, bool may_change) {
  if (!s.head.pragma.assigns) return one_value(s, int64_t{setting});
  if (may_change) setting = is_true(s.head.pragma.value);
  return outcome_of(s);
}

/// The shadow has everybody's tables.
void leave_out(const std::set<std::string>& hidden, const PragmaHead& pragma, Outcome& outcome) {
  if (pragma.assigns && is_among(hidden, pragma.value)) outcome.rows.clear();
  if (pragma.name == "table_list") std::erase_if(outcome.rows, [&](const auto& row) { return is_among(hidden, row[1]); });
  outcome.result.rows = outcome.rows.size();
}

}  // namespace

Outcome one_value(const ParsedStatement& s, int64_t value) {
  Outcome outcome = outcome_of(s);
  outcome.columns.push_back({s.head.pragma.name, ""});
  outcome.rows.push_back({Value{value}});
  outcome.result.rows = 1;
  return outcome;
}

void seal_default(std::string_view pragma, std::vector<Value>& row) {
  constexpr size_t dflt_value = 4;
  if (pragma != "table_info" && pragma != "table_xinfo") return;
  if (auto* const text = std::get_if<std::string>(&row[dflt_value])) *text = with_seals(*text);
}

bool is_answered_by_sqlite(const PragmaHead& pragma) {
  return std::ranges::count(of_schema, pragma.name) > 0 || std::ranges::count(of_connection, pragma.name) > 0;
}

/// Tables are modules, too, and so are those that nobody is to name.
bool shows_module(const std::set<std::string>* hidden, const Value& name) {
  const auto* const text = std::get_if<std::string>(&name);
  return text != nullptr && !text->contains('$') && (hidden == nullptr || !hidden->contains(to_lower(*text)));
}

bool is_among(const std::set<std::string>& hidden, const Value& name) {
  const auto* const text = std::get_if<std::string>(&name);
  return text != nullptr && hidden.contains(to_lower(*text));
}

SqlResult<Outcome> run_on_shadow(const ParsedStatement& s, Executor& executor) {
  Outcome outcome = outcome_of(s);
  const auto ran = executor.transaction().with_shadow([&](sqlite3* db) -> Result<void> {
    if (collect(db, s.text, outcome)) return {};
    const StandIns stand_ins{db, *executor.transaction().present_schema()};  // a view may use what only sessions have
    outcome = outcome_of(s);
    return collect(db, s.text, outcome);
  });
  if (!ran) return std::unexpected(to_sql_error(ran.error()));
  return outcome;
}

SqlResult<Outcome> run_analyze(const ParsedStatement& s, Executor& executor, Catalog& catalog) {
  auto outcome = run_on_shadow(s, executor);  // which knows what the statement may name
  if (const auto done = outcome && s.is(0, "ANALYZE") ? analyze_tables(s, executor, catalog.statistics()) : Result<void>{}; !done)
    return std::unexpected(to_sql_error(done.error()));
  if (!outcome || !s.is(0, "REINDEX")) return outcome;
  if (executor.settings().is_read_only()) return std::unexpected(read_only_session());
  if (auto done = catalog.execute(s.cut({0, s.tokens.size()})); !done) return std::unexpected(to_sql_error(done.error()));
  return outcome;
}

SqlResult<Outcome> run_pragma(const ParsedStatement& s, Executor& executor, bool in_transaction) {
  const std::string& name = s.head.pragma.name;
  // As in SQLite, foreign_keys is a no-op inside a transaction.
  if (name == "foreign_keys") {
    if (s.head.pragma.assigns && !in_transaction) executor.settings().set_foreign_keys(is_true(s.head.pragma.value), executor.privileges().role());
    return switch_setting(s, executor.settings().foreign_keys, false);
  }
  if (name == "disabled_mechanisms") return pragma_mechanisms(s, executor);
  if (name == "batches") return pragma_batches(s, executor);
  if (name == "ignore_check_constraints" && s.head.pragma.assigns) return switch_setting(s, executor.settings().ignores_checks, true);
  if (name == "query_only") return switch_setting(s, executor.settings().query_only, true);
  if (name == "defer_foreign_keys") return switch_setting(s, executor.settings().defer_foreign_keys, true);
  if (name == "schema_version") return one_value(s, static_cast<int64_t>(executor.transaction().present_schema()->version));
  const bool temporary = s.head.pragma.assigns && !same_name(s.head.pragma.schema, "main") && executor.workspace().temporary().owns("", s.head.pragma.value);
  const bool about_schema = std::ranges::count(of_schema, name) > 0;
  if (about_schema && !temporary) {
    auto outcome = run_on_shadow(s, executor);
    if (const auto hidden = executor.privileges().hidden(); outcome && hidden) leave_out(*hidden, s.head.pragma, *outcome);
    if (outcome)
      for (auto& row : outcome->rows) seal_default(name, row);
    return outcome;
  }
  Outcome outcome = outcome_of(s);
  if (!is_answered_by_sqlite(s.head.pragma)) return outcome;
  if (auto ran = collect(executor.workspace().db(), s.text, outcome); !ran) {
    return std::unexpected(to_sql_error(ran.error()));
  }
  for (auto& row : outcome.rows) seal_default(name, row);
  if (name == "module_list") {
    const auto hidden = executor.privileges().hidden();
    std::erase_if(outcome.rows, [&](const auto& row) { return !shows_module(hidden.get(), row.front()); });
    outcome.result.rows = outcome.rows.size();
  }
  return outcome;
}

std::optional<SqlError> pragma_syntax_error(const ParsedStatement& s) {
  const size_t stray = s.head.pragma.stray;
  if (stray == 0) return std::nullopt;
  if (stray >= s.tokens.size()) return to_sql_error({SqlState::syntax_error, "incomplete input"});
  SqlError error = to_sql_error({SqlState::syntax_error, "near \"" + std::string{s.at(stray)} + "\": syntax error"});
  error.position = position_at(s.text, s.tokens[stray].offset);
  return error;
}

}  // namespace ddb::sql
