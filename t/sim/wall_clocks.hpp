// The wall clocks of a run with regional clocks, and what happens to them: they wander, lose their bounds, are cut off from the oracle,
// and are turned off and on.
#pragma once

#include <deque>
#include <memory>

#include "client.hpp"
#include "misfortune.hpp"
#include "real_time.hpp"
#include "regional/reading.hpp"

namespace sim {

class WallClocks {
 public:
  /// `lie`: clocks leave the bounds that they state, until end().
  WallClocks(World& world, Network& network, const Directory& directory, Processes& processes, bool lie, bool trace);

  /// A new clock, which lives as long as this.
  ddb::regional::Source add();
  RealTime& real_time() { return real_time_; }

  /// `probes` take a timestamp whenever a client learns something. They have the last clocks; the first one also
  /// changes the setting.
  void begin(std::vector<std::unique_ptr<Client>> probes);
  void end();

 private:
  struct Clock {
    Duration error{};
    Duration offset{};
    Instant wanders_at{};
    Duration false_offset{};  // beyond its error
    Instant unbounded_until{};
  };

  ddb::regional::Reading read(Clock& clock);
  void next();
  void lose_bound();
  void oracle_loses_bound();
  void oracle_hands_over();
  void leave_bound();
  void read_twice();
  void read_ahead_and_hand_over();
  void cut_off_from_oracle(const std::vector<Endpoint>& endpoints, double share, Duration length);
  void turn(const char* setting);
  void tell(const char* what) const;

  World& world_;
  Network& network_;
  const Directory& directory_;
  Processes& processes_;
  const bool lie_;
  const bool trace_;
  const Duration error_max_;
  RealTime real_time_;
  std::deque<Clock> clocks_;  // of processes_, in their order, and then of clients
  std::vector<std::unique_ptr<Client>> probes_;
  bool healed_ = false;
};

}  // namespace sim
