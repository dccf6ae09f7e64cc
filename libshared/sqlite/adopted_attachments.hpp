// Adopted files that a connection has attached. Each is a connection of its own, which runs the statements that are about it alone.
//
// The outer connection has an empty database in memory under the same name. It gets shown tables (shown_tables.hpp) for statements about
// several databases.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "sql/parse/head.hpp"
#include "sqlite/answer.hpp"

struct sqlite3;

namespace ddb::sqlite {

class Connection;
struct Statement;

/// Of one connection, under its mutex.
class AdoptedAttachments {
 public:
  bool empty() const { return all_.empty(); }
  /// nullptr: the name is of no adopted attachment.
  Connection* find(std::string_view database) const;

  /// Runs an ATTACH or DETACH, of any database.
  static sql::SqlResult<sql::StatementResult> attach_or_detach(const Statement& statement, Answer& answer);
  /// Has the statement run by the connection of `database`, which has all the tables that it names. Errors: those of preparing it there.
  static sql::SqlResult<void> route(Statement& statement, const sql::ParsedStatement& parsed, const std::string& database);

  /// Before the connection commits, as Connection::prepare_commit(). After an error the transaction is still open.
  /// Until the end of the next follow(), no attachment can be ended.
  sql::SqlResult<void> prepare_commit() const;
  /// As AttachedDatabases::follow(). An error of a BEGIN has rolled the connection's own transaction back.
  sql::SqlResult<void> follow(Connection& connection, std::string_view sql, sql::StatementKind kind) const;
  /// Before an attachment runs a statement: it gets the connection's settings, and joins its transaction.
  static sql::SqlResult<void> join(Connection& connection, Connection& attachment);

  /// Calls `add` with the handle of each attachment, now and later; it replaces an earlier one of this key.
  void share(const std::string& key, std::function<void(sqlite3*)> add);

 private:
  struct Close {
    void operator()(sqlite3* db) const;
  };
  struct Attachment {
    std::unique_ptr<sqlite3, Close> handle;
    Connection* connection = nullptr;
  };

  sql::SqlResult<void> attach(Connection& connection, const std::string& file, const std::string& name);
  sql::SqlResult<void> detach(Connection& connection, const std::string& name);

  mutable std::shared_ptr<void> commit_;  // that has been prepared

  std::map<std::string, Attachment> all_;  // by name, in lower case
  std::map<std::string, std::function<void(sqlite3*)>> shared_;
};

/// Replaces the name of an attached database by main, where it qualifies a table or the like.
std::string as_main(const sql::ParsedStatement& statement, const std::string& database);

/// If `database` of the program's handle is an adopted attachment, makes the two refer to its main database instead.
void resolve_attachment(sqlite3*& db, const char*& database);

}  // namespace ddb::sqlite
