#include "sqlite/pragmas.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "sql/parse/group_request.hpp"
#include "sql/parse/sql_error.hpp"
#include "sqlite/query_rows.hpp"

namespace ddb::sqlite {

namespace {

/// SQLite keeps them for its database in memory, so a program reads back what it has set. They have no effect on the cluster.
constexpr std::array<std::string_view, 34> of_outer{"analysis_limit",
                                                    "auto_vacuum",
                                                    "automatic_index",
                                                    "cache_size",
                                                    "cache_spill",
                                                    "cell_size_check",
                                                    "checkpoint_fullfsync",
                                                    "count_changes",
                                                    "default_cache_size",
                                                    "empty_result_callbacks",
                                                    "freelist_count",
                                                    "full_column_names",
                                                    "fullfsync",
                                                    "hard_heap_limit",
                                                    "incremental_vacuum",
                                                    "journal_size_limit",
                                                    "legacy_alter_table",
                                                    "legacy_file_format",
                                                    "locking_mode",
                                                    "max_page_count",
                                                    "mmap_size",
                                                    "optimize",
                                                    "page_size",
                                                    "read_uncommitted",
                                                    "reverse_unordered_selects",
                                                    "secure_delete",
                                                    "short_column_names",
                                                    "shrink_memory",
                                                    "soft_heap_limit",
                                                    "synchronous",
                                                    "temp_store",
                                                    "threads",
                                                    "wal_autocheckpoint",
                                                    "writable_schema"};
constexpr std::array<std::string_view, 6> journal_modes{"delete", "truncate", "persist", "memory", "wal", "off"};
/// Their argument says what about.
constexpr std::array<std::string_view, 10> with_subject{"table_info",      "table_xinfo", "table_list",       "index_list",
                                                        "index_info",      "index_xinfo", "foreign_key_list", "foreign_key_check",
                                                        "integrity_check", "quick_check"};

void busy_timeout(Connection& connection, const sql::PragmaHead& pragma, Answer& answer) {
  if (pragma.assigns) {
    int ms = 0;
    std::from_chars(pragma.value.data(), pragma.value.data() + pragma.value.size(), ms);
    connection.patience = {.timeout_ms = std::max(ms, 0)};
    const ReentrancyGuard inside;
    own.sqlite3_busy_timeout(connection.outer(), ms);
  }
  answer.set("timeout", int64_t{connection.patience.timeout_ms});
}

void journal_mode(Connection& connection, const sql::PragmaHead& pragma, Answer& answer) {
  const std::string wanted = sql::to_lower(pragma.value);
  if (pragma.assigns && std::ranges::count(journal_modes, wanted) > 0) connection.journal_mode = wanted;
  answer.set("journal_mode", std::string_view{connection.journal_mode});
}

/// Attached databases go by the session's setting.
sql::SqlResult<sql::StatementResult> set_query_only(Connection& connection, std::string_view sql) {
  Answer answer;
  auto set = connection.run(sql, {}, answer);
  const auto read = set ? connection.run("PRAGMA query_only", {}, answer) : set;
  if (!read) return read;
  connection.query_only = std::get<int64_t>(answer.at(0, 0)) != 0;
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
    if (i == 1 && !connection.is_temporary("")) continue;
    const Connection* const adopted = i == 0 ? &connection : connection.beside.adopted().find(name);
    const char* const file = adopted != nullptr ? adopted->file_name() : own.sqlite3_db_filename(connection.outer(), name);
    const sql::ValueView row[] = {int64_t{i}, std::string_view{name}, std::string_view{file == nullptr ? "" : file}};
    (void)answer.row(row);
  }
}

}  // namespace

bool is_of_outer(const sql::PragmaHead& pragma) {
  return std::ranges::count(of_outer, pragma.name) > 0 || pragma.name == "wal_checkpoint";
}

bool is_for_mirror(const Connection& connection, const sql::PragmaHead& pragma) {
  return connection.functions_running > 0 && std::ranges::count(with_subject, pragma.name) > 0 &&
         !pragma.name.ends_with("_check");
}

sql::SqlResult<sql::StatementResult> run_pragma(Connection& connection, std::string_view sql, Answer& answer) {
  const sql::ParsedStatement statement = sql::parse_statement(sql);
  const sql::PragmaHead& pragma = statement.head.pragma;
  if (pragma.name == "query_only" && pragma.assigns) return set_query_only(connection, sql);
  if (is_for_mirror(connection, pragma)) return ask_mirror(connection, statement, answer);
  // A page for each object, as a small file has it.
  if (pragma.name == "page_count") return connection.run("SELECT count(*) + 1 AS page_count FROM sqlite_schema", {}, answer);
  if (pragma.name == "data_version") return data_version(connection, statement, answer);
  if (pragma.name == "busy_timeout") busy_timeout(connection, pragma, answer);
  else if (pragma.name == "journal_mode") journal_mode(connection, pragma, answer);
  else if (pragma.name == "database_list") database_list(connection, answer);
  else return connection.run(sql, {}, answer);
  return sql::StatementResult{.kind = sql::StatementKind::pragma, .tag = statement.head.tag};
}

bool returns_rows(const sql::PragmaHead& pragma) {
  return !pragma.assigns || std::ranges::count(with_subject, pragma.name) > 0 || pragma.name == "busy_timeout" ||
         pragma.name == "journal_mode" || sql::is_group_request(pragma);
}

}  // namespace ddb::sqlite
