// How far a move has come. It is stored beside the rows, in the schema ddb_move, which the README describes.
#pragma once

#include "move/catalog.hpp"
#include "move/event.hpp"

namespace ddb::move {

///   copying --copy--> following --finish--> finished
///                         '--finish --back--> back --finish--> returned
enum class Phase { none, copying, following, finished, back, returned };

const char* name_of(Phase phase);

struct State {
  std::string name{};
  Phase phase = Phase::none;
  Position position = 0;  // in the other side's changes; zero until there is a slot
  std::string cursor{};   // the absolute path of the feed's cursor, for the way back
  bool is_view = false;   // ddb_move.state is a view, and its comment is the position (MV6)
};

/// Phase::none if there is none.
State read_state(Connection& side);
/// Creates the schema and its `state`. Call it in a transaction.
void create_state(Connection& side, const State& state);
/// Begins a transaction, and locks the state. Throws try_again unless it is still this one (MV1).
void lock_state(Connection& side, const State& state);
/// Stores the position, in such a transaction.
void write_position(Connection& side, const State& state);
/// Replaces the table that release 0.4.0 has made in PostgreSQL by the view, if a publication has it. Returns the state.
State unpublish_state(Connection& postgres);
/// Drops the schema. False: there was none.
bool drop_state(Connection& side);

/// Replaces the stored fingerprint. Call it in a transaction.
void write_fingerprint(Connection& ddb, const Fingerprint& fingerprint);
Fingerprint stored_fingerprint(Connection& ddb);
/// Throws refused, naming a definition that differs (MV5). With `tables_only`, only tables and their columns count.
void expect_same_schema(const Fingerprint& copied, const Fingerprint& now, bool tables_only = false);

}  // namespace ddb::move
