// Lets a connection to an ordinary file, or to memory, attach adopted files. It is SQLite's alone until an ATTACH meets a stub.
//
// From then on, a statement that is only about an adopted attachment runs there (adopted_attachments.hpp). SQLite runs all others,
// and reads the attachments' tables as eponymous virtual tables, so nothing of ddb gets into the program's schema.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "sql/parse/head.hpp"
#include "sqlite/answer.hpp"
#include "sqlite/errors.hpp"

namespace ddb::sqlite {

class Connection;

/// Belongs to one connection, whose mutex guards it.
class LocalMain {
 public:
  explicit LocalMain(Connection& connection) : connection_{connection} {}

  /// Steps a statement of any connection whose main database is not adopted.
  static int step(sqlite3_stmt* stmt);
  /// Resets or finalizes such a statement by `end`. Like SQLite, it then reports the error of the last step again.
  static int end(sqlite3_stmt* stmt, int (*end)(sqlite3_stmt*));

  /// Runs a statement of the library on SQLite's connection.
  sql::SqlResult<sql::StatementResult> run(std::string_view sql, Answer& answer) const;
  /// Rewrites a statement so that SQLite can read the adopted tables that it names. Errors: there is no such table.
  Result<std::string> with_shown_tables(const sql::ParsedStatement& s) const;
  /// Whether the program's authorizer would let it create a table in this attachment. SQLite offers no way to ask it anything else.
  bool may_change(const std::string& attachment) const;
  /// Copies SQLite's busy timeout and query_only to the connection.
  void take_settings() const;
  bool has_foreign_keys() const;
  /// As sqlite3_changes64().
  int64_t changes() const;

 private:
  int step_own(sqlite3_stmt* stmt);
  int step_attachment(sqlite3_stmt* stmt);
  int attach_or_detach(sqlite3_stmt* stmt);
  int fail(sqlite3_stmt* stmt, const Trouble& trouble);

  Connection& connection_;
  std::map<sqlite3_stmt*, Trouble> failures_;  // of steps that SQLite does not know to have failed
  bool changed_attachment_last_ = false;
};

}  // namespace ddb::sqlite
