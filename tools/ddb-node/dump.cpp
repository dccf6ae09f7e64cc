#include "dump.hpp"

#include <fmt/format.h>

#include <array>
#include <map>

#include "base/overloaded.hpp"
#include "cli/literal.hpp"
#include "codec/archive.hpp"
#include "codec/checked.hpp"
#include "env/span.hpp"
#include "lmdb/stopped_store.hpp"
#include "mvcc/key.hpp"
#include "mvcc/lock.hpp"
#include "range/data_command.hpp"
#include "range/data_state.hpp"
#include "replica/record.hpp"
#include "replica/sealed.hpp"

namespace ddb::node {

namespace {

using replica::DataRecord;
using replica::ReplicaRecord;
using range::TransactionRecord;

std::string bound_text(const Bytes& key) { return key.empty() ? "" : to_string(cli::name_stored_key(key)); }

std::string members_text(const proto::RangeDescriptor& descriptor) {
  std::string text;
  for (const auto& member : descriptor.replicas) text += (text.empty() ? "" : ",") + std::to_string(member.node.value);
  return text;
}

const char* state_of(const ReplicaRecord& record, const DataRecord& data) {
  if (!record.replica) return "dead";
  if (!record.descriptor.id) return "uninitialised";
  if (record.install) return "installing";
  if (std::ranges::find(data.health.damaged, record.replica) != data.health.damaged.end()) return "damaged";
  return data.health.stopped ? "stopped" : "ok";
}

std::string rows_text(const char* verb, size_t rows) { return fmt::format("{} {} {}", verb, rows, rows == 1 ? "row" : "rows"); }

std::string text_of(const proto::Entry& entry) {
  if (entry.kind == proto::EntryKind::noop) return "a leader's first";
  if (entry.kind == proto::EntryKind::config) return "a change of members";
  const auto command = codec::decode<range::DataCommand>(entry.data);
  if (!command) return "of another kind";
  const char* const riders = command->riders.empty() ? "" : ", and finish earlier commits";
  return std::visit(Overloaded{[](const range::CommitCommand& c) { return rows_text("commit", c.writes.size()); },
                               [](const range::PrepareCommand& c) { return rows_text("prepare", c.writes.size()); },
                               [](const range::ResolveCommand& c) { return rows_text("resolve", c.keys.size()); },
                               [](const range::DecideCommand& c) { return std::string{c.commit_ts ? "commit record" : "abort record"}; },
                               [](const range::ForgetCommand&) { return std::string{"forget records"}; },
                               [](const range::ThresholdCommand&) { return std::string{"raise the threshold"}; },
                               [](const range::CollectCommand&) { return std::string{"collect old versions"}; },
                               [](const range::EraseSpanCommand&) { return std::string{"erase dropped rows"}; },
                               [](const range::SplitCommand& c) { return fmt::format("split off range {}", c.right.id.value); },
                               [](const range::CheckCommand&) { return std::string{"compare replicas"}; },
                               [](const range::VerdictCommand&) { return std::string{"verdict of a comparison"}; },
                               [](const auto&) { return std::string{"of another kind"}; }},
                    command->body) + riders;
}

class Dump {
 public:
  Dump(cli::Context& context, lmdb::StoppedStore& store, std::optional<uint64_t> range) : context_{context}, store_{store}, wanted_{range} {
    for (const auto& [key, value] : store.range_rows()) {
      if (!key.starts_with(replica::record_prefix)) continue;
      const auto record = replica::open_record<ReplicaRecord>(key, value);
      if (!record) {
        context.note(fmt::format("the record under {} is damaged", to_hex(key)));
        damaged_ = true;
      } else if (record->replica && record->descriptor.id) {
        spans_[record->descriptor.id] = mvcc::stored_span(record->descriptor.span);
        tentatives_[record->descriptor.id] = data_record(record->descriptor.id).tentatives;
      }
    }
  }

  bool damaged() const { return damaged_; }

  void store() {
    const auto& record = store_.record();
    context_.out().columns({"store", "cluster", "node", "incarnation", "first_segment", "last_segment", "last_batch", "flush"});
    context_.out().row(fmt::format("{:016x}", record.identity.store.value), record.identity.cluster, record.identity.node, record.identity.incarnation,
                       record.log.first_segment, record.log.last_segment, record.log.last_batch, record.image ? "cut short" : "whole");
  }

  void ranges() {
    context_.out().columns({"range", "start", "end", "replica", "replicas", "epoch", "term", "vote", "commit", "applied", "base", "tombstone",
                            "hash", "rows", "versions", "bytes", "threshold_ms", "state"});
    for (const auto& [key, value] : store_.range_rows()) {
      const auto record = key.starts_with(replica::record_prefix) ? replica::open_record<ReplicaRecord>(key, value) : fail(Code::bad_data, {});
      const RangeId id = record ? replica::range_in_key(key).value_or(RangeId{}) : RangeId{};
      if (!record || (wanted_ && id.value != *wanted_)) continue;
      const DataRecord counts = data_record(id);
      const auto& descriptor = record->descriptor;
      context_.out().row(id, bound_text(descriptor.span.start), bound_text(descriptor.span.end), record->replica, members_text(descriptor),
                         fmt::format("{}.{}", descriptor.epoch.conf, descriptor.epoch.split), record->hard.term, record->hard.vote,
                         record->hard.commit, record->applied.index, record->base.index, record->tombstone, fmt::format("{:016x}", counts.hash),
                         counts.rows, counts.versions, counts.bytes, counts.threshold.millis(), state_of(*record, counts));
    }
  }

  void rows() {
    context_.out().columns({"range", "table", "index", "key", "timestamp", "row", "transaction"});
    scan(env::Table::data, [&](RangeId range, BytesView stored, BytesView value) {
      const auto version = mvcc::decode_version(stored, value);
      if (!version) return damaged(range, stored, value);
      const mvcc::Tentative* entry = tentatives_[range].of_row(stored, value);
      if (entry != nullptr && entry->state != mvcc::Tentative::State::committed) return true;
      const auto key = cli::name_stored_key(user_key(stored));
      const auto row = version->tombstone ? std::nullopt : std::optional{cli::stored_row_text(version->row)};
      const auto record = version->record ? std::optional{version->record->id} : std::nullopt;
      return context_.out().row(range, key.table, key.index, key.parts, entry != nullptr ? entry->ts : version->ts, row, record);
    });
  }

  void locks() {
    context_.out().columns({"range", "table", "index", "key", "transaction", "c0", "min_commit", "anchor", "row"});
    const auto print_lock = [&](RangeId range, const Bytes& user_key, const mvcc::Lock& lock) {
      const auto key = cli::name_stored_key(user_key);
      const auto row = lock.row ? std::optional{cli::stored_row_text(*lock.row)} : std::nullopt;
      return context_.out().row(range, key.table, key.index, key.parts, lock.attempt.id, lock.attempt.c0, lock.min_commit_ts,
                                to_string(cli::name_stored_key(lock.anchor)), row);
    };
    scan(env::Table::lock, [&](RangeId range, BytesView stored, BytesView value) {
      const auto lock = mvcc::decode_lock(stored, value);
      return lock ? print_lock(range, mvcc::decode_key(stored).value_or(Bytes{stored}), *lock) : damaged(range, stored, value);
    });
    if (std::ranges::none_of(tentatives_, [](const auto& one) { return one.second.any(mvcc::Tentative::State::pending); })) return;
    scan(env::Table::data, [&](RangeId range, BytesView stored, BytesView value) {
      const mvcc::Tentative* entry = tentatives_[range].of_row(stored, value);
      if (entry == nullptr || entry->state != mvcc::Tentative::State::pending) return true;
      const auto lock = mvcc::lock_of(*entry, stored, value);
      return lock ? print_lock(range, user_key(stored), *lock) : damaged(range, stored, value);
    });
  }

  void transactions() {
    static constexpr std::array states{"", "pending", "staging", "committed", "receipt"};
    context_.out().columns({"range", "anchor", "transaction", "state", "c0", "commit", "keys", "resolved"});
    scan(env::Table::txn, [&](RangeId range, BytesView stored, BytesView value) {
      const auto payload = codec::unseal(stored, value);
      const auto record = payload ? codec::decode<TransactionRecord>(*payload) : fail(Code::bad_data, {});
      const auto state = record ? static_cast<size_t>(record->state) : states.size();
      if (state >= states.size()) return damaged(range, stored, value);
      return context_.out().row(range, to_string(cli::name_stored_key(user_key(stored))), mvcc::split_version_key(stored)->ts, states[state],
                                record->c0, record->commit_ts ? std::optional{record->commit_ts} : std::nullopt, record->keys.size(),
                                record->resolved ? "yes" : "no");
    });
  }

  Result<void> log() {
    context_.out().columns({"segment", "batch", "range", "replica", "kind", "term", "index", "bytes", "content"});
    const auto read = store_.walk_log([&](const wal::ReadSegment& segment) {
      for (const auto& batch : segment.batches) {
        for (const auto& record : batch.records) {
          if (!wanted_ || record.key.range.value == *wanted_) print(segment.header.number, batch.number, record);
        }
      }
    });
    return read ? Result<void>{} : std::unexpected(read.error());
  }

 private:
  /// Empty if it is missing or damaged.
  DataRecord data_record(RangeId range) const {
    const auto found = store_.range_rows().find(replica::data_record_key(range));
    return found == store_.range_rows().end() ? DataRecord{} : replica::open_record<DataRecord>(found->first, found->second).value_or(DataRecord{});
  }

  static Bytes user_key(BytesView stored) {
    const auto parts = mvcc::split_version_key(stored);
    return parts ? mvcc::decode_key(parts->encoded).value_or(Bytes{stored}) : Bytes{stored};
  }

  /// Of the wanted range, or of all. `print`: false when nobody reads on.
  template <class Print>
  void scan(env::Table table, Print print) {
    env::KeySpan span;
    if (wanted_) {
      const auto found = spans_.find(RangeId{*wanted_});
      if (found == spans_.end()) return;
      span = found->second;
    }
    RangeId range;
    store_.scan(table, span, [&](BytesView key, BytesView value) {
      if (!range || !env::bounds(spans_.at(range)).contains(key)) range = holder_of(key);
      return print(range, key, value);
    });
  }

  RangeId holder_of(BytesView stored) const {
    for (const auto& [range, span] : spans_) {
      if (env::bounds(span).contains(stored)) return range;
    }
    return {};
  }

  bool damaged(RangeId range, BytesView key, BytesView value) {
    damaged_ = true;
    context_.note(fmt::format("range {} has a damaged row: {} {}", range.value, to_hex(key), to_hex(value)));
    return true;
  }

  void print(uint64_t segment, BatchNumber batch, const proto::LogRecord& record) {
    auto& out = context_.out();
    const auto line = [&](const char* kind, Term term, LogIndex index, size_t bytes, const std::string& content) {
      out.row(segment, batch, record.key.range, record.key.replica, kind, term, index, bytes, content);
    };
    if (record.begin) line("begin", record.begin->term, record.begin->index, 0, "the log begins anew after this");
    for (const auto& entry : record.entries) line("entry", entry.term, entry.index, entry.data.size(), text_of(entry));
    if (record.hard_state) {
      const auto& hard = *record.hard_state;
      line("state", hard.term, hard.commit, 0, hard.vote ? fmt::format("committed, voted for {}", hard.vote.value) : "committed");
    }
  }

  cli::Context& context_;
  lmdb::StoppedStore& store_;
  const std::optional<uint64_t> wanted_;
  std::map<RangeId, env::KeySpan> spans_;  // stored keys of the replicas that live here
  std::map<RangeId, mvcc::Tentatives> tentatives_;
  bool damaged_ = false;
};

}  // namespace

Result<void> dump(cli::Context& context, const DumpOptions& options) {
  bool damaged = false;
  const auto store = lmdb::StoppedStore::open(options.directory, [&](const std::string& what) {
    context.note(options.directory + "/state/data.mdb: " + what);
    damaged = true;
  });
  if (!store) return std::unexpected(store.error());
  Dump dump{context, **store, options.range};
  Result<void> done;
  if (options.part == "store") dump.store();
  if (options.part == "ranges") dump.ranges();
  if (options.part == "rows") dump.rows();
  if (options.part == "locks") dump.locks();
  if (options.part == "transactions") dump.transactions();
  if (options.part == "log") done = dump.log();
  if (!done || (!damaged && !dump.damaged())) return done;
  return fail(Code::bad_data, "some of it is damaged, and was left out", "see the lines above, and ddb-node check " + options.directory);
}

}  // namespace ddb::node
