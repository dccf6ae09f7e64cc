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

class Beside {
 public:
  /// ATTACH or DETACH: it is SQLite's.
  bool takes(const sql::ParsedStatement& statement);
  /// The statement names an attached database, an object that only one of them has, or a temporary virtual table.
  bool is_named(Connection& connection, const sql::ParsedStatement& statement);
  /// Of such a statement. nullopt: SQLite runs it as it is.
  std::expected<std::optional<Transfer>, Trouble> plan(Connection& connection, const sql::ParsedStatement& statement);
  /// After each statement of the session; `kind`: empty if it has failed. The attached databases have one transaction with the
  /// session, though their own commit, after its.
  sql::SqlResult<void> follow(Connection& connection, std::string_view sql, sql::StatementKind kind);
  /// Runs a statement that SQLite has for itself, and counts its changes.
  int step(Connection& connection, sqlite3_stmt* stmt);
  bool is_used() const { return used_; }
  const ShownTables& shown() const { return shown_; }

 private:
  static sql::SqlResult<void> follow_transaction(Connection& connection, std::string_view sql, sql::StatementKind kind);
  void keep_up(Connection& connection);

  ShownTables shown_;
  std::shared_ptr<const sql::Schema> schema_;  // that they are of
  bool used_ = false;
  bool has_virtual_ = false;  // or has had
};

/// The statement for SQLite's own connection, where sqlite_schema and the like would be about the wrong database.
std::string with_shown_schema(const sql::ParsedStatement& statement);

}  // namespace ddb::sqlite
