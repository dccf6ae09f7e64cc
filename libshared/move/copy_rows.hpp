// Copies the rows of tables from one snapshot, several tables at a time.
#pragma once

#include "move/move.hpp"

namespace ddb::move {

/// Copies the tables that ddb_move.copied does not call complete, each from its start, and prints a row for each.
/// The slot must exist. Throws a Failure.
void copy_rows(Move& move, cli::Output& out);

}  // namespace ddb::move
