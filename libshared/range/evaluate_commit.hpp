// Whether a transaction, or one range's part of it, may commit, and when (P3-P6, P8, P9).
//
// Runs at the leader, under the request's latches, the lease and L2's floor. The record of an attempt committed in one
// range is the version that it wrote at its anchor, the first key written: see mvcc::Version::record.
//
// A conflict or `exists` answer is final for the attempt: whatever made it stays true for ever, also of a
// version that is collected later, because then the threshold is above read_ts. Locked is final for nobody, and
// neither is any of these for a blind commit (P14), each copy of which reads at its own timestamp.
#pragma once

#include <variant>

#include "env/state.hpp"
#include "mvcc/lock.hpp"
#include "mvcc/reader.hpp"
#include "mvcc/recent_writes.hpp"
#include "mvcc/timestamp_cache.hpp"
#include "proto/range.hpp"
#include "range/data_command.hpp"
#include "range/data_state.hpp"

namespace ddb::range {

constexpr size_t locks_named_max = 64;  // in one answer

/// The versions of a range, for whoever compares their timestamps with none below `since` (T3).
inline mvcc::Reader reader_of(env::State& state, const replica::DataRecord& record, Timestamp since, mvcc::KeySampler* passed = nullptr) {
  return {state, passed, record.tentatives.cursor(state, since)};
}
inline mvcc::LockReader locks_of(env::State& state, const replica::DataRecord& record) { return {state, record.locks > 0, record.tentatives}; }

/// T1: from which size on the first piece of a large transaction in a range is stored as tentative versions.
struct TentativeOptions {
  size_t keys_min = 2'048;
  size_t bytes_min = 256 << 10;  // of keys and values; either is enough
  size_t attempts_max = 64;      // about, in a range: their entries are written again with each command
};

/// The newest version of a key, or that there is none.
struct NewestVersion {
  Timestamp ts;  // zero: none
  bool live = false;
};

/// OV7: what earlier attempts at a request have found before they missed. Void once the request releases its latches.
struct CommitProgress {
  std::vector<NewestVersion> unlocked{};  // of the first written keys, which have no locks
  size_t valid_spans = 0;                 // the first read spans, which need no further look
  Bytes valid_below{};                    // the same of the next span's keys below this one
  bool has_advanced = false;              // since the caller has reset this
};

class Riders;

/// What the leader knows.
struct CommitContext {
  env::State& state;
  mvcc::TimestampCache& floor;
  mvcc::TimestampCache& record_floor;  // by transaction_key
  mvcc::RecentWrites& recent;
  const replica::DataRecord& record;
  Timestamp fresh{};  // that the oracle gave for this request, since it has its latches; zero: none yet
  CommitProgress* progress = nullptr;  // null: the request has not missed
  const Riders* riders = nullptr;      // P18: they are applied before the request's command; may be null

  mvcc::LockReader locks() const { return locks_of(state, record); }
  mvcc::Reader reader(Timestamp since) const { return reader_of(state, record, since); }
};

/// It cannot be said without a fresh timestamp: C0 is too low (P8) or may be old (P14), or a key was read at a time that only such a one tells (R3).
struct NeedsTimestamp {};

/// An answer now, or what must be applied first.
using Verdict = std::variant<proto::RangeReply, NeedsTimestamp, CommandBody>;

/// C is the fresh timestamp, or else C0.
Verdict evaluate_commit(const CommitContext& context, const proto::CommitRequest& request);

/// `tentative`: null where replicas may not know of that (UP1).
Verdict evaluate_prepare(const CommitContext& context, const proto::PrepareRequest& request, const TentativeOptions* tentative = nullptr);

/// P4: Done, conflict or Locked.
proto::RangeReply evaluate_validate(const CommitContext& context, const proto::ValidateRequest& request);

}  // namespace ddb::range
