// Three stores or more, their logs, states and messages, and an oracle by decree. The test is the network, the disks and time.
#pragma once

#include <doctest/doctest.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "codec/archive.hpp"
#include "codec/checked.hpp"
#include "mvcc/key.hpp"
#include "proto/held_ids.hpp"
#include "proto/recovery.hpp"
#include "range/data_machine.hpp"
#include "replica/snapshot_format.hpp"
#include "replica/store.hpp"
#include "unit/support/memory_state.hpp"

namespace ddb::range::test {

/// The halves, in tests of splits and merges.
constexpr RangeId left{1};
constexpr RangeId right{2};

/// The others of a store.
inline std::array<size_t, 2> others(size_t i) { return {(i + 1) % 3, (i + 2) % 3}; }

struct UpkeepSwitch final : UpkeepAdmission {
  bool may_propose() override { return is_open; }
  bool may_apply() override { return is_open; }
  bool is_open = false;
};

/// One store: its disk, and the core that runs on it.
class Node final : private env::SnapshotFiles {
 public:
  explicit Node(size_t index) : self{1, StoreId{100 + index}, NodeId{index}, {}} {}

  void start(Instant now) {
    self.incarnation = self.incarnation.next();
    state = durable;
    std::vector<proto::LogBatch> batches{log.begin(), log.end()};
    options.truncation = truncation;
    options.seed = self.store.value * 1000 + self.incarnation.value;
    auto recovered = replica::Store::recover(options, self, state, *this, std::move(batches), last_batch.next(),
                                    [this](replica::MachineHost& host) { return std::make_unique<DataMachine>(host, data); }, now);
    failure = recovered ? std::nullopt : std::optional{recovered.error()};
    core = recovered ? std::move(*recovered) : nullptr;
  }
  /// What was not durable is gone.
  void crash() { core.reset(); }
  /// As if it had never been started: its disk is empty.
  void wipe() {
    durable = {};
    log.clear();
  }

  /// Writes the next batch, unless the disk is held.
  bool write(Instant now) {
    if (disk_held) return false;
    auto batch = core->next_batch(now);
    if (!batch) return false;
    last_batch = batch->number;
    log.push_back(std::move(*batch));
    core->batch_synced(last_batch, now);
    return true;
  }
  void flush(Instant now) {
    env::WriteBatch records;
    const replica::Checkpoint checkpoint = core->checkpoint(records);
    state.apply(records);
    durable = state;
    core->flushed(checkpoint, now);
  }

  const replica::Replica* replica(RangeId range) const { return core->replica(range); }
  bool leads(RangeId range) const { return core && replica(range) != nullptr && replica(range)->leads(); }
  /// Rows of user keys in `span`, whatever their versions.
  size_t rows_in(const env::KeySpan& span) {
    const auto stored = mvcc::stored_span(span);
    auto& rows = state[env::Table::data];
    return static_cast<size_t>(std::distance(rows.lower_bound(stored.start),
                                             stored.end.empty() ? rows.end() : rows.lower_bound(stored.end)));
  }

  replica::StoreIdentity self;
  replica::StoreOptions options;  // of the next start, but for the truncation and the seed
  DataOptions data;
  replica::TruncationOptions truncation{.keep_bytes = 8 << 10, .keep_bytes_max = 24 << 10};
  ddb::test::MemoryState durable;
  ddb::test::MemoryState state;
  std::deque<proto::LogBatch> log;
  BatchNumber last_batch;
  bool paused = false;  // the process stands still: messages to it are lost
  bool timestamps_held = false;
  std::vector<uint64_t> questions;  // for these, that are held
  bool disk_held = false;
  bool flush_held = false;
  bool snapshots_held = false;
  std::vector<std::function<void()>> to_make;  // what is held
  std::unique_ptr<replica::Store> core;
  std::optional<Error> failure;  // to recover

 private:
  void make(uint64_t id, Bytes key, std::vector<env::TableSpan> spans) override {
    if (!snapshots_held) return make_now(id, key, spans);
    to_make.push_back([this, id, key, spans] { make_now(id, key, spans); });
  }
  // I1: of the last flush.
  env::WriteBatch flushed_rows(const std::vector<env::TableSpan>& spans) {
    env::WriteBatch rows;
    for (const auto& span : spans) {
      const auto& table = durable[span.table];
      for (auto row = table.lower_bound(span.start); row != table.end() && (span.end.empty() || row->first < span.end); ++row) {
        rows.put(span.table, row->first, row->second);
      }
    }
    return rows;
  }
  void make_now(uint64_t id, const Bytes& key, const std::vector<env::TableSpan>& spans) {
    const auto rows = flushed_rows(spans);
    if (const auto sound = replica::check_rows(rows, codec::unseal); !sound) return (void)made.emplace_back(id, std::unexpected(sound.error()));
    files[id] = replica::encode_snapshot_piece(rows);
    const auto record = durable.get(env::Table::range, key);
    made.emplace_back(id, record ? Result<env::SnapshotMade>{{Bytes{*record}, files[id].size()}}
                                 : fail(Code::try_again, "not flushed yet"));
  }
  void scan(uint64_t id, std::vector<env::TableSpan> spans) override {
    replica::RowSum sum;
    sum.add(flushed_rows(spans));
    sums.emplace_back(id, std::move(sum));
  }
  Result<Bytes> read(uint64_t id, uint64_t offset, size_t size) override { return files[id].substr(offset, size); }
  Result<void> reserve(uint64_t, uint64_t size) override {
    ++reserved;
    if (size > room) return fail(Code::store_full, "no room");
    return {};
  }
  Result<void> write(uint64_t id, uint64_t offset, BytesView data) override {
    auto& file = files[id];
    file.resize(offset);
    file += data;
    return {};
  }
  void seal(uint64_t id) override { sealed.push_back(id); }
  void drop(uint64_t id) override { files.erase(id); }

 public:
  std::map<uint64_t, Bytes> files;
  uint64_t room = UINT64_MAX;  // for a snapshot
  size_t reserved = 0;  // times
  std::vector<std::pair<uint64_t, Result<env::SnapshotMade>>> made;
  std::vector<uint64_t> sealed;
  std::vector<std::pair<uint64_t, replica::RowSum>> sums;
  std::vector<std::string> warnings;
  std::vector<proto::Locked> orphans;
};

class SplitGroup {
 public:
  using Filter = std::function<bool(size_t from, size_t to, const proto::PeerMessage&)>;

  /// The first range is on the first three. So are the others, if there are to be several, as if they had split long ago.
  explicit SplitGroup(size_t count = 3, uint64_t ranges = 1) : ranges_{ranges} {
    for (size_t i = 1; i <= count; ++i) nodes.emplace_back(i).start(now);
    for (auto& node : nodes) {
      for (uint64_t id = 2; id <= ranges; ++id) node.core->create(range_of(id));
    }
    run_until([&] { return leader(RangeId{1}) != nullptr; });
  }

  Node& operator[](size_t i) { return nodes[i]; }
  Node* leader(RangeId range) {
    for (auto& node : nodes) {
      if (node.leads(range)) return &node;
    }
    return nullptr;
  }
  size_t index_of(const Node& node) const { return node.self.node.value - 1; }
  Node& leader_of(RangeId range) {
    run_until([&] { return leader(range) != nullptr; });
    return *leader(range);
  }

  /// Everything that can happen at this moment.
  void settle() {
    for (bool busy = true; busy;) {
      busy = false;
      for (auto& node : nodes) {
        if (node.core && !node.paused) busy |= turn(node);
      }
    }
  }
  void run(std::chrono::milliseconds length) {
    for (const Instant end = now + length; now < end;) {
      now += std::chrono::milliseconds{20};
      for (auto& node : nodes) {
        if (node.core && !node.paused) node.core->tick(now, 0);
      }
      settle();
    }
  }
  template <class Condition>
  void run_until(Condition condition) {
    for (int i = 0; i < 1000; ++i) {
      if (condition()) return;
      run(std::chrono::milliseconds{20});
    }
    FAIL("it never came to be");
  }

  /// Time goes by for who has asked for that, as a server has it; everything else costs nothing.
  void idle(std::chrono::milliseconds length) {
    for (const Instant end = now + length; now < end;) {
      now += std::chrono::milliseconds{5};
      bool due = false;
      for (auto& node : nodes) {
        if (!node.core || now < node.core->next_tick()) continue;
        node.core->tick(now, 0);
        due = true;
      }
      if (due) settle();
    }
  }

  void flush(size_t i) { nodes[i].flush(now); settle(); }
  void crash(size_t i) { nodes[i].crash(); }
  void restart(size_t i) { nodes[i].start(now); }

  // Requests to one store's replica.
  uint64_t send(Node& node, RangeId range, proto::RangeRequestBody body) {
    const auto* replica = node.replica(range);
    const proto::Epoch epoch = replica != nullptr ? replica->descriptor().epoch : proto::Epoch{};
    node.core->request({replica::ConnectionId{1}, ++last_request}, range, codec::encode(proto::RangeRequest{epoch, std::move(body)}), now);
    return last_request;
  }
  template <class T>
  T ask(Node& node, RangeId range, proto::RangeRequestBody body) {
    const uint64_t request = send(node, range, std::move(body));
    run_until([&] { return replies.contains(request); });
    const auto& reply = replies.at(request);
    const auto* error = std::get_if<Error>(&reply);
    INFO((error != nullptr ? to_string(*error) : ""));
    REQUIRE(std::holds_alternative<T>(reply));
    return std::get<T>(reply);
  }
  Timestamp next_timestamp() { return Timestamp{timestamp += 10}; }
  Timestamp put(RangeId range, const Bytes& key, const Bytes& value) {
    const Timestamp ts = next_timestamp();
    proto::CommitRequest commit{{ts, next_timestamp()}, ts, {{env::WriteKind::put, key, value}}, {}};
    return ask<proto::CommitReply>(leader_of(range), range, commit).commit_ts;
  }
  std::optional<Bytes> get(RangeId range, const Bytes& key) {
    return ask<proto::ReadReply>(leader_of(range), range, proto::ReadRequest{next_timestamp(), {key}, {}, false, 0, 0}).values.at(0);
  }
  proto::RangeDescriptor split(RangeId range, const Bytes& key, RangeId right) {
    return ask<proto::SplitReply>(leader_of(range), range, proto::SplitRequest{key, right}).range;
  }

  void isolate(size_t i) {
    filter = [i](size_t from, size_t to, const auto&) { return from != i && to != i; };
  }
  void heal() { filter = nullptr; }
  /// What is read of the metadata from here on; what is written goes nowhere.
  void freeze_meta(std::map<Bytes, env::MetaEntry> as) { frozen_ = std::move(as); }

  std::deque<Node> nodes;
  Instant now{std::chrono::hours{1}};
  Filter filter;  // false: lost
  bool hides_first_range = false;  // the oracle does not answer the question for it
  bool heartbeats = false;  // of stores that have nothing else to say
  uint64_t timestamp = 1000;
  uint64_t last_request = 0;
  std::map<uint64_t, proto::RangeReply> replies;
  std::map<uint64_t, Bytes> bodies;  // the same, and answers to what is not asked of a range
  std::map<Bytes, env::MetaEntry> meta;
  uint64_t revision = 1;
  size_t meta_bytes = 0;  // read and written
  bool oracle_answers = true;

 private:
  bool turn(Node& node) {
    node.core->settle(now);
    auto out = node.core->take();
    INFO((out.failed ? to_string(*out.failed) : ""));
    REQUIRE_FALSE(out.failed);
    bool busy = !out.messages.empty() || !out.oracle_calls.empty();
    for (auto& reply : out.replies) {
      if (auto decoded = codec::decode<proto::RangeReply>(reply.body)) replies[reply.to.request] = *std::move(decoded);
      bodies[reply.to.request] = std::move(reply.body);
    }
    for (auto& call : out.oracle_calls) {
      const bool held = node.timestamps_held && std::holds_alternative<proto::TimestampRequest>(call.request);
      held ? node.questions.push_back(call.token) : node.core->oracle_answer(call.token, answer(call.request), now);
    }
    for (auto& batch : out.messages) deliver(index_of(node), std::move(batch));
    for (auto& [id, made] : std::exchange(node.made, {})) node.core->snapshot_made(id, std::move(made), now), busy = true;
    for (const uint64_t id : std::exchange(node.sealed, {})) node.core->snapshot_sealed(id, {}, now), busy = true;
    for (auto& [id, sum] : std::exchange(node.sums, {})) node.core->scanned(id, std::move(sum), now), busy = true;
    std::ranges::move(out.warnings, std::back_inserter(node.warnings));
    std::ranges::move(out.orphans, std::back_inserter(node.orphans));
    busy |= node.write(now);
    if (node.core->wants_flush() && !node.flush_held) node.flush(now), busy = true;
    return busy;
  }
  void deliver(size_t from, proto::PeerBatch batch) {
    const size_t to = batch.to.value - 101;
    if (filter) std::erase_if(batch.messages, [&](const auto& message) { return !filter(from, to, message); });
    const bool heard = !filter || filter(from, to, {});  // as a store: its heartbeats, and what they say of groups at rest
    if (!heard) batch.rest.reset();
    const bool says_something = !batch.messages.empty() || batch.rest || (heartbeats && heard);
    if (nodes[to].core && !nodes[to].paused && says_something) nodes[to].core->peer(batch, now);
  }
  proto::OracleReply answer(const proto::OracleRequest& request) {
    if (!oracle_answers) return Error{Code::unavailable, "no oracle", {}, {}};
    if (const auto* ts = std::get_if<proto::TimestampRequest>(&request)) {
      const Timestamp first = next_timestamp();
      timestamp += ts->count;
      return proto::TimestampReply{first};
    }
    if (const auto* read = std::get_if<proto::MetaRangeRequest>(&request)) return read_meta(*read);
    if (const auto* beat = std::get_if<proto::StoreHeartbeatRequest>(&request)) return orders_for(beat->store);
    if (const auto* txn = std::get_if<proto::MetaTxnRequest>(&request)) return write_meta(*txn);
    return proto::DoneReply{};
  }
  proto::OracleReply orders_for(StoreId store) {
    env::MetaRange orders{Revision{revision}, {}};
    for (const std::string& prefix : {std::string{proto::written_off_prefix}, std::string{proto::go_alone_keys(store)}, std::string{proto::awaited_key}})
      for (auto at = meta.lower_bound(prefix); at != meta.end() && at->first.starts_with(prefix); ++at)
        orders.entries.push_back(at->second);
    return orders.entries.empty() ? proto::OracleReply{proto::DoneReply{}} : proto::OracleReply{orders};
  }
  proto::OracleReply read_meta(const proto::MetaRangeRequest& read) {
    env::MetaRange range{Revision{revision}, {}};
    if (read.key == proto::first_range_key && hides_first_range) return Error{Code::unavailable, "no answer", {}, {}};
    if (read.key == proto::first_range_key) range.entries.push_back({read.key, codec::encode(range_of(1)), {}, {}, 1, {}});
    const auto& entries = frozen_ ? *frozen_ : meta;
    for (auto at = entries.lower_bound(read.key); at != entries.end(); ++at) {
      if (read.end.empty() ? at->first != read.key : at->first >= read.end) break;
      range.entries.push_back(at->second);
      meta_bytes += at->first.size() + at->second.value.size();
    }
    return range;
  }
  proto::OracleReply write_meta(const proto::MetaTxnRequest& txn) {
    meta_bytes += codec::encode(txn).size();
    if (frozen_) return env::MetaTxnResult{};
    for (const auto& compare : txn.compares) {
      const auto found = meta.find(compare.key);
      if ((found == meta.end() ? Revision{} : found->second.mod_revision) != compare.mod_revision) return env::MetaTxnResult{};
    }
    ++revision;
    for (const auto& op : txn.ops) {
      if (op.value) meta[op.key] = {op.key, *op.value, {}, Revision{revision}, 1, {}};
      else meta.erase(op.key);
    }
    return env::MetaTxnResult{true, Revision{revision}};
  }
  static Bytes boundary(uint64_t id) {
    const Bytes digits = std::to_string(id);
    return "range " + Bytes(9 - digits.size(), '0') + digits;
  }
  proto::RangeDescriptor range_of(uint64_t id) const {
    proto::RangeDescriptor range{RangeId{id}, {}, {1, 1}, {}, ReplicaId{4}};
    if (id > 1) range.span.start = boundary(id);
    if (id < ranges_) range.span.end = boundary(id + 1);
    for (size_t i = 0; i < 3; ++i) range.replicas.push_back({ReplicaId{i + 1}, nodes[i].self.store, nodes[i].self.node, proto::ReplicaRole::voter});
    return range;
  }

  const uint64_t ranges_;
  std::optional<std::map<Bytes, env::MetaEntry>> frozen_;
};

}  // namespace ddb::range::test
