// Collects a store's output: messages to other stores, and records for its log.
//
// The log is written a batch at a time. While one is being made durable the next one is gathered; what a replica promises, as a
// vote, leaves only once the batch that it stands in is durable (B1).
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "proto/log.hpp"
#include "proto/wire.hpp"

namespace ddb::replica {

class Replica;

struct StoreIdentity {
  uint64_t cluster = 0;
  StoreId store;
  NodeId node;
  Incarnation incarnation;
  uint32_t knows = proto::program_level;  // less in tests: as an earlier release
};

class Outbox {
 public:
  /// `next`: number of the first batch to come.
  Outbox(const StoreIdentity& self, BatchNumber next) : self_{self}, gathering_{next}, synced_{next.prev()} {}

  const StoreIdentity& self() const { return self_; }

  // Messages. They are gathered too: one batch for each store.
  void send(StoreId to, proto::PeerMessage message);
  /// Nothing is sent to a member of which nobody here knows where it is. So with the others.
  void send(const Replica& from, ReplicaId to, proto::PeerBody body);
  void send(const Replica& from, std::vector<proto::RaftMessage> messages);
  /// Once the batch that is being gathered is durable.
  void send_synced(const Replica& from, std::vector<proto::RaftMessage> messages);
  /// It leaves ahead of the next other message to that store, or by send_held().
  void hold(const Replica& from, proto::RaftMessage message);
  void send_held();
  /// That this store lives, if there is nothing else to say.
  void send_heartbeat(StoreId to);
  /// To be filled in: it goes with what else is said to that store.
  proto::RestRound& rest_round(StoreId to);
  std::vector<proto::PeerBatch> take_messages();

  // The log.
  BatchNumber gathering() const { return gathering_; }
  BatchNumber synced() const { return synced_; }
  /// The last batch that can have something of that range.
  BatchNumber last_of(RangeId range) const { return records_.contains(range) ? gathering_ : gathering_.prev(); }
  /// What a record says replaces what earlier ones of the same batch and replica say of it.
  void write(proto::LogRecord record);
  bool has_records() const { return !records_.empty(); }
  /// What has been gathered; the next one begins. Nullopt: nothing has.
  std::optional<proto::LogBatch> next_batch();
  /// One without records; there must be none.
  proto::LogBatch cover_batch();
  void synced(BatchNumber batch);
  /// Lets go of messages whose batch is durable, or without records behind one that is. To be called before take_messages().
  void release();

 private:
  void add(std::vector<proto::PeerBatch>& out, const Replica& from, std::vector<proto::RaftMessage> messages) const;

  const StoreIdentity self_;
  BatchNumber gathering_;
  BatchNumber synced_;
  std::map<RangeId, proto::LogRecord> records_;
  std::vector<proto::PeerBatch> messages_;
  std::vector<proto::PeerBatch> held_;
  std::map<BatchNumber, std::vector<proto::PeerBatch>> bound_;
};

}  // namespace ddb::replica
