// The rows that the load of an UPDATE or DELETE has chosen, kept for the statement on the stage (ST4):
//
//   UPDATE t SET a = f(u.x) FROM u WHERE g(t.b, u.y)
//
//   SELECT "$choose"(1, t."$key", t."$row", "$pack"(f(u.x))) FROM t, u WHERE g(t.b, u.y)
//   UPDATE "t$w" SET a = "$cell"("$cell"("$at" + 1) + 0) FROM "$chosen" WHERE "t$w".rowid = "$cell"("$at" + 0)
//
// All values are cells of one list. "$pack"() appends its arguments and returns the place of the first. "$chosen" has the place of each row:
// its rowid or primary key, then the places of its packs.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "base/result.hpp"
#include "sql/row/rows.hpp"

struct sqlite3;
struct sqlite3_value;

namespace ddb::sql {

/// One list serves all statements of a connection: SQLite has read it to the end before it changes a row, and so before a trigger runs.
class ChosenRows {
 public:
  /// Adds the table and functions to the connection.
  explicit ChosenRows(sqlite3* db);
  ChosenRows(const ChosenRows&) = delete;
  ChosenRows& operator=(const ChosenRows&) = delete;

  /// A load begins, or the run is over.
  void clear();
  void add(const Table& table, const Row& row, std::span<sqlite3_value*> packs);
  /// Of texts and blobs.
  size_t bytes() const { return bytes_; }

 private:
  struct Module;

  void append(Value value);

  std::vector<Value> cells_;
  std::vector<size_t> rows_;
  size_t bytes_ = 0;
};

}  // namespace ddb::sql
