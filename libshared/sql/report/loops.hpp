// Finds out in which order a query reads its tables when it runs by rows.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::sql {
class Query;
class ReadTables;
}  // namespace ddb::sql

namespace ddb::sql::report {

/// All loops over one table.
struct TableLoops {
  bool ascends = true;             // rows with the same values in `sorted_by` come in the order of the table's key
  std::set<uint32_t> sorted_by{};  // Column::id
  size_t first = 0;                // the positions of its loops in SQLite's program, where outer ones come first
  size_t last = 0;
  /// By which its only loop sorts its rows. Empty: all loops read one row. nullopt: neither is known.
  std::optional<std::vector<KeyColumn>> order{std::in_place};

  bool operator==(const TableLoops&) const = default;
};

/// By Table::id. Nothing is known of a table that is missing.
using Loops = std::map<uint64_t, TableLoops>;

/// Prepares the query once more, so `tables` must have its hints.
Loops loops_of(const Query& query, ReadTables& tables);

}  // namespace ddb::sql::report
