#include "images.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "proto/replicas.hpp"

namespace sim {

namespace {

constexpr Duration election_time = 4s;  // after which the others have a new leader, and have all that was committed

using CommitMarks = std::map<ddb::RangeId, ddb::LogIndex>;

/// Names a range in which the store is in doubt, or lacks what was committed when `marks` first saw its leader. Empty: there is none.
std::string range_behind(const Process& victim, const std::vector<Process*>& group, CommitMarks& marks) {
  if (!victim.serving()) return "any range";
  for (const auto& [range, replica] : victim.core()->replicas()) {
    if (replica->initialised() && replica->raft().is_in_doubt()) return fmt::format("range {}, which is in doubt", range.value);
  }
  for (const Process* other : group) {
    if (!other->serving()) continue;
    for (const auto& [range, leader] : other->core()->replicas()) {
      if (!leader->leads() || ddb::proto::find_replica(leader->descriptor(), victim.store()) == nullptr) continue;
      const ddb::LogIndex mark = marks.try_emplace(range, leader->raft().commit_index()).first->second;
      const ddb::replica::Replica* own = victim.core()->replica(range);
      if (own == nullptr || own->installing() || own->reached() < mark) return fmt::format("range {}", range.value);
    }
  }
  return {};
}

}  // namespace

uint64_t Images::run(Duration length) {
  network_.loss = world_.chance(0.3) ? 0.02 : 0;
  network_.duplication = 0.02;
  network_.slow = world_.chance(0.3) ? 0.1 : 0.01;
  pass(election_time);
  uint64_t returns = 0;
  for (const Instant end = world_.now() + length; world_.now() < end; ++returns) run_episode(draw_group());
  return returns;
}

/// The nodes or the members of the oracle, at least three, in random order.
std::vector<Process*> Images::draw_group() {
  const auto of_kind = [&](bool is_oracle) {
    std::vector<Process*> group;
    for (const auto& process : processes_) {
      if (process->is_oracle() != is_oracle || process->joins()) continue;
      group.push_back(process.get());
      std::swap(group.back(), group[world_.random().below(group.size())]);
    }
    return group;
  };
  const auto group = of_kind(world_.chance(0.25));
  return group.size() >= 3 ? group : of_kind(false);
}

/// While `laggard` is cut off, only `witness` has what the victim forgets. The victim's vote could then elect the laggard.
void Images::run_episode(const std::vector<Process*>& group) {
  Process &victim = *group[0], &laggard = *group[1], &witness = *group[2];
  take_image(victim, group);
  pass(world_.between(100ms, 5s));
  const bool has_laggard = world_.chance(0.5);
  if (has_laggard) {
    isolate(laggard, group);
    pass(election_time);
  }
  if (world_.chance(0.8)) {
    victim.hand_over();
    pass(1s);
  }
  // Nobody could tell that a leader has forgotten, if it came back in time to vote on its successor.
  const Duration down = victim.leads() ? election_time : world_.between(10ms, 300ms);
  victim.return_to_image();
  pass(down);
  tell(victim.name() + " returns from its image");
  victim.start();
  if (notices(victim) && has_laggard && world_.chance(0.7)) {
    tell("kill " + witness.name());
    witness.crash(false);
    network_.heal();
  }
  pass(election_time);
  network_.heal();
  witness.start();
  require_caught_up(victim, group);
}

/// The image of a leader that is cut off ends in entries that its successor replaces.
void Images::take_image(Process& victim, const std::vector<Process*>& group) {
  const bool is_cut_off = world_.chance(0.3);
  if (is_cut_off) isolate(victim, group);
  pass(world_.between(10ms, 500ms));
  tell("an image of " + victim.name());
  victim.take_image();
  if (!is_cut_off) return;
  pass(election_time);
  network_.heal();
  pass(election_time);
}

bool Images::notices(const Process& victim) {
  const auto has_noticed = [&] { return victim.serving() && victim.core()->is_from_old_image(); };
  for (const Instant end = world_.now() + 1s; world_.now() < end && !has_noticed();) pass(5ms);
  if (has_noticed()) tell(victim.name() + " has noticed");
  return has_noticed();
}

void Images::require_caught_up(const Process& victim, const std::vector<Process*>& group) {
  CommitMarks marks;
  std::string behind;
  const bool has_caught_up = world_.within(60s, [&] { return (behind = range_behind(victim, group, marks)).empty(); });
  require(has_caught_up, victim.name() + " has returned from an image, and does not catch up in " + behind + " (N8)");
  pass(election_time);  // for the laggard
}

void Images::isolate(const Process& process, const std::vector<Process*>& group) {
  tell(process.name() + " is cut off from its peers");
  for (const Process* other : group) {
    network_.cut(process.endpoint(), other->endpoint());
    network_.cut(other->endpoint(), process.endpoint());
  }
}

void Images::tell(const std::string& what) const {
  if (trace_) fmt::print(stderr, "{:8} ms  {}\n", world_.now().time_since_epoch() / 1ms, what);
}

}  // namespace sim
