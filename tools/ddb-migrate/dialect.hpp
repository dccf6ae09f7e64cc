// Files in PostgreSQL's dialect: each statement becomes what a gateway would run for it, and then they are migrations like any other.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "migrate/files.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::migration {

enum class Dialect : uint8_t { sqlite, postgresql };

/// `option`: of --dialect. If it is empty, what Prisma or Drizzle have noted in one of the directories, and else SQLite's.
Dialect dialect_of(const std::string& option, const std::vector<std::string>& paths);

/// True if the script runs as it is, because all are in SQLite's dialect or a comment in it says so.
bool is_in_sqlite(Dialect dialect, const migrate::Script& script);

/// The migrations in SQLite's words, for a database that has the schema `before`; checksums stay, and statements stay on their lines.
/// bad_data: "FILE:LINE: why a statement has no such words".
Result<std::vector<migrate::Migration>> in_sqlite(Dialect dialect, const sql::Schema& before,
                                                  std::vector<migrate::Migration> migrations);

/// The same for migrations that are done and are to be reverted: the database has the schema `after` them.
Result<std::vector<migrate::Migration>> in_sqlite_backwards(Dialect dialect, const sql::Schema& after,
                                                            std::vector<migrate::Migration> migrations);

}  // namespace ddb::migration
