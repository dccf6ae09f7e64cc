// Foreign keys of temporary tables: SQLite keeps the tables, and this what they promise of each other.
//
// They refer to temporary tables alone. A table that is dropped takes along the keys that refer to it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "sql/constraint/foreign_key_checks.hpp"
#include "sql/parse/answer.hpp"
#include "sql/parse/schema.hpp"

struct sqlite3;

namespace ddb::sql {

/// Of one connection. Not thread-safe.
class TemporaryKeys {
 public:
  explicit TemporaryKeys(sqlite3* db) : db_{db}, checks_{db, "temp"} { checks_.act_as_postgres(); }

  /// A definition or a rollback may have changed what there is: it is read again when it is asked for.
  void forget() { known_ = false; }
  /// Some table has one.
  Result<bool> any();
  /// After a CREATE: 42P16, 42P01 and 42830 of a key that refers to no temporary table, to none at all, or to columns that are no key.
  /// `main`: the tables that are not temporary.
  SqlResult<void> check_new(const Schema& main);
  /// After a DROP.
  Result<void> drop_orphans();

  /// As sqlite3_preupdate_hook() tells of a temporary table's row.
  void on_change(int operation, const std::string& table, int64_t old_rowid, int64_t new_rowid);
  /// As ForeignKeyChecks does. The actions run in the connection.
  Result<void> end_statement(bool defer_all);
  void abandon_statement() { checks_.abandon_statement(); }
  void defer(bool all) { checks_.defer(all); }
  /// Of one table's rows; empty: of all.
  Result<void> check_deferred(std::string_view table = {});
  void end_transaction() { checks_.end_transaction(); }

 private:
  Result<void> learn();
  std::vector<ValueView> row(const Table& table, int (*get)(sqlite3*, int, sqlite3_value**)) const;

  sqlite3* db_;
  ForeignKeyChecks checks_;
  Schema schema_;  // of the tables that have keys, or may be referred to
  std::map<std::string, uint64_t>
      ids_;  // of tables by name, in lower case: a table that a rollback brings back has its own again
  bool known_ = false;
};

}  // namespace ddb::sql
