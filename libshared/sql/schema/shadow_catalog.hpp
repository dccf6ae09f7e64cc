// DDL by SQLite itself: real, empty tables on a private connection take the statement, and are read back.
//
// Errors, rename cascades into views, triggers and indexes, and the checks of DROP COLUMN are SQLite's own. What an empty
// table cannot check (rows that ADD COLUMN would break, uniqueness of rows) is the catalog's.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/rows.hpp"
#include "sql/schema_text/stated_identities.hpp"

struct sqlite3;

namespace ddb::sql {

/// One schema, as SQLite holds it. Not thread-safe.
class ShadowCatalog {
 public:
  /// Recreates every object of `schema`, in order of creation.
  static Result<std::unique_ptr<ShadowCatalog>> open(const Schema& schema);
  /// Recreates nothing yet, so it does not check the schema. Until a statement needs all objects, each runs on those that it concerns
  /// (schema_part.hpp). Such a shadow goes back to this state when many statements in a row have not needed all.
  static std::unique_ptr<ShadowCatalog> unloaded(const Schema& schema);
  ~ShadowCatalog();

  /// Recreates every object, unless they are there. Errors: as open().
  Result<void> load();
  bool is_loaded() const;

  /// Runs one CREATE, DROP or ALTER and gives the schema after it: version one higher, new objects with new ids, new
  /// indexes in state public_. On an error (SQLite's message, Code::failed) nothing has changed.
  /// The version stays as it was when the statement changed nothing (IF NOT EXISTS, IF EXISTS).
  /// CREATE TABLE AS makes the table alone; its rows are the caller's to insert.
  /// `samples`: one real row each of tables that have rows, by name; they are there while the statement runs, so that SQLite
  /// refuses what rows forbid.
  Result<Schema> execute(std::string_view ddl, const std::map<std::string, Row>& samples = {}, const StatedIdentities& stated = {});
  /// Goes back to the schema before the last execute().
  Result<void> undo();

  const Schema& schema() const;
  /// New objects take ids from here on.
  void number_from(uint64_t id);
  /// Takes over a schema that differs in versions, ids and index states alone.
  void adopt(Schema schema);
  /// Takes over a schema in which this table alone has another text, or other indexes, and no other name. After an error the shadow
  /// is of no use any more.
  Result<void> replace(Schema schema, uint64_t table);
  /// For PRAGMAs about the schema and SELECTs over the empty tables; borrowed, to be left as it was found. Only if it is loaded.
  sqlite3* connection();
  /// Loads it first.
  Result<void> with_connection(const std::function<Result<void>(sqlite3*)>& use);

 private:
  struct Impl;
  explicit ShadowCatalog(std::unique_ptr<Impl> impl);
  Result<Schema> execute_on(const Schema& part, std::string_view ddl, const std::map<std::string, Row>& samples,
                            const StatedIdentities& stated);

  std::unique_ptr<Impl> impl_;
};

}  // namespace ddb::sql
