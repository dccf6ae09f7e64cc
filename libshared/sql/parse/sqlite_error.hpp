// Errors that pass through SQLite, which keeps only their message.
//
// A callback fails by set_error(), which puts the whole error aside for its connection, and sqlite_error() takes it from there.
// It comes back with its SQLSTATE, cause and facts, but as Code::failed. Any thread.
#pragma once

#include "base/cause.hpp"

struct sqlite3;
struct sqlite3_context;
struct sqlite3_vtab;

namespace ddb::sql {

/// Makes a function's call fail.
[[gnu::cold]] void set_error(sqlite3_context* context, Error error);
/// Makes a method of a virtual table of `db` fail. Returns SQLITE_ERROR, which the method has to return.
[[gnu::cold]] int set_error(sqlite3* db, sqlite3_vtab& table, Error error);

/// Why the connection's last call has failed. Call it once for each failure.
[[gnu::cold]] Error sqlite_error(sqlite3* db);

}  // namespace ddb::sql
