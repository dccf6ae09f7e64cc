// Whether PostgreSQL still has the commits that ddb has taken from it (MV11).
#pragma once

#include "move/move.hpp"

namespace ddb::move {

/// Throws refused if PostgreSQL is another server, or has lost WAL that the move has read, or if its slot cannot continue the move.
/// Tables for which that cannot be decided lose their stamps, so they are compared before the move ends. The move must have a slot.
void expect_same_history(Move& move);
/// Notes which server has just created the move's slot. Call it in the transaction that stores the first position.
void begin_history(Move& move);

/// Adds the columns of ddb_move.state that these functions use. Call it before that transaction.
void add_history_columns(Connection& ddb);
/// The last transaction below ddb's position that the stream has had. Call expect_same_history() first.
Begin read_witness(Connection& ddb);
/// Stores a position together with that transaction, in a transaction of lock_state().
void write_position_and_witness(Connection& ddb, const State& state, const Begin& witness);

}  // namespace ddb::move
