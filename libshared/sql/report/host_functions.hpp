// Has SQLite compute the expressions that have no kernel. The evaluator asks once for each distinct input.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <vector>

#include "sql/row/query.hpp"

namespace ddb::sql::report {

/// Registers the SQL function by which these expressions read their inputs. Call it once for a connection.
void add_input_function(sqlite3* db);

/// Each expression is an endless query that returns one row for a call. It is never reset, so functions keep what they have
/// derived from constant arguments, such as a compiled regular expression. Borrows the connection. Not thread-safe.
class HostFunctions {
 public:
  explicit HostFunctions(sqlite3* db) : db_{db} {}
  HostFunctions(const HostFunctions&) = delete;
  HostFunctions& operator=(const HostFunctions&) = delete;

  // The SQL by which an expression reads an input or a constant. Places count from 0.
  static std::string input_sql(size_t place);
  static std::string constant_sql(size_t place);

  /// Returns the number of the function, which is the same for equal arguments.
  Result<uint32_t> add(std::string expression, std::vector<Value> constants);
  Result<Value> call(uint32_t function, std::span<const ValueView> inputs);

 private:
  struct Function {
    std::string expression;
    std::vector<Value> constants;  // the query borrows them
    Query query;
  };

  sqlite3* db_;
  std::deque<Function> functions_;
  std::span<const ValueView> inputs_;  // of the running call
};

}  // namespace ddb::sql::report
