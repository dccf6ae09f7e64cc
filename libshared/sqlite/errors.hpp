// Translates ddb's errors into SQLite's result codes and messages.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "sql/parse/answer.hpp"

struct sqlite3;
struct sqlite3_stmt;

namespace ddb::sqlite {

struct Trouble {
  int code = 0;  // extended
  std::string message;
};

Trouble trouble_of(const sql::SqlError& error);
Trouble trouble_of(const Error& error);
/// An error of SQLite's own connection among those of sessions: trouble_of() gives it back as it is.
sql::SqlError to_error(const Trouble& trouble);
/// The last one of that connection.
Trouble trouble_at(sqlite3* outer);

/// Other transactions were faster, or the cluster is busy for a while: to do it again may help.
bool is_passing(const sql::SqlError& error);
/// Of those: another transaction has changed what this one has read, or the two waited for each other.
bool is_conflict(const sql::SqlError& error);

/// A change that has failed so, and counts so many rows, keeps what it has done: ON CONFLICT FAIL.
bool keeps_changes(std::string_view sql, const sql::SqlError& error, int64_t changes);

Trouble read_only_trouble();
sql::SqlError interrupt_error();
bool is_interrupt(const sql::SqlError& error);

/// The last error of SQLite's own connection from now on. Returns its code as the program wants to see it: extended or not.
int set_error(sqlite3* outer, const Trouble& trouble);
/// Once for each connection, before set_error().
void add_raise(sqlite3* outer);
/// It is set_error()'s own.
bool is_raise(sqlite3_stmt* stmt);

}  // namespace ddb::sqlite
