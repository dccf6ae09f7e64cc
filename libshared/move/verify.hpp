// The parts of ddb-move verify that other commands use for single tables.
#pragma once

#include <span>

#include "move/comparison.hpp"
#include "move/follower.hpp"

namespace ddb::move {

/// What is compared of each row: its stored and generated values, and its partition.
struct ComparedTable {
  ComparedTable(const Table& of, Connection& ddb);
  Scan scan(Connection& side) const;

  Table table;          // the partition counts as a generated column
  std::string columns;  // as SQL
};

/// Begins a transaction on each connection, such that both see the same commits of the source in `tables` (MV4).
void begin_equal_snapshots(Move& move, Follower& follower, std::span<const Table> tables, Connection& postgres, Connection& ddb);
/// Reads a table in those transactions.
Comparison compare_sides(const Table& table, Connection& postgres, Connection& ddb, size_t differences_max);

}  // namespace ddb::move
