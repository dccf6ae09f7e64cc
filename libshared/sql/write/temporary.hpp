// Temporary tables, views, indexes and triggers: SQLite's own, in the connection of the session that made them.
//
// They are part of the session's transactions: beside each one runs a transaction of the connection, from BEGIN to its end,
// once the session has made a temporary object. A rollback of that takes back all that was changed in the connection, the
// stages and views of its main schema included: whoever ends it has to make those anew.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/savepoints.hpp"
#include "sql/row/query.hpp"
#include "sql/write/temporary_triggers.hpp"

struct sqlite3;

namespace ddb::sql {

/// Not thread-safe.
class Temporary {
 public:
  explicit Temporary(sqlite3* db) : db_{db}, triggers_{db} {}

  TemporaryTriggers& triggers() { return triggers_; }
  const TemporaryTriggers& triggers() const { return triggers_; }

  /// There are, or were, temporary objects.
  bool used() const { return used_; }
  /// `schema`.`name` is, or would be, temporary. An empty schema: only if there is one of that name, as SQLite resolves it.
  bool owns(std::string_view schema, std::string_view name) const;
  bool has_view(std::string_view name) const;
  /// The DDL is about temporary objects.
  bool owns(const ParsedStatement& ddl) const;

  /// The session's transaction begins. Nothing happens before the first use().
  Result<void> begin();
  /// A statement is going to change temporary objects; in a transaction that has these savepoints, oldest first.
  Result<void> use(const std::vector<std::string>& savepoints);
  Result<void> savepoint(std::string_view name);
  Result<void> release(std::string_view name);
  /// Rises with each use().
  uint64_t uses() const { return uses_; }
  /// True: the main schema has to be made anew.
  Result<bool> roll_back_to(std::string_view name);
  /// The table's CREATE TABLE and each CREATE INDEX, as a script; empty: there is no such table.
  std::string text_of(std::string_view table) const;
  /// The same of only the "table", or of each "index" or "trigger".
  std::string parts_of(std::string_view table, std::string_view type) const;
  /// Empty: there is no such view.
  std::string text_of_view(std::string_view view) const;
  bool has_view() const;
  /// True if the definition of a temporary object calls a stored function.
  bool calls_routine() const;
  /// Empty: there is none.
  std::string newest_table() const;
  /// A CREATE TABLE is over, before which `newest` was the newest table.
  void note_made(const std::string& newest);
  /// Call it after each ALTER TABLE, so that a renamed table is still emptied at commits.
  void note_altered(const ParsedStatement& alter);
  /// The table that the last CREATE TABLE has made, if any, has no rows from the end of this transaction on, nor from that of any later one.
  void empty_at_commit();
  bool is_emptied_at_commit(const std::string& table) const { return emptied_.contains(table); }
  /// Those go, before the commit. No trigger runs.
  Result<void> empty_tables();
  /// The session's transaction is over. True: as above.
  bool end(bool keep);

 private:
  /// `sql` must name no stored table or view.
  Result<void> run(const std::string& sql) const;

  sqlite3* db_;
  TemporaryTriggers triggers_;
  mutable Query find_name_;  // each new statement asks for its relations several times
  bool used_ = false;
  uint64_t uses_ = 0;
  bool active_ = false;   // a transaction of the connection runs
  bool changed_ = false;  // something in it, so that a rollback is worth its price
  std::string made_;               // by the last CREATE TABLE; empty: it was there
  std::set<std::string> emptied_;  // names at each commit: of tables that are not there, too
  std::set<std::string> emptied_at_begin_;
  Savepoints<std::set<std::string>> emptied_at_savepoints_;
};

}  // namespace ddb::sql
