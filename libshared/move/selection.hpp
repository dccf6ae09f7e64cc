// Which tables a move does not follow: as the options name them, and as ddb stores them.
#pragma once

#include "move/commands.hpp"
#include "move/connection.hpp"

namespace ddb::move {

/// Resolves the job's names; `postgres` has an empty search_path. Throws usage if one is not that of a suitable relation.
Selection select_tables(const Job& job, Connection& postgres);
/// Stores the selection. Call it in the transaction that creates the state.
void write_selection(Connection& ddb, const Selection& selection);
Selection stored_selection(Connection& ddb);

}  // namespace ddb::move
