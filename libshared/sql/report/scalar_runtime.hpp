// Turns the expressions of a plan into programs, with the values that their constants have in one run.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "batch/evaluator.hpp"
#include "sql/report/host_functions.hpp"
#include "sql/report/scalar.hpp"

namespace ddb::sql::report {

/// For one run of a report. Not thread-safe. After any error, the statement can still run without batches.
/// Its host calls are running statements of the connection, so destroy it when the last step has ended.
class ScalarRuntime {
 public:
  /// Runs a query with the statement's parameters, and returns the first column of its rows.
  using RunQuery = std::function<Result<std::vector<codec::Value>>(const std::string& sql)>;
  /// The columns of the chunks that a program gets.
  using Layout = std::span<const ColumnId>;

  /// Borrows the connection and the parameters.
  ScalarRuntime(sqlite3* db, std::span<const codec::ValueView> parameters, RunQuery run_query);

  /// Appends the steps of an expression, and returns the position of the last one.
  Result<uint32_t> lower(const Scalar& scalar, Layout layout, batch::Program& program);
  Result<batch::Aggregate> lower(const AggregateCall& call, Layout layout, batch::Program& program);
  /// `constant` must read no column.
  Result<codec::Value> value_of(const Scalar& constant);
  /// For the evaluators of these programs. It borrows the runtime.
  batch::CallHook hook();

 private:
  struct HostText;

  Result<const std::vector<codec::Value>*> rows_of(const std::string& query);
  Result<codec::Value> convert(batch::Op op, codec::Value value);
  Result<void> append_values(const Scalar& constant, std::vector<codec::Value>& values);
  Result<uint32_t> lower_operation(const Scalar& scalar, Layout layout, batch::Program& program);
  Result<uint32_t> lower_with_values(const Scalar& scalar, uint32_t operand, batch::Program& program);
  Result<uint32_t> lower_host(const Scalar& scalar, Layout layout, batch::Program& program);
  Result<void> print(const Scalar& host, HostText& text);

  std::span<const codec::ValueView> parameters_;
  RunQuery run_query_;
  std::map<std::string, std::vector<codec::Value>> rows_;  // by query
  HostFunctions functions_;
};

}  // namespace ddb::sql::report
