#include "replica/snapshot_sender.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "codec/crc.hpp"
#include "replica/sealed.hpp"

namespace ddb::replica {

namespace {

// I2: a small transfer mostly waits for the receiver's flush, which several can share.
constexpr size_t small_transfers_max = 16;
constexpr uint64_t small_transfers_bytes = 4 << 20;  // together

}  // namespace

bool SnapshotSender::has_room(const Replica& replica) const {
  if (transfers_.contains(replica.range())) return false;
  uint64_t bytes = 0;  // without its own, or small ones would overtake a large one for ever
  for (const auto& [range, transfer] : transfers_) bytes += transfer.bytes;
  return transfers_.empty() || (std::max(transfers_.size(), making_.size()) < small_transfers_max && bytes <= small_transfers_bytes);
}

Replica* SnapshotSender::leader(const Transfer& transfer) const {
  Replica* replica = host_.find(transfer.range);
  const bool leads = replica != nullptr && replica->raft().role() == raft::Role::leader;
  return leads && replica->term() == transfer.term ? replica : nullptr;
}

void SnapshotSender::want(Replica& replica, ReplicaId to, Instant now) {
  // S4: a follower that has nothing is about to be born by the same split; it would refuse, or soon not need it.
  const bool newborn = replica.begun() && now - *replica.begun() < birth_patience;
  const auto rest = rests_.find({replica.range(), to});
  const bool rests = rest != rests_.end() && now < rest->second.until;
  const auto own = transfers_.find(replica.range());
  if (!has_room(replica) || rests || replica.installing() || newborn || !replica.flushed_as_member(to)) {
    const bool same = own != transfers_.end() && own->second.to == to && own->second.term == replica.term();
    if (!same) replica.raft().snapshot_failed(to);
    return;
  }
  Transfer& transfer = transfers_[replica.range()];
  transfer = {.id = random_.next(), .range = replica.range(), .to = to, .term = replica.term(), .span = replica.descriptor().span, .head = {}, .progress = now, .resend = now};
  transfer.bytes = replica.size().bytes;
  transfer.is_large = transfer.bytes >= large_bytes;
  transfer.head.base.index = replica.flushed_applied();
  making_.insert(transfer.id);
  files_.make(transfer.id, record_key(replica.range()), replica.spans());
}

void SnapshotSender::made(uint64_t id, Result<env::SnapshotMade> made, Instant now) {
  making_.erase(id);
  const auto found = std::ranges::find(transfers_, id, [](const auto& entry) { return entry.second.id; });
  if (found == transfers_.end()) return files_.drop(id);
  Transfer& transfer = found->second;
  Replica* replica = leader(transfer);
  if (replica != nullptr && !made && made.error().code == Code::bad_data) host_.copy_failed(*replica, transfer.to, made.error());
  const auto record = made ? open_record<ReplicaRecord>(record_key(transfer.range), made->record) : std::unexpected(made.error());
  // The flush may be of before the log's base only if the log was cut above it: then it is of no use.
  if (replica == nullptr || !record || record->applied.index < replica->raft().base().index) return end(transfer, false);
  // The rows are those of the span as it was when they were asked for (F4): a flush before a split, or after, has others. Nor has
  // it all rows while it says that they were still being put in place (I3).
  if ((record->descriptor.span != transfer.span && DDB_KEEPS("F4")) || record->install) return end(transfer, false);
  auto& head = transfer.head;
  head.snapshot = id;
  head.size = transfer.bytes = made->size;
  head.descriptor = record->descriptor;
  head.base = record->applied;
  head.config = replica->raft().config_at(record->applied.index);
  transfer.sending = true;
  transfer.progress = now;
  transfer.resend = now + resend_after;
  send_more(transfer, *replica);
}

void SnapshotSender::send_more(Transfer& transfer, const Replica& replica) {
  while (transfer.sent < transfer.head.size && transfer.sent - transfer.acked < window_bytes) {
    if (!files_.is_cached(transfer.id, transfer.sent)) return;
    auto data = files_.read(transfer.id, transfer.sent, chunk_bytes);
    if (!data || data->empty()) return end(transfer, false);
    proto::SnapshotChunk chunk = transfer.head;
    chunk.offset = transfer.sent;
    chunk.crc = codec::crc32c(*data);
    chunk.data = std::move(*data);
    transfer.sent += chunk.data.size();
    host_.send(replica, transfer.to, std::move(chunk));
  }
}

void SnapshotSender::acknowledged(const Replica& replica, ReplicaId from, const proto::SnapshotAck& ack, Instant now) {
  const auto found = transfers_.find(replica.range());
  if (found == transfers_.end()) return;
  Transfer& transfer = found->second;
  if (!transfer.sending || transfer.id != ack.snapshot || transfer.to != from || ack.offset > transfer.sent) return;
  if (ack.no_room) let_rest(transfer, now);
  if (ack.refused) return end(transfer, false);
  if (ack.offset > transfer.acked) {
    transfer.acked = ack.offset;
    transfer.progress = now;
    transfer.resend = now + resend_after;
  }
  send_more(transfer, replica);
}

void SnapshotSender::tick(Instant now) {
  for (auto at = transfers_.begin(); at != transfers_.end();) tick((at++)->second, now);
}

void SnapshotSender::tick(Transfer& transfer, Instant now) {
  const Replica* replica = leader(transfer);
  const bool complete = transfer.sending && transfer.acked == transfer.head.size;
  if (replica == nullptr || now - transfer.progress > patience(transfer)) return end(transfer, false);
  if (!transfer.sending) return;
  if (complete && arrived(transfer, *replica)) return end(transfer, true);
  if (now < transfer.resend) return send_more(transfer, *replica);  // what was not cached
  transfer.resend = now + resend_after;
  transfer.sent = transfer.acked;  // a message was lost: again from what the receiver holds
  send_more(transfer, *replica);
}

/// How long the transfer may go without progress.
Duration SnapshotSender::patience(const Transfer& transfer) {
  if (!transfer.sending) return transfer.is_large ? large_making_patience : give_up_after;
  return transfer.acked == transfer.head.size && !transfer.is_large ? arrival_patience : give_up_after;
}

/// The two Rafts have agreed on it: an append was accepted.
bool SnapshotSender::arrived(const Transfer& transfer, const Replica& replica) {
  for (const auto& peer : replica.raft().progress()) {
    if (peer.id == transfer.to) return !peer.snapshot;
  }
  return true;
}

void SnapshotSender::let_rest(const Transfer& transfer, Instant now) {
  std::erase_if(rests_, [&](const auto& entry) { return now - entry.second.until > rest_max; });
  Rest& rest = rests_[{transfer.range, transfer.to}];
  rest.length = std::clamp(2 * rest.length, rest_min, rest_max);
  rest.until = now + rest.length;
}

void SnapshotSender::end(const Transfer& transfer, bool delivered) {
  if (Replica* replica = leader(transfer); replica != nullptr && !delivered) replica->raft().snapshot_failed(transfer.to);
  files_.drop(transfer.id);
  transfers_.erase(RangeId{transfer.range});
}

std::optional<LogIndex> SnapshotSender::pinned(RangeId range) const {
  const auto found = transfers_.find(range);
  if (found == transfers_.end() || (!found->second.sending && !found->second.is_large)) return std::nullopt;
  return found->second.head.base.index;
}

}  // namespace ddb::replica
