// The session's tables as SQLite's own connection sees them, for statements that join them with attached ones: read-only virtual tables
// with the same names, affinities, collations and rowids.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/answer.hpp"

struct sqlite3;

namespace ddb::sqlite {

class Connection;

class ShownTables {
 public:
  struct Table {
    std::string source;       // its name in the session, quoted
    std::string query;        // of the rowid, then all columns
    std::string declaration;  // for sqlite3_declare_vtab()
    std::vector<sql::ColumnInfo> columns;
  };
  /// `database`: main or temp.
  Result<void> show(Connection& connection, const std::string& database, const std::string& name, const std::string& source);
  /// Brings them up to date: after a rollback, which may have taken them away, and after a change of the schema.
  void refresh(Connection& connection);
  bool empty() const { return tables_.empty(); }
  /// nullptr: it is not shown.
  const Table* find(const std::string& database, const std::string& name) const;

 private:
  using Place = std::pair<std::string, std::string>;  // database and name, in lower case
  std::map<Place, Table> tables_;
  bool has_module_ = false;
};

/// SQLite's own main database is to get no other table, whose rows would be lost. A callback that SQLite calls by itself could create one.
void forbid_tables(sqlite3* outer);

/// Runs statements without rows on SQLite's own connection.
Result<void> run_outer(sqlite3* outer, const std::string& sql);

}  // namespace ddb::sqlite
