#include "oracle_loss.hpp"

#include <algorithm>
#include <cstdio>

#include "codec/archive.hpp"
#include "oracle/record.hpp"
#include "proto/held_ids.hpp"

namespace sim {

namespace {

/// What clocks may have been ahead by, as whoever runs it knows (ddb-oracle(1)): see Misfortune::jump().
constexpr uint64_t clocks_off_ms = 2 * 3'600'000;

}  // namespace

void OracleLoss::begin() {
  world_.after(world_.between(2s, 9s), [this] {
    if (ended_) return;
    if (survivor_ == nullptr) strike();
    begin();
  });
}

/// It has to know itself for a member.
Process* OracleLoss::choose() {
  std::vector<Process*> members;
  for (const auto& process : processes_)
    if (process->is_oracle() && process->may_go_alone()) members.push_back(process.get());
  return members.size() < 2 ? nullptr : members[world_.random().below(members.size())];
}

void OracleLoss::strike() {
  survivor_ = choose();
  if (survivor_ == nullptr) return;
  tell(survivor_->name() + " is cut off from the other oracles");
  for (const auto& other : processes_) {
    if (!other->is_oracle()) continue;
    network_.cut(survivor_->endpoint(), other->endpoint());
    network_.cut(other->endpoint(), survivor_->endpoint());
  }
  world_.after(world_.between(0s, 5s), [this] { lose_others(); });
}

void OracleLoss::lose_others() {
  // N5: the survivor assigns no id before a store of the old cluster has reported, so there must be one.
  const bool has_node =
      std::ranges::any_of(processes_, [](const auto& process) { return !process->is_oracle() && process->node(); });
  if (ended_ || !has_node || !survivor_->may_go_alone()) {
    survivor_ = nullptr;
    return;
  }
  ++count_;
  tell(survivor_->name() + " is the last member of the oracle, and goes on alone");
  for (const auto& other : processes_) {
    if (!other->is_oracle()) other->forget_old_copy();
    else if (other.get() != survivor_) renew(*other);
  }
  observer_.forget();
  survivor_->stand_alone(true);
  next_ = {world_.random().next() | 1, survivor_->wall_millis() + clocks_off_ms};
  go_on();
}

void OracleLoss::go_on() {
  survivor_->start();
  if (survivor_->go_alone(next_)) return start_again();
  world_.after(50ms, [this] { go_on(); });
}

/// As its man page has it: the oracle, then all nodes and gateways.
void OracleLoss::start_again() {
  survivor_->crash(false);
  observer_.forget();
  survivor_->stand_alone(false);
  survivor_->start();
  for (const auto& process : processes_) {
    if (process->is_lost() || process.get() == survivor_) continue;
    if (!process->is_oracle()) process->crash(false);
    start_later(*process, world_.chance(0.2) ? 12s : 3s);
  }
  survivor_ = nullptr;
  recovered_();
}

void OracleLoss::renew(Process& process) {
  directory_.stores.erase(process.store());
  process.lose_directory();
  directory_.stores[process.store()] = process.endpoint();
}

void OracleLoss::start_later(Process& process, Duration latest) {
  world_.after(world_.between(0s, latest), [&process] { process.start(); });
}

std::vector<ddb::StoreId> OracleLoss::gone(const ddb::env::MetaRange& awaited) const {
  std::vector<ddb::StoreId> out;
  if (awaited.entries.empty()) return out;
  const auto list = ddb::codec::decode<ddb::proto::AwaitedStores>(awaited.entries.front().value);
  require(list.has_value(), "what the oracle waits for cannot be read");
  for (const auto& store : list->stores)
    if (!directory_.stores.contains(store.store)) out.push_back(store.store);
  return out;
}

void OracleLoss::tell(const std::string& what) const {
  if (trace_) std::fprintf(stderr, "%8ld ms  %s\n", static_cast<long>(world_.now().time_since_epoch() / 1ms), what.c_str());
}

}  // namespace sim
