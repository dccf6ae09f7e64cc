// Ties a command to the move that it has begun with (MV8).
#pragma once

#include "move/commands.hpp"
#include "move/state.hpp"

namespace ddb::move {

/// Outlasts the attempts of one command. Calls throw a Failure.
class Fence {
 public:
  /// Reads the name of the present move, before the command waits for anything.
  explicit Fence(const Job& job);

  /// Throws refused if the command has seen a move, and this state is not of it.
  void admit(const State& state);

 private:
  std::string name_;  // empty: there has been no move so far
};

/// Begins a transaction in ddb that commits only while the move has this name and phase. Throws refused if it has not.
void begin_fenced(Connection& ddb, const State& state);
/// Runs statements in such a transaction.
void run_fenced(Connection& ddb, const State& state, const std::string& sql);
/// Throws refused, because the command's move is over.
[[noreturn]] void stop_outdated(const std::string& name);

}  // namespace ddb::move
