#include "replica/loss_recovery.hpp"

#include <algorithm>

#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "replica/held_ids.hpp"

namespace ddb::replica {

LossRecovery::LossRecovery(StoreTurn& turn, Replicas& replicas, Lifecycle& lifecycle, Merges& merges, env::State& state,
                           OracleCalls& calls, const StoreIdentity& self, std::function<void()> settle)
    : turn_{turn},
      replicas_{replicas},
      lifecycle_{lifecycle},
      merges_{merges},
      state_{state},
      calls_{calls},
      self_{self},
      settle_{std::move(settle)},
      written_off_{read_written_off(state)} {}

void LossRecovery::apply_orders(const env::MetaRange& orders) {
  hear_written_off(orders);
  for (const auto& entry : orders.entries) {
    if (entry.key == proto::awaited_key) tell_held();
    if (!entry.key.starts_with(proto::go_alone_prefix)) continue;
    if (const auto order = codec::decode<proto::GoAlone>(entry.value)) go_alone(*order);
  }
}

/// N6: durable with whatever follows from it, at the latest.
void LossRecovery::hear_written_off(const env::MetaRange& orders) {
  const size_t known = written_off_.size();
  for (const auto& entry : orders.entries) {
    if (!entry.key.starts_with(proto::written_off_prefix)) continue;
    if (const auto info = codec::decode<proto::NodeInfo>(entry.value)) written_off_.insert(info->store);
  }
  if (written_off_.size() == known) return;
  state_.apply(note_written_off(written_off_));
  turn_.wants_flush = true;
}

/// What cannot be told yet is asked for again, with the next lease.
void LossRecovery::tell_held() {
  auto held = held_ids(replicas_, state_, self_.store);
  if (!held) return;
  held->written_off.assign(written_off_.begin(), written_off_.end());
  calls_.call(proto::MetaTxnRequest{{}, {{proto::told_key(self_.store), codec::encode(*held), {}, {}}}, 0}, [](const Result<proto::OracleReply>&) {});
}

/// All that its log holds becomes the range's, and is applied before anything else changes: there may be a split in it. (Of a
/// merge that was undone without it, the COMMIT is void, and so is what follows.) Then the replica is no more, and another one has
/// its rows, without peers: one flush has both.
void LossRecovery::go_alone(const proto::GoAlone& order) {
  Replica* replica = replicas_.find(order.range);
  const bool named = replica != nullptr && replica->id() == order.was && order.store == self_.store;
  if (!named || !replica->initialised() || replica->installing()) return;
  replica->raft().presume_committed();
  replicas_.touch(order.range);
  merges_.set_survivor(order.range);
  settle_();
  merges_.set_survivor({});
  replica = replicas_.find(order.range);  // its left neighbour may have taken it in
  const raft::Raft* raft = replica == nullptr ? nullptr : &replica->raft();
  if (raft == nullptr) return;
  const auto& awaited = replica->awaited();
  const bool is_void = awaited && !merges_.is_coming(awaited->right);
  if (raft->applied_index() < raft->last().index && !is_void) return;  // A1
  if (replica->descriptor().epoch.split != order.seen) return;

  ReplicaRecord record = replica->record();
  record.descriptor.replicas = {{order.as, self_.store, self_.node, proto::ReplicaRole::voter}};
  record.descriptor.next_replica = order.as.next();
  record.descriptor.epoch = {std::max(order.conf, record.descriptor.epoch.conf + 1), std::max(order.split, order.seen + 1)};
  if (!order.end.empty() && codec::contains(record.descriptor.span, order.end)) record.descriptor.span.end = order.end;
  record.replica = order.as;
  record.tombstone = order.as.prev();
  record.hard = {raft->term(), {}, record.applied.index};
  record.base = record.applied;
  record.base_config = config_of(record.descriptor);
  lifecycle_.replace(*replica, std::move(record));
}

}  // namespace ddb::replica
