// A SQLite database as it lies on disk, read by SQLite itself and never written to.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sql/row/query.hpp"

struct sqlite3;

namespace ddb::shell {

/// What sqlite_schema has to say about a table, an index, a trigger or a view.
struct SqliteObject {
  std::string name;
  std::string table;  // that it belongs to
  std::string sql;
};

struct SqliteTable {
  std::string name;
  std::string sql;
  uint64_t rows = 0;
  std::optional<int64_t> last_id = {};  // that AUTOINCREMENT has given
  std::vector<SqliteObject> indexes;
};

/// The names of the columns of a table in `main`; none if SQLite cannot read it, as for want of its module.
std::vector<std::string> columns_of(sqlite3* db, const std::string& table);

class SqliteFile {
 public:
  /// Whether a file begins as one. False as well where it cannot be read.
  static bool is_one(const std::string& path);

  /// One snapshot, from now until the end. Errors: failed, in SQLite's words.
  static Result<std::unique_ptr<SqliteFile>> open(const std::string& path);
  ~SqliteFile();
  SqliteFile(const SqliteFile&) = delete;
  SqliteFile& operator=(const SqliteFile&) = delete;

  /// With their rows counted, which reads the file once. `owners`: virtual tables whose shadow tables are wanted, too.
  Result<std::vector<SqliteTable>> tables(const std::vector<std::string>& owners = {}) const;
  Result<std::vector<SqliteObject>> views() const;
  Result<std::vector<SqliteObject>> triggers() const;
  /// Full-text tables and others that a module keeps; what they keep their data in is no table to anybody.
  Result<std::vector<SqliteObject>> virtual_tables() const;
  Result<int64_t> setting(const std::string& pragma) const;

  Result<sql::Query> query(const std::string& sql) const;
  /// Borrowed.
  sqlite3* connection() const { return db_; }
  /// Why the last step of a query failed.
  Error trouble() const;

 private:
  SqliteFile(std::string path, sqlite3* db) : path_{std::move(path)}, db_{db} {}
  Result<std::vector<SqliteObject>> objects(const std::string& condition) const;
  Result<void> find_last_ids(std::vector<SqliteTable>& tables) const;

  std::string path_;
  sqlite3* db_;
};

}  // namespace ddb::shell
