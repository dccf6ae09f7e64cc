// SELECT ... FOR UPDATE and its weaker forms. Locks come between the order of rows and their LIMIT, where SQLite has no place for them.
// So the rows are chosen and locked first (../execute/locking.hpp), and the query then gets a condition on their keys.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::pg::queries {

/// One such SELECT within a statement. Its texts are SQLite's, and have the statement's parameters.
struct LockingQuery {
  enum class Wait : uint8_t { block, skip, fail };  // for a row that another transaction has locked

  std::string table;
  Wait wait = Wait::block;
  bool has_where = false;
  /// A comment that stands behind its WHERE clause, in the statement's SQL and in these texts.
  std::string mark = {};
  std::vector<std::string> keys = {};  // the columns of the table's declared key
  /// A query of all rows that it may want, in its order. The last columns are the stored key, LIMIT and OFFSET; negative: none.
  std::string candidates = {};
  /// A query of the same rows, without order and columns.
  std::string check = {};

  /// What replaces the mark, so that only so many rows are left. Their keys are the parameters from `parameter` on.
  std::string condition(size_t rows, size_t parameter) const;
};

/// The SQL with conditions in place of these marks.
std::string with_conditions(std::string_view sql, const std::map<std::string, std::string, std::less<>>& by_mark);

}  // namespace ddb::pg::queries
