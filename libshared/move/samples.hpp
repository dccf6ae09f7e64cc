// Tries a table with some of its rows in the scratch database of ddb-move check.
#pragma once

#include "move/catalog.hpp"

namespace ddb::move {

/// Copies about `rows` rows, some from each partition, and compares what ddb makes of them. Ten times as many are sorted.
/// Both connections have an empty search_path, and `scratch` has triggers and foreign keys off.
void try_sample(const Table& table, uint32_t rows, Connection& postgres, Connection& scratch, std::vector<Finding>& findings);

/// Inserts, updates and deletes a row, with defaults, triggers and foreign keys, and rolls that back. An empty table first gets a row of
/// made-up values. An error is a finding unless these rows may have caused it.
void try_writes(const Table& table, Connection& postgres, Connection& scratch, std::vector<Finding>& findings);

}  // namespace ddb::move
