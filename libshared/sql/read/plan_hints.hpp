// What the optimizer knows about a statement and SQLite does not tell xBestIndex. Hints change costs, never answers (BI5).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "sql/statistics/table_statistics.hpp"

namespace ddb::sql {

/// Shares are fractions of the table's rows. If a statement reads a table twice, the larger share counts.
struct ColumnHints {
  std::optional<double> equal_share;  // that equal the statement's constant
  std::optional<double> list_share;   // that are in its IN list
  std::optional<double> list_size;
  std::optional<double> range_share;  // that lie between its bounds
  bool joined = false;                // it is compared with columns of other tables, to which no share applies
  /// Of a read in the order of this column: how many rows must pass the table's own conditions until LIMIT is reached.
  std::optional<double> rows_needed;
  double lookups_per_row = 0;  // in other tables, for each of these rows
};

struct TableHints {
  std::shared_ptr<const TableStatistics> statistics;  // nullptr: none
  std::map<uint32_t, ColumnHints> columns;            // by the id of the column or expression
  std::optional<double> other_share;                  // that pass the conditions which xBestIndex does not see
};

struct PlanHints {
  std::map<uint64_t, TableHints> tables;  // by id
  std::optional<double> stage_rows;       // of UPDATE ... FROM, when it joins the stage: the rows to be changed
  bool adds_up = false;                   // the ranges will add up rows, but not index entries
};

/// Selectivities without statistics, as SQLite guesses them.
namespace guessed {
constexpr double table_rows = 1'000'000;
constexpr double equal_rows = 10;
constexpr double list_size = 10;
constexpr double one_bound = 0.25;
constexpr double two_bounds = 1.0 / 64;
}  // namespace guessed

/// Costs, in rows of a scan.
namespace costs {
constexpr double request = 10;
constexpr double seek = 4;         // a look-up that shares its request with others
constexpr double lookup = 3;       // a row through an index, beside its entry
constexpr double added_up = 0.25;  // a row that stays in its range
}  // namespace costs

}  // namespace ddb::sql
