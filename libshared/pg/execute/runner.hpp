// Runs a statement that the client has sent: with admission, its timeouts, and its statistics.
#pragma once

#include <span>

#include "pg/execute/performer.hpp"
#include "pg/session/monitor.hpp"

namespace ddb::pg {

struct RunnerUses {
  SessionState& state_;
  SqlConnection& connection_;
  Transaction& transaction_;
  Monitor& monitor_;
  Performer& performer_;
};

/// Of one session. Not thread-safe; run() may suspend the caller, and interrupt() and time_out() may be called meanwhile.
class Runner : private RunnerUses {
 public:
  explicit Runner(const RunnerUses& uses) : RunnerUses{uses} {}

  /// `alone`: no other statement may belong to its transaction (TB2).
  Tag run(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone);
  /// Calls `work` under statement_timeout.
  template <class Work>
  auto timed(const Work& work) {
    const int64_t time = state_.settings.parsed().statement_timeout;
    if (time > 0) state_.surroundings.alarm(time);
    running_ = true;
    auto result = work();
    running_ = state_.timed_out = false;
    if (time > 0) state_.surroundings.alarm(0);
    return result;
  }
  bool is_running() const { return running_; }
  /// What runs fails soon.
  void interrupt();
  /// The same, because its alarm has rung.
  void time_out() { state_.timed_out = true, interrupt(); }

 private:
  Tag measure(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone);

  gateway::Gate::Pass admission_{state_.surroundings.gate};
  bool running_ = false;
};

}  // namespace ddb::pg
