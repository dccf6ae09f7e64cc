// Implements ATTACH of files and in-memory databases. The outer connection holds them and runs the statements that name them; it
// sees the cluster's tables as virtual tables (shown_tables.hpp).
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sql/parse/head.hpp"
#include "sql/session.hpp"
#include "sqlite/adopted_attachments.hpp"
#include "sqlite/errors.hpp"
#include "sqlite/shown_tables.hpp"
#include "sqlite/transfer.hpp"

namespace ddb::sqlite {

class Connection;

class AttachedDatabases {
 public:
  /// Whether the outer connection must run the statement: ATTACH, DETACH, or a query about the tokenizers of fts3.
  bool takes(const sql::ParsedStatement& statement);
  /// The statement names an attached database, an object that only one of them has, or a temporary virtual table.
  bool is_named(Connection& connection, const sql::ParsedStatement& statement);
  /// The adopted attachment that has all the objects of such a statement; empty: there is none.
  std::string sole_attachment(Connection& connection, const sql::ParsedStatement& statement) const;
  /// Plans such a statement, or one on a module's table. Returns nullopt if SQLite can run it unchanged.
  std::expected<std::optional<Transfer>, Trouble> plan(Connection& connection, const sql::ParsedStatement& statement);
  /// Before SQLite runs a statement: attached databases join the transaction that is open.
  void join(const Connection& connection) const;
  /// Brings the shown tables up to date, if the schema has changed, or after look_again().
  void keep_up(Connection& connection);
  void look_again() { schema_.reset(); }
  /// Called after each statement of the session; `kind` is empty if it failed. Attached databases follow the session's
  /// transaction, but commit separately, after it.
  sql::SqlResult<void> follow(Connection& connection, std::string_view sql, sql::StatementKind kind);
  /// Steps a statement of the outer connection, and counts its changes.
  int step(Connection& connection, sqlite3_stmt* stmt);
  bool is_used() const { return used_; }
  ShownTables& shown() { return shown_; }
  AdoptedAttachments& adopted() { return adopted_; }
  const AdoptedAttachments& adopted() const { return adopted_; }

 private:
  static sql::SqlResult<void> follow_transaction(Connection& connection, std::string_view sql, sql::StatementKind kind);

  ShownTables shown_;
  AdoptedAttachments adopted_;
  std::shared_ptr<const sql::Schema> schema_;  // the version that shown_ reflects
  void* warden_ = nullptr;                     // the authorizer's data while plan() checks a statement
  bool used_ = false;
  bool has_virtual_ = false;  // stays set after the table is dropped
};

/// The database that a name without one refers to, in lower case; "main" also for temp. Empty: none has it.
std::string database_of(Connection& connection, const std::string& name);
/// The adopted attachment in which the statement changes or creates a table; empty: none.
std::string target_attachment(Connection& connection, const sql::ParsedStatement& statement);
/// Takes apart a statement that copies rows into an adopted attachment, or into the main database if that name is empty.
std::expected<Transfer, Trouble> transfer_into(const std::string& attachment, const sql::ParsedStatement& statement);

/// Whether the statement changes the rows of a module's table.
bool aims_at_module_table(Connection& connection, const sql::ParsedStatement& statement, const sql::Schema& schema);

/// Rewrites the statement for the outer connection, where sqlite_schema and similar tables would describe the wrong database.
std::string with_shown_schema(const Connection& connection, const sql::ParsedStatement& statement);

}  // namespace ddb::sqlite
