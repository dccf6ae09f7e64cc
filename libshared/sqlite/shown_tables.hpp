// The session's tables as SQLite's own connection sees them, for statements that join them with attached ones: read-only virtual tables
// with the same names, affinities, collations and rowids. In the place of a stand-in it has the virtual table itself (modules.hpp).
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/answer.hpp"
#include "sql/read/virtual_table.hpp"

struct sqlite3;

namespace ddb::sqlite {

class Answer;
class Connection;

class ShownTables {
 public:
  /// A column by which the session finds rows without reading all.
  struct Key {
    std::string name;  // quoted
    std::string collation;
    bool is_numeric = false;  // by its affinity
  };
  struct Table {
    std::string source;       // its name in the session, quoted
    std::string query;        // of the rowid, then all columns
    std::string declaration;  // for sqlite3_declare_vtab()
    std::vector<sql::ColumnInfo> columns{};
    std::map<int, Key> keys{};  // by the column's position; -1: the rowid
    /// Runs `query`, perhaps with a condition on a key.
    std::function<sql::SqlResult<void>(const std::string& query, std::span<const sql::Parameter>, Answer&)> read{};
  };
  /// `database`: main, temp or an adopted attachment, in lower case.
  Result<void> show(Connection& connection, const std::string& database, const std::string& name, const std::string& source);
  /// Connects a module's table. `is_new`: the module creates it. Errors: failed, in the words of SQLite or the module.
  Result<void> show(Connection& connection, const sql::ModuleTable& table, bool is_new);
  /// Shows a table of an adopted attachment without changing any schema, for local_main.hpp. Returns the name to read it by.
  Result<std::string> show_eponymous(Connection& connection, const std::string& database, const std::string& name);
  /// Brings them up to date: after a rollback, which may have taken them away, and after a change of the schema.
  void refresh(Connection& connection);
  /// The attachment has gone, and its tables with it.
  void forget(const std::string& database);
  /// How many tables refresh() has taken away.
  uint64_t losses() const { return losses_; }
  bool empty() const { return tables_.empty(); }
  /// nullptr: it is not shown.
  const Table* find(const std::string& database, const std::string& name) const;

 private:
  using Place = std::pair<std::string, std::string>;  // database and name, in lower case
  std::map<Place, Table> tables_;
  uint64_t losses_ = 0;
  bool has_module_ = false;
};

/// SQLite's own main database is to get no other table, whose rows would be lost. A callback that SQLite calls by itself could create one.
void forbid_tables(sqlite3* outer);
/// The same for another authorizer, by what SQLite asks it.
bool is_forbidden(int action, const char* module, const char* database);

/// Takes a table from SQLite's own connection, and nothing from the database.
Result<void> drop_shown(Connection& connection, const std::string& database, const std::string& name);

/// Runs statements without rows on SQLite's own connection.
Result<void> run_outer(sqlite3* outer, const std::string& sql);

}  // namespace ddb::sqlite
