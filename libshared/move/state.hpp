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
};

/// Phase::none if there is none.
State read_state(Connection& side);
/// Creates the schema and its table `state`. Call it in a transaction.
void create_state(Connection& side, const State& state);
void write_state(Connection& side, const State& state);
/// Drops the schema. False: there was none.
bool drop_state(Connection& side);

/// Replaces the stored fingerprint. Call it in a transaction.
void write_fingerprint(Connection& ddb, const Fingerprint& fingerprint);
Fingerprint stored_fingerprint(Connection& ddb);
/// Throws refused, naming a definition that differs (MV5). With `tables_only`, only tables and their columns count.
void expect_same_schema(const Fingerprint& copied, const Fingerprint& now, bool tables_only = false);

}  // namespace ddb::move
