// Columns with a collation that only an application has. As in a SQLite file, other clients can read and write such a column, and
// get "no such collation sequence" if they compare it.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"

struct sqlite3;

namespace ddb::sql {

/// Lets this process define new columns with the collation. Any thread.
void declare_collation(std::string_view name);
bool is_declared_collation(std::string_view name);

/// The name behind COLLATE in the definition of a column that has Collation::of_program.
std::string program_collation(const Table& table, const Column& column);
/// The names of all such collations of the table's columns, in lower case.
std::vector<std::string> program_collations(const Table& table);

/// SQLite declares no column whose collation it lacks. While this object lives, the connection has stand-ins, by which nothing may be
/// compared. It gets none while a statement runs, because SQLite could not remove them then.
class CollationStandIns {
 public:
  explicit CollationStandIns(sqlite3* db) : db_{db} {}
  ~CollationStandIns();
  CollationStandIns(const CollationStandIns&) = delete;
  CollationStandIns& operator=(const CollationStandIns&) = delete;

  /// Adds the collation that the connection's last error names, unless `is_allowed` refuses it. True: the call can be repeated.
  bool add_missed(const std::function<bool(std::string_view name)>& is_allowed = {});
  /// As add_missed(), but only if the failed statement is the CREATE TABLE of a stored table.
  bool add_missed_by(std::string_view statement);

 private:
  sqlite3* const db_;
  std::vector<std::string> names_;
};

/// sqlite3_declare_vtab(), also for columns whose collations the connection lacks.
int declare_virtual_table(sqlite3* db, const std::string& create);

}  // namespace ddb::sql
