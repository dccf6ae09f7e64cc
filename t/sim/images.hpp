// Nodes and members of the oracle that return to an image of their running machine (N8).
#pragma once

#include <string>
#include <vector>

#include "misfortune.hpp"

namespace sim {

/// Takes the place of Misfortune. A store that has forgotten is a second fault beside any other, and nothing protects against it
/// before it is noticed. So these faults come in episodes, each of which ends with a store that has caught up.
class Images {
 public:
  Images(World& world, Network& network, const Processes& processes, bool trace)
      : world_{world}, network_{network}, processes_{processes}, trace_{trace} {}

  /// Runs the world for at least this long. Returns the number of returns to an image.
  uint64_t run(Duration length);

 private:
  std::vector<Process*> draw_group();
  void run_episode(const std::vector<Process*>& group);
  void take_image(Process& victim, const std::vector<Process*>& group);
  bool notices(const Process& victim);
  void require_caught_up(const Process& victim, const std::vector<Process*>& group);
  void isolate(const Process& process, const std::vector<Process*>& group);
  void pass(Duration time) { world_.run_until(world_.now() + time); }
  void tell(const std::string& what) const;

  World& world_;
  Network& network_;
  const Processes& processes_;
  const bool trace_;
};

}  // namespace sim
