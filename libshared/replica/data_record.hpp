// The stored state of a data range, in addition to its replica's record.
#pragma once

#include <cstdint>
#include <optional>

#include "base/field_list.hpp"
#include "mvcc/tentative.hpp"
#include "proto/admin.hpp"
#include "proto/raft.hpp"
#include "proto/thresholds.hpp"

namespace ddb::replica {

/// What a range says about itself, in table `range` under "m" + range id. Fields are on disk: append only.
struct DataRecord {
  Timestamp threshold;  // reads below it are too old; attempts with C0 at or below it cannot be told any more
  // As in Counts; estimates once the range has split.
  uint64_t rows = 0;
  uint64_t versions = 0;
  uint64_t bytes = 0;
  uint64_t hash = 0;          // sum of row_hash over the changes of rows, locks and transaction records since birth or split (H1)
  uint64_t locks = 0;         // never below what there is
  uint64_t records = 0;       // of transactions, in table `txn`; the same
  proto::Health health;       // H1
  uint64_t checked_hash = 0;  // `hash` as it was at health.check
  std::optional<proto::Frozen> frozen;        // M1
  uint32_t ahead_ms = 0;                      // how far its leaders may promise ahead of time (E1); zero: not at all
  mvcc::Tentatives tentatives;                // T1
  uint64_t span_erasures = 0;                 // entries that have erased rows without a change of `hash` (H6)
  std::optional<proto::Thresholds> by_key{};  // F16, while the thresholds of keys differ: `threshold` is then the highest

  proto::Thresholds thresholds() const { return by_key.value_or(proto::Thresholds{threshold}); }
  Timestamp threshold_at(BytesView key) const { return by_key ? by_key->at(key) : threshold; }
  /// For removals, which must suit every key of the span.
  Timestamp lowest_threshold(const env::KeySpan& span) const { return by_key ? by_key->lowest(span) : threshold; }
  /// For reads, which need every key of the span.
  Timestamp highest_threshold(const env::KeySpan& span) const { return by_key ? by_key->highest(span) : threshold; }
  /// How far the garbage of the span may be collected (T5).
  Timestamp collectable(const env::KeySpan& span) const;
  /// No key's threshold falls.
  void raise_thresholds(const proto::Thresholds& to);
  /// T5: forgets the tentative entries that have committed at or below the thresholds of their keys.
  void forget_tentatives();

  /// False: no key is locked.
  bool may_have_locks() const { return locks > 0 || tentatives.any(mvcc::Tentative::State::pending); }

  bool operator==(const DataRecord&) const = default;
  static constexpr auto fields() {
    return FieldList<&DataRecord::threshold, &DataRecord::rows, &DataRecord::versions, &DataRecord::bytes, &DataRecord::hash,
                     &DataRecord::locks, &DataRecord::records, &DataRecord::health, &DataRecord::checked_hash,
                     &DataRecord::frozen, &DataRecord::ahead_ms, &DataRecord::tentatives, &DataRecord::span_erasures,
                     &DataRecord::by_key>{};
  }
};

Bytes data_record_key(RangeId range);

/// H1: what a scan would have had at the check's entry, of one that had `scanned` when `record` was as it is; the difference
/// between the two sums is the same at any index. nullopt: another check.
std::optional<uint64_t> hash_at_check(const DataRecord& record, uint64_t scanned, LogIndex check);

}  // namespace ddb::replica
