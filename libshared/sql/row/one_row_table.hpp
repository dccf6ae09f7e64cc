// A virtual table that has one row in memory, so that SQLite evaluates expressions with the affinities and collations of its columns.
#pragma once

#include <string>

#include "sql/row/query.hpp"
#include "sql/row/rows.hpp"

namespace ddb::sql {

/// Borrows the connection and the table, and must outlive the queries that read it. Not thread-safe.
class OneRowTable {
 public:
  OneRowTable(sqlite3* db, const Table& table, std::string name);
  ~OneRowTable();
  OneRowTable(const OneRowTable&) = delete;
  OneRowTable& operator=(const OneRowTable&) = delete;

  const std::string& name() const { return name_; }
  /// Query::step(), while the table has this row; at other times it is empty. A function of the query may call this again.
  int step(const Query& query, const RowView& row);

 private:
  struct Module;
  class Cursor;

  sqlite3* const db_;
  const Table& table_;
  const std::string name_;
  const RowView* row_ = nullptr;
};

}  // namespace ddb::sql
