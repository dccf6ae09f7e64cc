// Copies the rows of tables from one snapshot, several tables at a time.
#pragma once

#include "move/move.hpp"

namespace ddb::move {

/// Hears that a table is complete, from one thread at a time.
using TableCopied = std::function<void(const Table& table, uint64_t rows)>;

/// As many connections to PostgreSQL as the job may use for these tables.
std::vector<Connection> open_readers(const Job& job, std::span<const Table> tables);
/// Replaces the rows of `tables` in ddb. The readers are in transactions with one snapshot, at that position. Throws a Failure.
void copy_rows(Move& move, std::span<const Table> tables, std::span<Connection> readers, Position snapshot,
               const TableCopied& tell);

}  // namespace ddb::move
