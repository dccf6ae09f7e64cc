// Multi-row INSERTs with parameters. Statements of the same size share one plan.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "sql/session.hpp"

namespace ddb::shell {

/// How many rows of so many columns one INSERT takes; a power of two.
size_t rows_at_once(size_t columns);

/// `insert`, as "INSERT INTO t(a,b)", with " VALUES(?,?),(?,?)".
std::string with_values(std::string insert, size_t columns, size_t rows);

/// Runs it; how many rows went in.
sql::SqlResult<uint64_t> insert_many(sql::Session& session, std::string_view insert, std::span<const sql::Parameter> values);

/// Rows on their way into a table. The memory of those that are in serves again.
class ManyRows {
 public:
  /// `insert` as above.
  ManyRows(std::string insert, size_t columns);

  void add(std::span<const sql::ValueView> values);
  size_t rows() const { return rows_; }
  size_t bytes() const { return bytes_; }  // of their values
  /// As many as one INSERT takes.
  bool full() const { return rows_ >= rows_max_; }

  /// Puts the first `count` in, in as few statements as there are bits in the number: so few of them have to be planned. The rows that
  /// went in are gone from here, after an error too; the statement of the others changed nothing.
  sql::SqlResult<void> insert(sql::Session& session, size_t count);
  void clear() { rows_ = bytes_ = 0; }

  const std::string& text() const { return insert_; }
  size_t columns() const { return columns_; }

 private:
  const std::string& statement(size_t rows);

  const std::string insert_;
  const size_t columns_;
  const size_t rows_max_;
  std::vector<std::string> statements_;  // by the logarithm of their rows
  std::vector<sql::Parameter> values_;
  size_t rows_ = 0;
  size_t bytes_ = 0;
};

}  // namespace ddb::shell
