// The PRAGMAs about a SQLite file's header, size and journal, for clients that expect a file. None changes how ddb stores data.
#pragma once

#include <optional>
#include <string>

#include "gateway/open_database.hpp"
#include "sql/parse/head.hpp"
#include "sql/session.hpp"

namespace ddb::gateway {

/// Belongs to one connection. Used in a fiber. Errors of all calls: of env::Meta and env::KvTxn.
class FilePragmas {
 public:
  static bool has(const sql::PragmaHead& pragma);
  /// Whether it is a setting that a connection only has to remember, which one in memory can do. None affects other connections.
  static bool is_remembered(const sql::PragmaHead& pragma);

  /// Call it before the others; both must outlive them. Without `stores`, assignments leave the database's settings alone.
  void use(OpenDatabase& database, env::Kv& kv, bool stores);
  /// Runs a PRAGMA that has() accepts.
  Result<void> run(const sql::PragmaHead& pragma, sql::RowSink& rows);
  /// A VACUUM has run: the page_size and auto_vacuum that have waited for one take effect.
  Result<void> vacuum();
  /// Registers pragma_page_count and the like on a session's connection, which must not outlive this.
  void add_tables(sqlite3* db);

 private:
  Result<sql::Value> get(std::string_view name);
  Result<void> set(const sql::PragmaHead& pragma);
  Result<int64_t> page_count();
  std::string journal_mode() const;
  Result<void> store(const std::function<void(FileSettings&)>& change);

  OpenDatabase* database_ = nullptr;
  env::Kv* kv_ = nullptr;
  bool stores_ = false;
  std::string journal_mode_;  // that this connection has set and the database does not store; empty: none
  std::optional<int64_t> next_page_size_, next_auto_vacuum_;
};

}  // namespace ddb::gateway
