// The rows of the PRAGMAs that a session passes over, and that clients of libSQL read.
#pragma once

#include <optional>

#include "gateway/data_version.hpp"
#include "gateway/file_pragmas.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::hrana {

/// Belongs to one stream. Used in a fiber. No assignment reaches another stream, so none needs a right.
class Pragmas {
 public:
  /// Call it before the others; both must outlive them.
  void use(gateway::OpenDatabase& database, env::Kv& kv);
  /// Does nothing for a PRAGMA that the session answers. Errors: of env::KvTxn and of `rows`.
  Result<void> run(const sql::ParsedStatement& statement, sql::RowSink& rows);
  /// Whether run() answers it. Its columns are then SQLite's.
  static bool answers(const sql::PragmaHead& pragma);
  void add_tables(sqlite3* db) { of_file_.add_tables(db); }

 private:
  Result<void> run_in_memory(std::string_view text, sql::RowSink& rows);

  gateway::OpenDatabase* database_ = nullptr;
  env::Kv* kv_ = nullptr;
  gateway::FilePragmas of_file_;
  gateway::DataVersion data_version_;
  std::optional<sql::PrivateDb> memory_;
};

}  // namespace ddb::hrana
