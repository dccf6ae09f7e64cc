#include "shell/spool.hpp"

#include <sqlite3.h>

#include <vector>

#include "sql/row/functions.hpp"

namespace ddb::shell {

Result<std::unique_ptr<Spool>> Spool::open() {
  sqlite3* db = nullptr;
  const int rc = sqlite3_open_v2("", &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, nullptr);
  std::unique_ptr<Spool> spool{new Spool{db}};
  if (rc != SQLITE_OK) return std::unexpected(sql::sqlite_error(db));
  sql::add_functions(db);
  if (auto begun = spool->run("BEGIN"); !begun) return std::unexpected(begun.error());
  return spool;
}

Spool::~Spool() { sqlite3_close_v2(db_); }

Result<void> Spool::run(std::string_view sql) const {
  const auto query = sql::Query::prepare(db_, sql);
  return query ? query->run() : std::unexpected(query.error());
}

Result<void> each_row_of(sqlite3* db, const std::string& sql,
                         const std::function<Result<void>(std::span<const sql::ValueView>)>& take) {
  const auto query = sql::Query::prepare(db, sql);
  if (!query) return std::unexpected(query.error());
  std::vector<sql::ValueView> values(static_cast<size_t>(query->columns()));
  auto found = query->next();
  for (; found && *found; found = query->next()) {
    for (size_t i = 0; i < values.size(); ++i) values[i] = query->column(static_cast<int>(i));
    if (auto taken = take(values); !taken) return taken;
  }
  return found ? Result<void>{} : std::unexpected(found.error());
}

}  // namespace ddb::shell
