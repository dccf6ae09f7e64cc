// Runs the definitions that wait in ddb_move.step.
#pragma once

#include "move/move.hpp"

namespace ddb::move {

/// Returns a session that alone may run steps. The statement of a killed command may still be running, and one that hangs may be about to
/// send another (MV8).
Connection lock_steps(const Job& job);
/// Runs and removes the steps of a stage. Throws a Failure that names the row of a refused one.
void run_steps(const Move& move, Stage stage);

}  // namespace ddb::move
