// The way of a statement's rows to its client.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "sql/execute/statement.hpp"
#include "sql/session/shown_rows.hpp"

namespace ddb::sql {

/// Passes rows on, and knows whether the client has seen any. The columns wait for the first row, so a retry before it stays unseen.
class Delivery final : public RowSink {
 public:
  /// Only counts the rows.
  Delivery() = default;
  explicit Delivery(RowSink& to) : to_{&to} {}

  Result<void> columns(std::span<const ColumnInfo> columns) override;
  Result<void> row(std::span<const ValueView> values) override;
  /// Passes on the rows that an outcome holds, and its columns even if there were no rows. Returns its result.
  SqlResult<StatementResult> finish(SqlResult<Outcome>&& outcome);
  /// Forgets the columns of a failed attempt.
  void restart() { columns_.clear(); }
  /// Copies the following rows to `shown`; nullptr: no longer.
  void copy_to(ShownRows* shown) { shown_ = shown; }
  bool has_started() const { return has_started_; }
  uint64_t rows() const { return rows_; }

 private:
  Result<void> start();
  Result<void> pass_on(const OwnedRows& rows);

  RowSink* const to_ = nullptr;
  ShownRows* shown_ = nullptr;
  std::vector<ColumnInfo> columns_;
  bool has_started_ = false;
  uint64_t rows_ = 0;
};

}  // namespace ddb::sql
