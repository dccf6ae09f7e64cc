#include "replica/snapshot_sender.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "codec/crc.hpp"
#include "replica/sealed.hpp"

namespace ddb::replica {

Replica* SnapshotSender::leader() const {
  Replica* replica = host_.find(transfer_->range);
  const bool leads = replica != nullptr && replica->raft().role() == raft::Role::leader;
  return leads && replica->term() == transfer_->term ? replica : nullptr;
}

void SnapshotSender::want(Replica& replica, ReplicaId to, Instant now) {
  // S4: a follower that has nothing is about to be born by the same split; it would refuse, or soon not need it.
  const bool newborn = replica.begun() && now - *replica.begun() < birth_patience;
  const auto rest = rests_.find({replica.range(), to});
  const bool rests = rest != rests_.end() && now < rest->second.until;
  if (transfer_ || rests || replica.installing() || newborn || !replica.flushed_as_member(to)) {
    const bool same = transfer_ && transfer_->range == replica.range() && transfer_->to == to && transfer_->term == replica.term();
    if (!same) replica.raft().snapshot_failed(to);
    return;
  }
  transfer_ = Transfer{.id = random_.next(), .range = replica.range(), .to = to, .term = replica.term(), .span = replica.descriptor().span, .head = {}, .progress = now, .resend = now};
  transfer_->is_large = replica.size().bytes >= large_bytes;
  transfer_->head.base.index = replica.flushed_applied();
  files_.make(transfer_->id, record_key(replica.range()), replica.spans());
}

void SnapshotSender::made(uint64_t id, Result<env::SnapshotMade> made, Instant now) {
  if (!transfer_ || transfer_->id != id) return files_.drop(id);
  Replica* replica = leader();
  if (replica != nullptr && !made && made.error().code == Code::bad_data) host_.copy_failed(*replica, transfer_->to, made.error());
  const auto record = made ? open_record<ReplicaRecord>(record_key(transfer_->range), made->record) : std::unexpected(made.error());
  // The flush may be of before the log's base only if the log was cut above it: then it is of no use.
  if (replica == nullptr || !record || record->applied.index < replica->raft().base().index) return end(false);
  // The rows are those of the span as it was when they were asked for (F4): a flush before a split, or after, has others. Nor has
  // it all rows while it says that they were still being put in place (I3).
  if ((record->descriptor.span != transfer_->span && DDB_KEEPS("F4")) || record->install) return end(false);
  auto& head = transfer_->head;
  head.snapshot = id;
  head.size = made->size;
  head.descriptor = record->descriptor;
  head.base = record->applied;
  head.config = replica->raft().config_at(record->applied.index);
  transfer_->sending = true;
  transfer_->progress = now;
  transfer_->resend = now + resend_after;
  send_more(*replica);
}

void SnapshotSender::send_more(const Replica& replica) {
  while (transfer_->sent < transfer_->head.size && transfer_->sent - transfer_->acked < window_bytes) {
    if (!files_.is_cached(transfer_->id, transfer_->sent)) return;
    auto data = files_.read(transfer_->id, transfer_->sent, chunk_bytes);
    if (!data || data->empty()) return end(false);
    proto::SnapshotChunk chunk = transfer_->head;
    chunk.offset = transfer_->sent;
    chunk.crc = codec::crc32c(*data);
    chunk.data = std::move(*data);
    transfer_->sent += chunk.data.size();
    host_.send(replica, transfer_->to, std::move(chunk));
  }
}

void SnapshotSender::acknowledged(const Replica& replica, ReplicaId from, const proto::SnapshotAck& ack, Instant now) {
  if (!transfer_ || !transfer_->sending || transfer_->id != ack.snapshot) return;
  if (transfer_->range != replica.range() || transfer_->to != from || ack.offset > transfer_->sent) return;
  if (ack.no_room) let_rest(now);
  if (ack.refused) return end(false);
  if (ack.offset > transfer_->acked) {
    transfer_->acked = ack.offset;
    transfer_->progress = now;
    transfer_->resend = now + resend_after;
  }
  send_more(replica);
}

void SnapshotSender::tick(Instant now) {
  if (!transfer_) return;
  const Replica* replica = leader();
  const bool complete = transfer_->sending && transfer_->acked == transfer_->head.size;
  if (replica == nullptr || now - transfer_->progress > patience()) return end(false);
  if (!transfer_->sending) return;
  if (complete && arrived(*replica)) return end(true);
  if (now < transfer_->resend) return send_more(*replica);  // what was not cached
  transfer_->resend = now + resend_after;
  transfer_->sent = transfer_->acked;  // a message was lost: again from what the receiver holds
  send_more(*replica);
}

/// How long the transfer may go without progress.
Duration SnapshotSender::patience() const {
  if (!transfer_->sending) return transfer_->is_large ? large_making_patience : give_up_after;
  return transfer_->acked == transfer_->head.size && !transfer_->is_large ? arrival_patience : give_up_after;
}

/// The two Rafts have agreed on it: an append was accepted.
bool SnapshotSender::arrived(const Replica& replica) const {
  for (const auto& peer : replica.raft().progress()) {
    if (peer.id == transfer_->to) return !peer.snapshot;
  }
  return true;
}

void SnapshotSender::let_rest(Instant now) {
  std::erase_if(rests_, [&](const auto& entry) { return now - entry.second.until > rest_max; });
  Rest& rest = rests_[{transfer_->range, transfer_->to}];
  rest.length = std::clamp(2 * rest.length, rest_min, rest_max);
  rest.until = now + rest.length;
}

void SnapshotSender::end(bool delivered) {
  if (Replica* replica = leader(); replica != nullptr && !delivered) replica->raft().snapshot_failed(transfer_->to);
  files_.drop(transfer_->id);
  transfer_.reset();
}

std::optional<LogIndex> SnapshotSender::pinned(RangeId range) const {
  if (!transfer_ || (!transfer_->sending && !transfer_->is_large) || transfer_->range != range) return std::nullopt;
  return transfer_->head.base.index;
}

}  // namespace ddb::replica
