// Functions and collations that a higher room implements and any connection may need: those of PostgreSQL, which definitions store.
// There are hundreds, so a connection gets one when SQLite first misses it. A function of the application is therefore never hidden.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.hpp"

struct sqlite3;
struct sqlite3_stmt;

namespace ddb::sql {

enum class Missed : uint8_t { function, collation };

/// Adds the function or collation with this name, which is in lower case, if it has one.
using FunctionLibrary = void (*)(sqlite3* db, Missed kind, std::string_view name);

/// For all connections of the process, from now on. Any thread.
void use_function_library(FunctionLibrary library);

/// sqlite3_prepare_v3(), repeated as long as the library has what SQLite misses. Returns SQLite's code.
/// An UPDATE or DELETE with a LIMIT is rewritten if SQLite cannot parse it (limited_change.hpp).
int prepare_with_library(sqlite3* db, std::string_view sql, unsigned flags, sqlite3_stmt** statement,
                         const char** tail = nullptr);

/// The same for sqlite3_exec(): runs all statements of the text, and discards their rows.
Result<void> run_with_library(sqlite3* db, std::string_view sql);
/// Runs statements whose relations the connection has, without its PrepareHook.
Result<void> run_declared(sqlite3* db, std::string_view sql);

/// Adds what the text calls. ALTER TABLE needs that beforehand: it looks for functions only when it runs.
void add_called_functions(sqlite3* db, std::string_view sql);

}  // namespace ddb::sql
