#include "range/read_leases.hpp"

#include <algorithm>

#include "base/rule.hpp"

namespace ddb::range {

// A replica.

void HeldReadLease::hear(const proto::Ahead& promise, Incarnation self, LogIndex applied) {
  if (promise.to != self && DDB_KEEPS("E2.incarnation")) return;
  if (promise.number <= taken_back_ && DDB_KEEPS("E2.late")) return;
  promised_.hear({promise.ts, promise.at}, applied);
}

proto::TakenBack HeldReadLease::take_back(const proto::TakeBack& asked, Incarnation self) {
  if (asked.number > taken_back_) {
    taken_back_ = asked.number;
    promised_ = {};
  }
  return {asked.number, self, read_at_};
}

void HeldReadLease::read(Timestamp ts) { read_at_ = std::max(read_at_, ts); }

// The leader.

void GrantedReadLeases::begin(Timestamp until) { by_clock_ = std::max(by_clock_, until); }

std::optional<proto::Ahead> GrantedReadLeases::promise(const Member& to, Term term, Timestamp until, LogIndex at) {
  Holder& holder = holders_[to.id];
  if (holder.silent && DDB_KEEPS("E2.silent")) return std::nullopt;
  // A restarted holder has forgotten its read timestamps, so its old lease must expire.
  if (holder.to != to.incarnation && DDB_KEEPS("E2.restart")) by_clock_ = std::max(by_clock_, holder.until);
  taking_back_ = false;
  holder = {to.incarnation, {term, ++count_}, until, false};
  return proto::Ahead{holder.last, to.incarnation, until, at};
}

std::vector<std::pair<ReplicaId, proto::TakeBack>> GrantedReadLeases::take_back(Term term) {
  taking_back_ = true;
  std::vector<std::pair<ReplicaId, proto::TakeBack>> asked;
  for (const auto& [id, holder] : holders_) {
    if (holder.until || holder.silent) asked.emplace_back(id, proto::TakeBack{{term, count_}});
  }
  return asked;
}

void GrantedReadLeases::answered(ReplicaId by, const proto::TakenBack& answer) {
  const auto found = holders_.find(by);
  if (found == holders_.end() || answer.number < found->second.last) return;
  Holder& holder = found->second;
  holder.silent = false;
  floor_ = std::max(floor_, answer.read_at);
  if (answer.by != holder.to && DDB_KEEPS("E2.restart")) by_clock_ = std::max(by_clock_, holder.until);
  holder.until = {};
}

void GrantedReadLeases::pass(Timestamp now) {
  const auto is_over = [&](Timestamp until) { return until && now > until; };
  if (is_over(by_clock_)) floor_ = std::max(floor_, std::exchange(by_clock_, {}));
  for (auto& [id, holder] : holders_) {
    if (!is_over(holder.until)) continue;
    floor_ = std::max(floor_, std::exchange(holder.until, {}));
    holder.silent = taking_back_;
  }
}

bool GrantedReadLeases::out() const {
  return by_clock_ || std::ranges::any_of(holders_, [](const auto& one) { return static_cast<bool>(one.second.until); });
}

bool GrantedReadLeases::any_silent() const {
  return std::ranges::any_of(holders_, [](const auto& one) { return one.second.silent; });
}

void GrantedReadLeases::forget() {
  holders_.clear();
  by_clock_ = floor_ = {};
  taking_back_ = false;
}

}  // namespace ddb::range
