// Runs changes of ranges side by side, the most urgent first, within limits for each node (U22, U23).
//
// For example, with a rate of 100 MB/s, node 1 is to send ranges of 200 MB to nodes 2 and 3, and node 4 one to node 5. The first and
// the third begin at once. The second begins two seconds later, and until then no less urgent copy may use node 1 or 3.
#pragma once

#include <functional>
#include <list>
#include <map>

#include "env/byte_pace.hpp"
#include "keeper/cluster.hpp"
#include "policy/copies.hpp"

namespace ddb::keeper {

/// It must outlive the fibers that it spawns.
class ActionQueue {
 public:
  using Task = std::function<void()>;
  struct Action {
    policy::Copy copy;
    Task run;      // in a fiber of its own
    Task taken{};  // called as it leaves the queue, and must not wait; may be null
  };
  /// The limit for a queue of copies. Small ones mostly wait for syncs, which they share.
  static constexpr size_t copies_max = 128;

  ActionQueue(Cluster& cluster, std::function<void(Task)> spawn, size_t running_max)
      : cluster_{cluster}, spawn_{std::move(spawn)}, running_max_{running_max} {}

  /// Replaces the actions that have not begun. `rate`: bytes a second that each node may send and receive, above zero.
  void replace(std::list<Action> actions, uint64_t rate);
  /// Drops the actions that have not begun.
  void clear() { waiting_.clear(); }
  /// Whether nothing runs or waits.
  bool idle() const { return running_ == 0 && waiting_.empty(); }

 private:
  struct Traffic {
    size_t copies = 0;
    uint64_t bytes = 0;
  };

  void advance();
  void advance_later();
  bool has_room(const policy::Copy& copy);
  env::BytePace& pace_of(NodeId node) { return paces_.try_emplace(node, rate_).first->second; }
  void begin(const Action& action, Instant now);
  void end(const policy::Copy& copy);

  Cluster& cluster_;
  const std::function<void(Task)> spawn_;
  const size_t running_max_;
  uint64_t rate_ = 0;
  std::list<Action> waiting_;  // by rank
  size_t running_ = 0;
  std::map<NodeId, Traffic> traffic_;  // of the running actions
  std::map<NodeId, env::BytePace> paces_;
  bool has_timer_ = false;
};

}  // namespace ddb::keeper
