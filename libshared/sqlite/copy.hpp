// Copies whole databases between a session and a SQLite connection, for backups and serialization.
#pragma once

#include <memory>

#include "sqlite/connection.hpp"

namespace ddb::sqlite {

struct CloseDatabase {
  void operator()(sqlite3* db) const { sqlite3_close_v2(db); }
};
using OwnDatabase = std::unique_ptr<sqlite3, CloseDatabase>;

/// An empty one in memory.
OwnDatabase memory(bool read_only = false);

/// One snapshot, or what the open transaction sees. `to` is empty.
Result<void> copy_out(Connection& from, sqlite3* to);
/// All that was there goes, and all of `from` comes: in one transaction.
Result<void> copy_in(sqlite3* from, Connection& to);

/// VACUUM INTO, which SQLite runs on a copy.
sql::SqlResult<sql::StatementResult> vacuum_into(Connection& from, std::string_view sql,
                                                 std::span<const sql::Parameter> arguments);

}  // namespace ddb::sqlite
