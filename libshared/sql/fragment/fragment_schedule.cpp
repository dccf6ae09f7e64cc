#include "sql/fragment/fragment_schedule.hpp"

#include <algorithm>
#include <utility>

namespace ddb::sql {

FragmentSchedule::FragmentSchedule(std::vector<Worker> workers, std::vector<env::RangePlace> places)
    : workers_{std::move(workers)}, states_(workers_.size(), State::connecting), places_{std::move(places)} {
  for (size_t i = 0; i < places_.size(); ++i) waiting_.insert(i);
}

void FragmentSchedule::connected(size_t worker) {
  if (states_[worker] == State::connecting) states_[worker] = State::idle;
}

bool FragmentSchedule::awaits_connections() const { return std::ranges::count(states_, State::connecting) > 0; }

FragmentSchedule::Nearness FragmentSchedule::nearness(size_t worker, size_t fragment) const {
  const auto host = [](std::string_view address) { return address.substr(0, address.rfind(':')); };
  const auto is_beside = [&](std::string_view node) { return host(node) == host(workers_[worker].address); };
  if (is_beside(places_[fragment].address)) return Nearness::leader;
  if (std::ranges::any_of(places_[fragment].followers, is_beside)) return Nearness::follower;
  return workers_[worker].is_far ? Nearness::far : Nearness::region;
}

std::optional<FragmentSchedule::Assignment> FragmentSchedule::next() {
  for (const Nearness wanted : {Nearness::leader, Nearness::follower, Nearness::region}) {
    for (size_t worker = 0; worker < workers_.size(); ++worker) {
      if (states_[worker] != State::idle) continue;
      const auto found = std::ranges::find(waiting_, wanted, [&](size_t fragment) { return nearness(worker, fragment); });
      if (found == waiting_.end()) continue;
      states_[worker] = State::busy;
      ++running_;
      return Assignment{worker, waiting_.extract(found).value(), wanted != Nearness::region};
    }
  }
  return std::nullopt;
}

void FragmentSchedule::finished(const Assignment& done) {
  states_[done.worker] = State::idle;
  --running_;
}

void FragmentSchedule::failed(const Assignment& lost) {
  states_[lost.worker] = State::failed;
  waiting_.insert(lost.fragment);
  --running_;
}

}  // namespace ddb::sql
