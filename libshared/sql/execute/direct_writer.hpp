// Changes that need no stage: those by key (by_key.hpp) and plain inserts (../write/plain_insert.hpp). They go from their parameters
// straight to the transaction's write buffer.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "sql/execute/execution_context.hpp"

namespace ddb::sql {

class DirectWriter : private ExecutionContext {
 public:
  explicit DirectWriter(const ExecutionContext& context) : ExecutionContext{context} {}

  /// Returns the number of changed rows, and appends those of RETURNING to `rows`. nullopt: it has changed nothing, because the plan,
  /// its values or the stored row need the stage.
  std::optional<SqlResult<int64_t>> run(const BoundPlan& bound, OwnedRows& rows);

 private:
  std::optional<SqlResult<int64_t>> change_by_key(const BoundPlan& bound, ByKey& plan, OwnedRows& rows);
  Result<void> try_on_stage(const Table& table, const Row& row);
  SqlResult<int64_t> write(const BoundPlan& bound, const ByKey& plan, const Stages::Found* before, OwnedRows& rows);
  SqlResult<int64_t> insert_all(const PlainInsert& plan, std::span<const ValueView> values);
  SqlResult<void> assign_rowid(const Table& table, Row& row);
};

}  // namespace ddb::sql
