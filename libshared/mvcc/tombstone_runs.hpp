// Runs of deleted keys that scans have passed, so that later scans skip each with one seek (R9). A job queue has such a run
// before its first row, until old versions are collected.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"

namespace ddb::mvcc {

/// The newest version of each key in [start, end) is a tombstone at or below `since`. The bounds are stored keys (key.hpp), and
/// never separate the versions of a key.
struct TombstoneRun {
  Bytes start;
  Bytes end;
  Timestamp since;
};

/// A cache of up to `runs_max` disjoint runs. Its owner reports every new version of the range. One thread.
class TombstoneRuns {
 public:
  static constexpr size_t runs_max = 256;

  /// A scan records a run after three times `stride` tombstones, which is at least 1.
  explicit TombstoneRuns(size_t stride) : stride_{stride} {}

  /// Cuts the key out of its run.
  void written(BytesView user_key);
  void clear() { entries_.clear(); }
  size_t size() const { return entries_.size(); }
  /// Forgets the runs that were not used since the last call.
  void age();
  /// Of the heap, about.
  size_t bytes() const;

  class Scan;

 private:
  struct Entry {
    TombstoneRun run;
    uint64_t used = 0;  // by clock_
  };
  std::vector<Entry>::iterator first_ending_above(BytesView key);
  std::vector<Entry>::iterator find(BytesView encoded);
  void add(TombstoneRun run);

  size_t stride_;
  std::vector<Entry> entries_;  // ascending
  uint64_t clock_ = 0;
  uint64_t aged_at_ = 0;  // by clock_
};

/// Follows one scan, in either direction, which must call tombstone() or end_run() for every key and end_run() at its end.
///
/// At either end `stride` tombstones or more stay out of the run. In a queue or a stack they are the newest, and would make the
/// whole run useless for snapshots that are a moment older.
class TombstoneRuns::Scan {
 public:
  /// `runs`: null if nothing is to be skipped or recorded. No key may be written during the scan.
  Scan(TombstoneRuns* runs, Timestamp read_ts) : runs_{runs}, read_ts_{read_ts} {}

  /// The key's newest version is a tombstone at or below `deleted`, which is not above read_ts. Returns the run around the key if
  /// the scan may skip it, valid until the next call.
  const TombstoneRun* tombstone(BytesView encoded, Timestamp deleted);
  void end_run() {
    if (steps_ > 0) record();
  }

 private:
  void cover(BytesView start, BytesView end);
  void record();

  TombstoneRuns* const runs_;
  const Timestamp read_ts_;
  size_t steps_ = 0;  // tombstones and skipped runs since the last live key
  TombstoneRun passed_;
  std::optional<TombstoneRun> checkpoint_;  // passed_ at the last multiple of the stride
  std::optional<TombstoneRun> settled_;     // and at the one before
};

}  // namespace ddb::mvcc
