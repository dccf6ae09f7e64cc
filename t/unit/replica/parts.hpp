// The parts of a store that see to its replicas' lives, without the store: real replicas, no others, time by decree.
#pragma once

#include <doctest/doctest.h>

#include "codec/archive.hpp"
#include "replica/removals.hpp"
#include "unit/support/memory_state.hpp"

namespace ddb::replica::test {

/// Its rows have the keys of its range. A command is the descriptor of a right half, which splits off.
class SplittingMachine final : public Machine {
 public:
  SplittingMachine(MachineHost& host, Timestamp& delivered) : host_{host}, delivered_{delivered} {}

  void apply(LogIndex, Term, BytesView command, std::optional<uint64_t>, env::WriteBatch&) override {
    const auto right = codec::decode<proto::RangeDescriptor>(command);
    REQUIRE(right);
    proto::RangeDescriptor left = host_.descriptor();
    left.span.end = right->span.start;
    left.epoch.split = right->epoch.split;
    host_.split(left, *right);
  }
  void request(RequestToken, BytesView) override {}
  void timestamp(uint64_t, Timestamp ts) override { delivered_ = ts; }
  void became_leader() override {}
  void lost_leadership() override {}
  void dropped(uint64_t) override {}
  std::vector<env::TableSpan> spans(const proto::RangeDescriptor& range) const override {
    return {{env::Table::data, range.span.start, range.span.end}};
  }

 private:
  MachineHost& host_;
  Timestamp& delivered_;
};

class Parts : public ReplicaContext {
 public:
  static constexpr StoreId self{11};

  Parts() { turn.now = Instant{std::chrono::hours{1}}; }

  /// Of [start, end), with replicas on this store and on `others`: ids 1, 2 and so on.
  static proto::RangeDescriptor range(uint64_t id, Bytes start, Bytes end, std::vector<StoreId> others = {}) {
    proto::RangeDescriptor range{
        RangeId{id}, {std::move(start), std::move(end)}, {1, 1}, {{ReplicaId{1}, self, NodeId{1}}}, ReplicaId{2}};
    for (const StoreId store : others) {
      range.replicas.push_back({range.next_replica, store, {}});
      range.next_replica = range.next_replica.next();
    }
    return range;
  }

  Replica& live(const proto::RangeDescriptor& range) {
    lifecycle.create(range);
    flush();
    REQUIRE(replicas.find(range.id) != nullptr);
    return *replicas.find(range.id);
  }
  void flush() {
    env::WriteBatch records;
    const Checkpoint checkpoint = lifecycle.checkpoint(records);
    rows.apply(records);
    lifecycle.flushed(checkpoint);
  }
  /// Writes and applies all that it has to.
  void run(Replica& replica) {
    while (replica.raft().has_effects()) {
      auto gathered = replica.gather(outbox.gathering());
      if (gathered.record) outbox.write(std::move(*gathered.record));
      if (const auto batch = outbox.next_batch()) {
        replica.synced(batch->number);
        outbox.synced(batch->number);
      }
      replica.settle();
    }
    replicas.note_change(replica.range());
  }

  // ReplicaContext.
  Instant now() const override { return turn.now; }
  uint64_t wall_millis() const override { return 0; }
  uint64_t random() override { return 4; }
  env::State& state() override { return rows; }
  bool store_lease_valid() const override { return true; }
  std::optional<uint32_t> level_of(StoreId) const override { return proto::program_level; }
  const proto::LoadLimits& load_limits() const override { return limits; }
  const Allowance& allowance() const override { return none_; }
  void cleared(const env::KeySpan&) override {}
  void reply(RequestToken, Bytes) override {}
  void want_timestamp(Replica&, uint64_t leadership, uint64_t) override { asking_leadership = leadership; }
  const regional::Clock& regional_clock() const override { return timestamps.clock(); }
  void want_timestamp_above(Replica&, uint64_t, uint64_t, Timestamp) override {}
  void reply_when_past(RequestToken, Bytes, Timestamp) override {}
  bool has_trace(RangeId range) const override { return lifecycle.has_trace(range); }
  void orphaned(proto::Locked) override {}
  const proto::RangeDescriptor* holder_of(BytesView) const override { return nullptr; }
  std::optional<proto::ReplicaStatus> status_of(RangeId) const override { return std::nullopt; }
  bool has_reached(const proto::Absorb&) const override { return true; }
  void touch(Replica& replica) override { replicas.touch(replica.range()); }
  void members_changed(const std::vector<proto::ReplicaInfo>& before, const std::vector<proto::ReplicaInfo>& now) override {
    quiescence.members_changed(before, now);
  }

 private:
  std::unique_ptr<Replica> make(RangeId range, ReplicaRecord record, raft::Initial initial) {
    raft::Options options;
    options.id = record.replica;
    return std::make_unique<Replica>(*this, range, options, std::move(record), std::move(initial), [this](MachineHost& host) {
      return std::make_unique<SplittingMachine>(host, delivered_timestamp);
    });
  }

  const Allowance none_;

 public:
  ddb::test::MemoryState rows;
  uint64_t asking_leadership = 0;  // of the last want_timestamp()
  Timestamp delivered_timestamp;   // the last one that a machine has got
  proto::LoadLimits limits;
  StoreTurn turn;
  Replicas replicas;
  Outbox outbox{{1, self, NodeId{1}, Incarnation{1}}, BatchNumber{1}};
  OracleCalls questions;
  TimestampQueue timestamps{questions};
  ClosedTsSideTransport rounds{outbox, timestamps};
  Quiescence quiescence{turn, replicas, outbox, rounds, {}, 1};
  Clearings clearings{rows};
  std::vector<RangeId> forgotten;
  Lifecycle lifecycle{turn,
                      replicas,
                      outbox,
                      quiescence,
                      rows,
                      clearings,
                      [this](RangeId range, ReplicaRecord record, raft::Initial initial) {
                        return make(range, std::move(record), std::move(initial));
                      },
                      [this](const Replica& replica) { forgotten.push_back(replica.range()); }};
  size_t commits_logged = 0;
  Splits splits{turn, replicas, lifecycle, self, [this](Replica&) { ++commits_logged; }};
  Merges merges{turn, replicas, lifecycle, rows, clearings, splits, [this](Replica&) { ++commits_logged; }};
};

}  // namespace ddb::replica::test
