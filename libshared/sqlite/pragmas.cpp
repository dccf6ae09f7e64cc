#include "sqlite/pragmas.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "sql/parse/sql_error.hpp"
#include "sql/read/list_table.hpp"
#include "sqlite/query_rows.hpp"
#include "sqlite/schema_edits.hpp"

namespace ddb::sqlite {

namespace {

/// With FilePragmas::is_remembered(): SQLite runs them for the process or for its database in memory.
constexpr std::string_view of_outer[] = {"hard_heap_limit", "incremental_vacuum", "legacy_alter_table", "legacy_file_format",
                                         "optimize",        "shrink_memory",      "soft_heap_limit",    "writable_schema"};

/// Their argument says what about.
constexpr std::array<std::string_view, 11> with_subject{"table_info",      "table_xinfo", "table_list",       "index_list",
                                                        "index_info",      "index_xinfo", "foreign_key_list", "foreign_key_check",
                                                        "integrity_check", "quick_check", "type_check"};

void busy_timeout(Connection& connection, const sql::PragmaHead& pragma, Answer& answer) {
  if (pragma.assigns) {
    int ms = 0;
    std::from_chars(pragma.value.data(), pragma.value.data() + pragma.value.size(), ms);
    connection.settings.patience = {.timeout_ms = std::max(ms, 0)};
    const ReentrancyGuard inside;
    own.sqlite3_busy_timeout(connection.outer(), ms);
  }
  answer.set("timeout", int64_t{connection.settings.patience.timeout_ms});
}

void locking_mode(Connection& connection, const sql::ParsedStatement& statement, Answer& answer) {
  const sql::PragmaHead& pragma = statement.head.pragma;
  const std::string mode = sql::to_lower(pragma.value);
  const auto wanted = mode == "exclusive" || mode == "normal" ? std::optional{mode == "exclusive"} : std::nullopt;
  if (wanted) (void)run_outer(connection.outer(), std::string{statement.text});  // for attached files
  const bool is_exclusive = sql::same_name(pragma.schema, "temp") || connection.lock_exclusively(wanted);
  answer.set("locking_mode", std::string_view{is_exclusive ? "exclusive" : "normal"});
}

/// Runs `body` under the loop lock.
template <class Body>
sql::SqlResult<sql::StatementResult> on_file(Connection& connection, sql::StatementResult result, Body body) {
  Result<void> done;
  if (const auto asked = connection.with_inner([&](sqlite3*) { done = body(connection.file_pragmas); }); !asked) done = asked;
  if (!done) return std::unexpected(sql::to_sql_error(done.error()));
  return result;
}

/// Attached databases go by the session's setting.
sql::SqlResult<sql::StatementResult> set_query_only(Connection& connection, std::string_view sql) {
  Answer answer;
  auto set = connection.run(sql, {}, answer);
  const auto read = set ? connection.run("PRAGMA query_only", {}, answer) : set;
  if (!read) return read;
  connection.settings.query_only = std::get<int64_t>(answer.at(0, 0)) != 0;
  return set;
}

sql::SqlResult<sql::StatementResult> data_version(Connection& connection, const sql::ParsedStatement& statement, Answer& answer) {
  const auto version = connection.data_version();
  if (!version) return std::unexpected(sql::to_sql_error(version.error()));
  answer.set("data_version", *version);
  return sql::StatementResult{.kind = sql::StatementKind::pragma, .tag = statement.head.tag};
}

sql::SqlResult<sql::StatementResult> ask_mirror(Connection& connection, const sql::ParsedStatement& pragma, Answer& answer) {
  const ReentrancyGuard inside;
  sqlite3* const mirror = connection.fitted_mirror().db();
  const auto query = sql::Query::prepare(mirror, pragma.text);
  if (!query) return std::unexpected(to_error(trouble_at(mirror)));
  if (const auto taken = take_rows(*query, {}, answer); !taken) return std::unexpected(taken.error());
  return sql::StatementResult{.kind = sql::StatementKind::pragma, .tag = pragma.head.tag};
}

void database_list(Connection& connection, Answer& answer) {
  const sql::ColumnInfo columns[] = {{"seq", ""}, {"name", ""}, {"file", ""}};
  (void)answer.columns(columns);
  for (int i = 0; const char* const name = sqlite3_db_name(connection.outer(), i); ++i) {
    if (i == 1 &&
        (connection.local ? own.sqlite3_db_filename(connection.outer(), name) == nullptr : !connection.is_temporary("")))
      continue;
    const Connection* const adopted = i == 0 && !connection.local ? &connection : connection.beside.adopted().find(name);
    const char* const file = adopted != nullptr ? adopted->file_name() : own.sqlite3_db_filename(connection.outer(), name);
    const sql::ValueView row[] = {int64_t{i}, std::string_view{name}, std::string_view{file == nullptr ? "" : file}};
    (void)answer.row(row);
  }
}

/// The rows of a PRAGMA without an argument, for a query that the session runs. Each ends with the name of its schema.
Result<std::shared_ptr<const sql::ListRows>> pragma_rows(Connection& connection, const char* name) {
  const LoopUnlock others{connection.home().loop_lock()};
  const std::string text = std::string{"PRAGMA "} + name;
  Answer answer;
  if (is_of_outer(sql::parse_statement(text).head.pragma)) {
    const ReentrancyGuard inside;
    const auto query = sql::Query::prepare(connection.outer(), text);
    if (!query) return std::unexpected(query.error());
    if (const auto taken = take_rows(*query, {}, answer); !taken) return std::unexpected(taken.error().error);
  } else if (const auto ran = run_pragma(connection, text, answer); !ran) {
    return std::unexpected(ran.error().error);
  }
  sql::ListRows rows(answer.rows());
  for (size_t row = 0; row < rows.size(); ++row) {
    for (size_t column = 0; column < answer.columns().size(); ++column) rows[row].push_back(answer.at(row, column));
    rows[row].emplace_back("main");
  }
  return sql::list_of(std::move(rows));
}

}  // namespace

void add_pragma_tables(Connection& connection) {
  const auto add = [&](const char* name, const std::string& columns) {
    sql::register_list_table(connection.inner(), std::string{"pragma_"} + name, columns + ", schema HIDDEN",
                             [&connection, name] { return pragma_rows(connection, name); });
  };
  add("busy_timeout", "timeout");
  add("database_list", "seq, name, file");
  for (const char* const name : {"analysis_limit",
                                 "automatic_index",
                                 "cache_size",
                                 "cache_spill",
                                 "cell_size_check",
                                 "checkpoint_fullfsync",
                                 "count_changes",
                                 "empty_result_callbacks",
                                 "full_column_names",
                                 "fullfsync",
                                 "journal_size_limit",
                                 "legacy_alter_table",
                                 "locking_mode",
                                 "max_page_count",
                                 "read_uncommitted",
                                 "reverse_unordered_selects",
                                 "secure_delete",
                                 "short_column_names",
                                 "synchronous",
                                 "temp_store",
                                 "threads",
                                 "writable_schema"})
    add(name, name);
}

bool is_of_outer(const sql::PragmaHead& pragma) {
  return std::ranges::count(of_outer, pragma.name) > 0 || gateway::FilePragmas::is_remembered(pragma);
}

bool is_for_mirror(const Connection& connection, const sql::PragmaHead& pragma) {
  return connection.functions.running > 0 && std::ranges::count(with_subject, pragma.name) > 0 &&
         !pragma.name.ends_with("_check");
}

sql::SqlResult<sql::StatementResult> run_pragma(Connection& connection, std::string_view sql, Answer& answer) {
  const sql::ParsedStatement statement = sql::parse_statement(sql);
  const sql::PragmaHead& pragma = statement.head.pragma;
  if (pragma.name == "query_only" && pragma.assigns) return set_query_only(connection, sql);
  if (pragma.name == "journal_mode" && sql::same_name(pragma.value, "off") && is_defensive(connection))
    return run_pragma(connection, "PRAGMA journal_mode", answer);
  if (is_for_mirror(connection, pragma)) return ask_mirror(connection, statement, answer);
  sql::StatementResult result{.kind = sql::StatementKind::pragma, .tag = statement.head.tag};
  if (gateway::FilePragmas::has(pragma)) return on_file(connection, result, [&](auto& file) { return file.run(pragma, answer); });
  if (pragma.name == "data_version") return data_version(connection, statement, answer);
  if (pragma.name == "busy_timeout") busy_timeout(connection, pragma, answer);
  else if (pragma.name == "locking_mode") locking_mode(connection, statement, answer);
  else if (pragma.name == "database_list") database_list(connection, answer);
  else return connection.run(sql, {}, answer);
  return result;
}

sql::SqlResult<sql::StatementResult> run_vacuum(const Statement& statement, Answer& answer) {
  auto result = statement.connection.run(statement.sql, {}, answer);
  return result ? on_file(statement.connection, *result, [](auto& file) { return file.vacuum(); }) : result;
}

bool returns_rows(const sql::PragmaHead& pragma) {
  return !pragma.assigns || std::ranges::count(with_subject, pragma.name) > 0 || pragma.name == "busy_timeout" ||
         pragma.name == "journal_mode" || pragma.name == "locking_mode" || pragma.name == "wal_checkpoint";
}

}  // namespace ddb::sqlite
