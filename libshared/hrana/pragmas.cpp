#include "hrana/pragmas.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include "sql/row/query.hpp"

namespace ddb::hrana {

void Pragmas::use(gateway::OpenDatabase& database, env::Kv& kv) {
  database_ = &database;
  kv_ = &kv;
  of_file_.use(database, kv, false);
}

bool Pragmas::answers(const sql::PragmaHead& pragma) {
  return gateway::FilePragmas::has(pragma) || gateway::FilePragmas::is_remembered(pragma) || pragma.name == "locking_mode" ||
         pragma.name == "busy_timeout" || pragma.name == "data_version";
}

Result<void> Pragmas::run(const sql::ParsedStatement& statement, sql::RowSink& rows) {
  const sql::PragmaHead& pragma = statement.head.pragma;
  if (!answers(pragma)) return {};
  if (gateway::FilePragmas::has(pragma)) return of_file_.run(pragma, rows);
  if (pragma.name == "locking_mode") return run_in_memory("SELECT 'normal' AS locking_mode", rows);
  if (pragma.name == "mmap_size") return run_in_memory("SELECT 0 AS mmap_size", rows);
  if (pragma.name != "data_version") return run_in_memory(statement.text, rows);
  const auto now = kv_->now();
  const auto version = now ? data_version_.look(*kv_, *now, database_->catalog().schema()) : std::unexpected(now.error());
  return version ? run_in_memory(fmt::format("SELECT {} AS data_version", *version), rows) : std::unexpected(version.error());
}

/// For statements that return one value at most.
Result<void> Pragmas::run_in_memory(std::string_view text, sql::RowSink& rows) {
  if (!memory_) memory_.emplace();
  const auto query = sql::Query::prepare(memory_->get(), text);
  const auto has_row = query ? query->next() : std::unexpected(query.error());
  if (!has_row) return std::unexpected(has_row.error());
  if (!*has_row) return {};
  const sql::ColumnInfo column{sqlite3_column_name(query->get(), 0), ""};
  const sql::ValueView value = query->column(0);
  const auto begun = rows.columns({&column, 1});
  return begun ? rows.row({&value, 1}) : begun;
}

}  // namespace ddb::hrana
