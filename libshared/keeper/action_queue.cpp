#include "keeper/action_queue.hpp"

#include <algorithm>
#include <utility>

#include "base/rule.hpp"

namespace ddb::keeper {

namespace {

// At a time, for one node.
constexpr size_t small_copies_max = 48;
constexpr uint64_t small_copies_bytes = 16 << 20;  // together
constexpr size_t passed_over_max = 1024;           // actions that must wait, in one search for one that need not
constexpr Duration pace_interval = std::chrono::milliseconds{50};

}  // namespace

void ActionQueue::replace(std::list<Action> actions, uint64_t rate) {
  if (std::exchange(rate_, rate) != rate) paces_.clear();  // a higher rate must end the pauses of a lower one
  waiting_ = std::move(actions);
  if (DDB_KEEPS("U22")) waiting_.sort([](const Action& a, const Action& b) { return a.copy.rank < b.copy.rank; });
  advance();
}

void ActionQueue::advance() {
  if (cluster_.ending()) return clear();
  const Instant now = cluster_.now();
  std::map<NodeId, uint64_t> reserved;  // the rank of the first action that waits for each node
  std::list<Action> begun;
  bool is_paced = false;
  size_t passed_over = 0;
  for (auto at = waiting_.begin(); at != waiting_.end() && running_ < running_max_ && passed_over < passed_over_max;) {
    const policy::Copy& copy = at->copy;
    const bool overtakes = std::ranges::any_of(copy.nodes, [&](NodeId node) {
      const auto first = reserved.find(node);
      return first != reserved.end() && first->second < copy.rank && DDB_KEEPS("U22.reserve");
    });
    const bool fits = !overtakes && has_room(copy);
    if (fits && std::ranges::all_of(copy.nodes, [&](NodeId node) { return pace_of(node).admits(now); })) {
      begin(*at, now);
      begun.splice(begun.end(), waiting_, at++);
      continue;
    }
    is_paced = is_paced || fits;
    for (const NodeId node : copy.nodes) reserved.try_emplace(node, copy.rank);
    ++passed_over;
    ++at;
  }
  // Only now: a fiber may run at once, and change the queue.
  for (Action& action : begun) {
    spawn_([this, own = std::move(action)] {
      own.run();
      end(own.copy);
    });
  }
  if (is_paced) advance_later();
}

void ActionQueue::advance_later() {
  if (std::exchange(has_timer_, true)) return;
  spawn_([this] {
    if (!cluster_.pause(pace_interval)) clear();
    has_timer_ = false;
    advance();
  });
}

bool ActionQueue::has_room(const policy::Copy& copy) {
  return std::ranges::all_of(copy.nodes, [&](NodeId node) {
    const auto& [copies, bytes] = traffic_[node];
    return copies < policy::large_copies_max || (copies < small_copies_max && bytes + copy.bytes <= small_copies_bytes);
  });
}

void ActionQueue::begin(const Action& action, Instant now) {
  ++running_;
  for (const NodeId node : action.copy.nodes) {
    ++traffic_[node].copies;
    traffic_[node].bytes += action.copy.bytes;
    if (DDB_KEEPS("U23")) pace_of(node).charge(action.copy.bytes, now);
  }
  if (action.taken) action.taken();
}

void ActionQueue::end(const policy::Copy& copy) {
  --running_;
  for (const NodeId node : copy.nodes) {
    --traffic_[node].copies;
    traffic_[node].bytes -= copy.bytes;
  }
  advance();
}

}  // namespace ddb::keeper
