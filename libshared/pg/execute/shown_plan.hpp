// The result of PostgreSQL's EXPLAIN, made of the steps of EXPLAIN QUERY PLAN or the accesses of EXPLAIN ROUTE ANALYZE.
#pragma once

#include <string>
#include <vector>

#include "pg/query/query.hpp"
#include "sql/session.hpp"

namespace ddb::pg {

sql::ColumnInfo plan_column(queries::PlanFormat format);

/// Takes all rows of the session's EXPLAIN before it sends any.
class ShownPlan final : public sql::RowSink {
 public:
  explicit ShownPlan(queries::PlanFormat format) : format_{format} {}

  Result<void> columns(std::span<const sql::ColumnInfo> columns) override;
  Result<void> row(std::span<const sql::ValueView> values) override;
  /// Errors: those of the sink.
  Result<void> send(sql::RowSink& to) const;

 private:
  const queries::PlanFormat format_;
  std::vector<std::string> names_;
  std::vector<std::vector<codec::Value>> rows_;
};

}  // namespace ddb::pg
