#include "replica/outbox.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/rule.hpp"
#include "replica/replica.hpp"

namespace ddb::replica {

namespace {

/// SK12: of those that wait for one batch. Raft repeats what is dropped.
constexpr size_t synced_messages_max = 32'768;

proto::PeerBatch& batch_for(std::vector<proto::PeerBatch>& out, const StoreIdentity& self, StoreId to) {
  const auto found = std::ranges::find(out, to, &proto::PeerBatch::to);
  if (found != out.end()) return *found;
  auto& batch = out.emplace_back(proto::PeerBatch{self.cluster, self.store, to, self.incarnation, {}});
  batch.level = self.knows;
  return batch;
}

/// Takes in a later record of the same replica, of the same batch.
void merge(proto::LogRecord& record, proto::LogRecord later) {
  if (later.begin) {
    record.begin = later.begin;
    record.entries.clear();
  }
  if (!later.entries.empty()) {
    const LogIndex first = later.entries.front().index;
    std::erase_if(record.entries, [&](const proto::Entry& entry) { return entry.index >= first; });  // W5
    std::move(later.entries.begin(), later.entries.end(), std::back_inserter(record.entries));
  }
  if (later.hard_state) record.hard_state = later.hard_state;
}

}  // namespace

void Outbox::send(StoreId to, proto::PeerMessage message) {
  batch_for(messages_, self_, to).messages.push_back(std::move(message));
}

void Outbox::send(const Replica& from, ReplicaId to, proto::PeerBody body) {
  if (const StoreId store = from.store_of(to))
    send(store, {from.range(), from.id(), to, from.descriptor().epoch, std::move(body)});
}

void Outbox::send(const Replica& from, std::vector<proto::RaftMessage> messages) { add(messages_, from, std::move(messages)); }

void Outbox::send_synced(const Replica& from, std::vector<proto::RaftMessage> messages) {
  if (messages.empty()) return;
  auto& batches = bound_[gathering_];
  size_t waiting = 0;
  for (const auto& batch : batches) waiting += batch.messages.size();
  if (waiting < synced_messages_max || !DDB_KEEPS("SK12.messages")) add(batches, from, std::move(messages));
}

void Outbox::hold(const Replica& from, proto::RaftMessage message) {
  const StoreId to = from.store_of(message.to);
  if (!to) return;
  const bool is_sent_anyway = std::ranges::find(messages_, to, &proto::PeerBatch::to) != messages_.end();
  batch_for(is_sent_anyway ? messages_ : held_, self_, to)
      .messages.push_back({from.range(), message.from, message.to, from.descriptor().epoch, std::move(message)});
}

void Outbox::send_held() {
  for (const auto& batch : held_) send_heartbeat(batch.to);
}

void Outbox::send_heartbeat(StoreId to) { batch_for(messages_, self_, to); }

proto::RestRound& Outbox::rest_round(StoreId to) {
  auto& round = batch_for(messages_, self_, to).rest;
  return round ? *round : round.emplace();
}

void Outbox::add(std::vector<proto::PeerBatch>& out, const Replica& from, std::vector<proto::RaftMessage> messages) const {
  for (auto& message : messages) {
    const StoreId to = from.store_of(message.to);
    if (!to) continue;
    batch_for(out, self_, to)
        .messages.push_back({from.range(), message.from, message.to, from.descriptor().epoch, std::move(message)});
  }
}

std::vector<proto::PeerBatch> Outbox::take_messages() {
  for (auto& batch : messages_) {
    const auto held = std::ranges::find(held_, batch.to, &proto::PeerBatch::to);
    if (held == held_.end()) continue;
    std::ranges::move(batch.messages, std::back_inserter(held->messages));
    batch.messages = std::move(held->messages);
    held_.erase(held);
  }
  return std::exchange(messages_, {});
}

void Outbox::write(proto::LogRecord record) {
  const RangeId range = record.key.range;
  const auto found = records_.find(range);
  if (found != records_.end()) return merge(found->second, std::move(record));
  records_.emplace(range, std::move(record));
}

std::optional<proto::LogBatch> Outbox::next_batch() {
  if (records_.empty()) return std::nullopt;
  proto::LogBatch batch{gathering_, {}};
  for (auto& [range, record] : records_) batch.records.push_back(std::move(record));
  records_.clear();
  gathering_ = gathering_.next();
  return batch;
}

proto::LogBatch Outbox::cover_batch() {
  DDB_ASSERT(records_.empty());
  return {std::exchange(gathering_, gathering_.next()), {}};
}

void Outbox::synced(BatchNumber batch) {
  synced_ = batch;
  release();
}

void Outbox::release() {
  // What is bound to a batch without records waits for the one before it alone: no sync for nothing.
  const BatchNumber upto = records_.empty() && synced_.next() == gathering_ ? gathering_ : synced_;
  while (!bound_.empty() && bound_.begin()->first <= upto) {
    for (auto& batch : bound_.begin()->second) {
      auto& target = batch_for(messages_, self_, batch.to).messages;
      std::move(batch.messages.begin(), batch.messages.end(), std::back_inserter(target));
    }
    bound_.erase(bound_.begin());
  }
}

}  // namespace ddb::replica
