// The keys written lately, in a leader's memory: whether anything changed in a span is answered without
// walking over all of its rows (P4).
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "env/kv.hpp"
#include "mvcc/tombstone_runs.hpp"

namespace ddb::mvcc {

class RecentWrites {
 public:
  /// Forgets the older half whenever it has noted this many keys; keys that nobody asked about since count each time.
  /// The stride of its TombstoneRuns is in proportion, so that small simulations have runs, too.
  explicit RecentWrites(size_t keys_max = 16'384) : keys_max_{keys_max}, tombstones_{std::max<size_t>(keys_max / 128, 1)} {}

  /// Begins anew. No version above `ts` exists that will not be noted.
  void start(Timestamp ts);

  void note(BytesView key, Timestamp ts);
  /// There are versions at `ts` that were not noted.
  void miss(Timestamp ts);

  /// Forgets what was there at the last call. knows_since() stays true from the newest write on.
  void age();
  /// Of the heap, about.
  size_t bytes() const { return now_.bytes + before_.bytes + tombstones_.bytes(); }

  /// Whether all versions newer than `ts` are noted: else ask the rows.
  bool knows_since(Timestamp ts) const { return complete_above_ && ts >= *complete_above_; }

  /// A key of the span with a version newer than `ts`; nullopt: there is none. Only where knows_since(ts).
  std::optional<Bytes> newer_in(const env::KeySpan& span, Timestamp ts);
  /// All such keys, ascending (J4).
  std::vector<Bytes> all_newer_in(const env::KeySpan& span, Timestamp ts);

  /// Runs of deleted keys, which the calls above keep true (R9). Null before start().
  TombstoneRuns* tombstones() { return complete_above_ ? &tombstones_ : nullptr; }

 private:
  struct Generation {
    std::map<Bytes, Timestamp, std::less<>> newest;    // by key
    std::vector<std::pair<Bytes, Timestamp>> unsorted;  // noted since somebody asked: sorted only if anybody does
    Timestamp highest;
    size_t bytes = 0;
  };
  void begin_generation();
  static const Bytes* find(Generation& generation, const env::KeySpan& span, Timestamp ts);
  static void sort(Generation& generation);

  size_t keys_max_;
  std::optional<Timestamp> complete_above_;  // nullopt: not started
  Generation now_;
  Generation before_;
  TombstoneRuns tombstones_;
};

}  // namespace ddb::mvcc
