// SQLite's table functions take columns of the tables before them, but have names of their own for theirs. So there is one function for every
// list of names, and its own name says them: "pg_unnest_2_3_1(a, b, n, pg_array0 HIDDEN, pg_array1 HIDDEN)". SQLite reads that as CREATE TABLE.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "codec/value.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/spill_list.hpp"

struct sqlite3;

namespace ddb::pg {

/// With which the quoted names of these functions begin.
constexpr std::string_view unnest_prefix = "\"pg_unnest_", lateral_prefix = "\"pg_lateral_";

/// unnest() in FROM, of so many arrays; with one column more than arrays the last numbers the rows. `texts`: a bit for each array of texts.
std::string unnest_function(size_t arrays, const std::vector<std::string>& columns, uint64_t texts = 0);

/// FROM a, LATERAL (SELECT ... a.x ...) AS b: in SQLite only a table function's arguments may come from the tables before it. So the query
/// becomes the argument of one: "pg_lateral_2(id, n, ...)"((SELECT pg_rows(id, n) FROM (SELECT ...))) AS b.
std::string lateral_function(const std::vector<std::string>& columns);
/// pg_rows(), an aggregate: all rows of a query in one value. pg_one_row() makes such a value of its arguments. SQLite's code.
int add_rows_aggregate(sqlite3* db);
/// Appends a row to a value of pg_rows().
void add_packed_row(Bytes& rows, std::span<const codec::Value> row);
/// Returns the arguments of pg_one_row(). Errors: bad_data.
Result<std::vector<codec::Value>> unpacked_row(const codec::ValueView& packed);

/// The function that reads a trigger's transition table. Its argument is the handle of LentRows, so no other gateway can run it.
std::string lent_function(const std::vector<std::string>& columns);
constexpr std::string_view lent_prefix = "\"pg_lateral_lent_";

/// While it exists, statements of this thread can read a list of packed rows.
class LentRows {
 public:
  explicit LentRows(const sql::SpillList& rows);
  ~LentRows();
  LentRows(const LentRows&) = delete;
  LentRows& operator=(const LentRows&) = delete;

  /// It is random, so that other sessions cannot guess it.
  int64_t handle() const { return handle_; }

 private:
  int64_t handle_ = 0;
};

/// Gives a connection those that a text calls.
class TableFunctions {
 public:
  explicit TableFunctions(sqlite3* db) : db_{db} {}
  /// Returns the names of those among the sources of a statement or view.
  static std::vector<std::string> called_by(std::string_view sql);
  static std::vector<std::string> called_by(const sql::ParsedStatement& s);
  static std::vector<std::string> called_by(const sql::SchemaObject& view);
  /// Ignores the names of other functions. False: there are too many.
  bool add(std::span<const std::string> names);
  bool add_for(std::string_view sql) { return add(called_by(sql)); }

 private:
  static constexpr size_t functions_max = 10'000;
  sqlite3* db_;
  std::set<std::string, std::less<>> known_;
};

}  // namespace ddb::pg
