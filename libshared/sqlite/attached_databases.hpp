// ATTACH: files and databases in memory beside the cluster's tables. SQLite's own connection has them, and runs what names them; there the
// cluster's tables are virtual ones (shown_tables.hpp).
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sql/parse/head.hpp"
#include "sql/session.hpp"
#include "sqlite/errors.hpp"
#include "sqlite/shown_tables.hpp"
#include "sqlite/transfer.hpp"

namespace ddb::sqlite {

class Connection;

class AttachedDatabases {
 public:
  /// ATTACH, DETACH, or a query about the tokenizers of fts3, whose tables run there: it is SQLite's.
  bool takes(const sql::ParsedStatement& statement);
  /// The statement names an attached database, an object that only one of them has, or a temporary virtual table.
  bool is_named(Connection& connection, const sql::ParsedStatement& statement);
  /// Of such a statement, or of one about a module's table. nullopt: SQLite runs it as it is.
  std::expected<std::optional<Transfer>, Trouble> plan(Connection& connection, const sql::ParsedStatement& statement);
  /// Before SQLite runs a statement: attached databases join the transaction that is open.
  void join(const Connection& connection) const;
  /// Brings the shown tables up to date, if the schema has changed, or after look_again().
  void keep_up(Connection& connection);
  void look_again() { schema_.reset(); }
  /// After each statement of the session; `kind`: empty if it has failed. The attached databases have one transaction with the
  /// session, though their own commit, after its.
  sql::SqlResult<void> follow(Connection& connection, std::string_view sql, sql::StatementKind kind);
  /// Runs a statement that SQLite has for itself, and counts its changes.
  int step(Connection& connection, sqlite3_stmt* stmt);
  bool is_used() const { return used_; }
  ShownTables& shown() { return shown_; }

 private:
  static sql::SqlResult<void> follow_transaction(Connection& connection, std::string_view sql, sql::StatementKind kind);

  ShownTables shown_;
  std::shared_ptr<const sql::Schema> schema_;  // that they are of
  void* warden_ = nullptr;                     // the authorizer's data while plan() checks a statement
  bool used_ = false;
  bool has_virtual_ = false;  // or has had
};

/// It changes the rows of a module's table.
bool aims_at_module_table(Connection& connection, const sql::ParsedStatement& statement, const sql::Schema& schema);

/// The statement for SQLite's own connection, where sqlite_schema and the like would be about the wrong database.
std::string with_shown_schema(const sql::ParsedStatement& statement);

}  // namespace ddb::sqlite
