// One attempt of a command: its connections, and what it has found there.
#pragma once

#include "move/commands.hpp"
#include "move/feed.hpp"
#include "move/fence.hpp"
#include "move/state.hpp"
#include "move/turn.hpp"

namespace ddb::move {

/// Calls throw a Failure.
struct Move {
  /// For a command that changes nothing of a move: the state may be stale.
  Move(const Job& the_job, Connection& the_postgres);
  /// Throws refused if the command has begun with another move, or if PostgreSQL has lost commits that ddb has (MV11).
  Move(const Job& the_job, Turn& turn, Fence& fence);

  /// True while changes flow from ddb to PostgreSQL.
  bool flows_back() const { return state.phase == Phase::back; }
  Connection& source() { return flows_back() ? ddb : postgres; }
  Connection& target() { return flows_back() ? postgres : ddb; }

  /// Throws refused unless the move is in one of these phases, and says what to run instead.
  void expect_phase(std::initializer_list<Phase> phases) const;
  /// Stores the next phase.
  void enter(Phase phase);
  /// A position above all that the source has committed, which its events will reach without further writes.
  Position mark();
  Feed feed();
  Fingerprint fingerprint() { return read_fingerprint(postgres, selection); }
  /// Reads `tables` and `late_tables` again.
  void load_tables();

  const Job& job;
  Connection& postgres;  // with an empty search_path
  Connection ddb;
  State state;                     // as ddb has it
  Selection selection;             // the job's until a move has begun
  std::vector<Table> tables;       // whose rows both sides have in this phase
  std::vector<Table> late_tables;  // that finish has yet to copy
};

/// Begins a read-only transaction in ddb, and returns the position of its snapshot.
Position begin_ddb_snapshot(Connection& ddb);

/// The name of the database in ddb in which check tries this one of PostgreSQL.
std::string scratch_database(Connection& postgres);
/// Runs pg_dump for the definitions that move.
std::vector<Step> dump_schema(Move& move);
/// Gives a session the settings for which pg_dump has written its statements.
void prepare_for_steps(Connection& ddb);

}  // namespace ddb::move
