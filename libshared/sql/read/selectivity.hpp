// The share of a table's rows that pass the constraints of one call of xBestIndex.
#pragma once

#include <map>
#include <span>
#include <vector>

#include "sql/read/plan_hints.hpp"
#include "sql/read/read_plan.hpp"

namespace ddb::sql {

/// Columns count as independent, except those of one key. Borrows its arguments.
class Selectivity {
 public:
  Selectivity(const Table& table, sqlite3_index_info* info, const PlanHints* hints);

  bool has_statistics() const { return hints_.statistics != nullptr; }
  /// At least 1.
  double table_rows() const;
  const ColumnHints& hints_of(uint32_t column) const;

  /// Of rows that pass all of these constraints, given by their numbers.
  double share(std::span<const int> constraints) const;
  /// Of rows that pass every condition on the table.
  double total_share() const { return total_share_; }
  /// How many values an IN list has; 1 for any other constraint.
  double values(int constraint) const;
  bool is_literal(int constraint) const;
  /// Its value comes from the rows of another table.
  bool is_join(int constraint) const;

 private:
  uint32_t column_of(int constraint) const;
  const Distribution* distribution(uint32_t column) const;
  double equal_share(int constraint) const;
  double column_share(uint32_t column, std::span<const int> constraints) const;
  double share_in_index(const Index& index, std::span<const int> constraints) const;
  double correlation(std::span<const int> constraints) const;

  const Table& table_;
  sqlite3_index_info* info_;
  const TableHints& hints_;
  std::map<uint32_t, double> partial_shares_;  // of the rows in a partial index, by the hidden column of its condition
  double total_share_ = 1;
};

/// Of a column, or of an expression by its expression_id(). nullptr: it was not sampled.
const Distribution* distribution_of(const Table& table, const TableStatistics& statistics, uint32_t column);

}  // namespace ddb::sql
