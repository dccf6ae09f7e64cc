// SELECT ... FOR UPDATE SKIP LOCKED, and NOWAIT. Locks come between the order of rows and their LIMIT, where SQL itself has no place for
// them: so the rows are chosen first, one by one, and the statement is then about those that it got.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/type/error.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

class LockingQuery {
 public:
  /// The first one in a statement of PostgreSQL's, whose names are folded. nullopt: there is none left. 0A000: which rows it would lock
  /// cannot be told. `schema` must outlive it. `plain`: one that says neither SKIP LOCKED nor NOWAIT is meant.
  static SqlResult<std::optional<LockingQuery>> of(std::string_view statement, const sql::Schema& schema, bool plain = false);

  const sql::Table& table() const { return *table_; }
  /// Of the declared key, by which conditions name rows.
  size_t key_size() const { return keys_.size(); }
  bool skips() const { return skips_; }  // rows that are locked
  bool waits() const { return waits_; }  // for them; else it fails

  /// A query of all rows that it may want, in its order: behind its own columns the key, as in table().key_columns(), LIMIT, and OFFSET.
  std::string candidates() const;
  /// It asks for rows by their keys.
  bool by_key() const;
  /// A query that has a row if it still wants the one whose key the parameters from `parameter` on say.
  std::string check(size_t parameter) const;
  /// The statement, about so many rows, whose keys the parameters from `parameter` on say. It asks for a mere FOR UPDATE.
  std::string about(size_t rows, size_t parameter) const;

 private:
  std::string condition(size_t rows, size_t parameter) const;

  const sql::Table* table_ = nullptr;
  std::vector<std::string> keys_;  // columns of the table, qualified
  std::string tenant_;             // the same, if stored keys have it before these
  std::string for_policies_;       // a locking clause, by which only rows are found that the role may change
  bool skips_ = false;
  bool waits_ = false;
  std::string with_;    // what the query sees of the statement's WITH
  std::string before_;  // of the statement, up to the query's WHERE
  std::string behind_;
  std::string items_;
  std::string from_;
  std::string where_;  // empty: all
  std::string order_;
  std::string limit_ = "NULL";
  std::string offset_ = "NULL";
};

}  // namespace ddb::pg
