#include "observer.hpp"

#include "codec/archive.hpp"
#include "codec/crc.hpp"

namespace sim {

namespace {

std::string in_words(const std::vector<ddb::proto::ReplicaStatus>& replicas) {
  std::string out;
  for (const auto& one : replicas) {
    const auto& range = one.descriptor;
    out += " range " + std::to_string(range.id.value) + " [" + range.span.start + ".." + range.span.end + ") of split " +
           std::to_string(range.epoch.split) + (one.installing ? ", installing;" : ";");
  }
  return out;
}

}  // namespace

void Observer::look(ddb::StoreId store, const ddb::replica::Store& core) {
  const auto status = core.status();
  for (const auto& replica : status.replicas) {
    const auto* live = core.replica(replica.descriptor.id);
    if (live == nullptr) continue;  // uninitialised, or not born yet: it has applied nothing
    // Disks of the simulator lose rows by nobody's fault but ours.
    require(replica.health.damaged.empty() && !replica.health.stopped, name_ + ": replicas of range " + std::to_string(replica.descriptor.id.value) + " differ in what they hold (H1)");
    look_at(store, status.incarnation, *live);
    if (live->awaits_rows()) continue;  // it has lost some, and says and does nothing by what is left
    if (live->is_being_installed()) continue;  // it has the snapshot's index, and the old hash until the last row is in
    // H1: equal at equal applied index.
    const auto [known, fresh] = hashes_.emplace(Place{replica.descriptor.id, replica.applied}, replica.hash);
    require(fresh || known->second == replica.hash,
            name_ + ": states differ at applied index " + std::to_string(replica.applied.value));
  }
  check_spans(status.replicas);
}

void Observer::forget() {
  leaders_.clear();
  entries_.clear();
  hashes_.clear();
  descriptors_.clear();
  seen_.clear();
}

void Observer::check_spans(const std::vector<ddb::proto::ReplicaStatus>& replicas) {
  std::map<ddb::BytesView, ddb::BytesView> ends;  // by starts
  for (const auto& replica : replicas) {
    if (!replica.descriptor.id) continue;
    const auto& span = replica.descriptor.span;
    require(ends.emplace(span.start, span.end).second, name_ + ": two replicas of a store start at the same key (C2)");
  }
  for (auto it = ends.begin(); it != ends.end(); ++it) {
    const bool ends_before_next = std::next(it) == ends.end() || (!it->second.empty() && it->second <= std::next(it)->first);
    if (!ends_before_next) require(false, name_ + ": replicas of a store overlap (C2):" + in_words(replicas));
  }
}

void Observer::look_at(ddb::StoreId store, ddb::Incarnation incarnation, const ddb::replica::Replica& replica) {
  check_leader(store, replica);
  if (replica.installing()) return;
  auto& seen = seen_[{store, replica.range()}];
  const ddb::LogIndex applied = replica.raft().applied_index();
  const bool same = seen.replica == replica.id() && seen.incarnation == incarnation;
  require(!same || applied >= seen.applied, name_ + ": applied index went back");
  if (!same) seen = {replica.id(), ddb::LogIndex{}, incarnation};
  if (const auto& range = replica.descriptor(); range.epoch != seen.epoch) {
    check_descriptor(range);
    seen.epoch = range.epoch;
  }
  const ddb::LogIndex from = std::max(seen.applied, replica.raft().base().index);
  for (auto i = from.next(); i <= applied; i = i.next()) check_entry(replica, i);
  if (applied != seen.applied) world_.note(applied.value ^ store.value);
  seen.applied = applied;
}

void Observer::check_leader(ddb::StoreId store, const ddb::replica::Replica& replica) {
  if (replica.raft().role() != ddb::raft::Role::leader) return;
  const auto [known, fresh] = leaders_.emplace(std::pair{replica.range(), replica.term()}, store);
  if (fresh) world_.note(replica.term().value);
  require(fresh || known->second == store, name_ + ": two leaders in term " + std::to_string(replica.term().value));
  const bool has_successor = std::next(known) != leaders_.end() && std::next(known)->first.first == replica.range();
  if (has_successor && replica.lease_valid())
    require(false, name_ + ": a deposed leader of range " + std::to_string(replica.range().value) + " has a lease (L1, L5)");
}

void Observer::check_descriptor(const ddb::proto::RangeDescriptor& range) {
  const auto [known, fresh] = descriptors_.emplace(std::tuple{range.id, range.epoch.conf, range.epoch.split}, ddb::codec::encode(range));
  require(fresh || known->second == ddb::codec::encode(range),
          name_ + ": range " + std::to_string(range.id.value) + " has been made, or changed, twice: at " + std::to_string(range.epoch.conf) + "." +
              std::to_string(range.epoch.split));
}

void Observer::check_entry(const ddb::replica::Replica& replica, ddb::LogIndex index) {
  const auto& entry = replica.raft().entry(index);
  const std::pair fact{entry.term, ddb::codec::crc32c(ddb::codec::encode(entry))};
  const auto [known, fresh] = entries_.emplace(Place{replica.range(), index}, fact);
  require(fresh || known->second == fact, name_ + ": replicas applied different entries at index " + std::to_string(index.value));
}

}  // namespace sim
