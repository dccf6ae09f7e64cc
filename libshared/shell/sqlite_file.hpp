// Read-only access to a SQLite database file, through SQLite.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "shell/decompressor.hpp"
#include "sql/row/query.hpp"

struct sqlite3;

namespace ddb::shell {

/// What sqlite_schema has to say about a table, an index, a trigger or a view.
struct SqliteObject {
  std::string name;
  std::string table;  // that it belongs to
  std::string sql;
  std::string own_collation = {};  // the first one in the file's definition that only its program has
};

struct SqliteTable {
  std::string name;
  std::string sql;
  uint64_t rows = 0;
  std::optional<int64_t> last_id = {};  // that AUTOINCREMENT has given
  std::vector<SqliteObject> indexes;
  std::string own_collation = {};  // as in SqliteObject; of the table or one of its indexes
};

/// The names of the columns of a table in `main`; none if SQLite cannot read it, as for want of its module.
std::vector<std::string> columns_of(sqlite3* db, const std::string& table);

class SqliteFile {
 public:
  /// Whether a file begins as one. False as well where it cannot be read.
  static bool is_one(const std::string& path);

  /// One snapshot, from now until the end. Errors: failed, in SQLite's words.
  static Result<std::unique_ptr<SqliteFile>> open(const std::string& path);
  /// Of a database that comes as a stream, through a temporary file. `name` is for messages. nullptr: the bytes are no database.
  /// Errors: those of open() and of `read`; io.
  static Result<std::unique_ptr<SqliteFile>> open_copy(const std::string& name, const ReadBytes& read);
  ~SqliteFile();
  SqliteFile(const SqliteFile&) = delete;
  SqliteFile& operator=(const SqliteFile&) = delete;

  /// From now on definitions have this collation in place of each that ddb lacks.
  void substitute_collation(std::string name) { substitute_ = std::move(name); }
  const std::string& substitute() const { return substitute_; }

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
  static Result<std::unique_ptr<SqliteFile>> connect(const std::string& name, const std::string& path);
  Result<void> take_snapshot();
  Result<std::vector<SqliteObject>> objects(const std::string& condition) const;
  Result<void> find_last_ids(std::vector<SqliteTable>& tables) const;

  std::string path_;
  sqlite3* db_;
  std::string substitute_;
};

}  // namespace ddb::shell
