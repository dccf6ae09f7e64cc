// Keeps the segments of a store's replicas valid, and within a budget. README.md has the rules.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <utility>

#include "env/clock.hpp"
#include "env/kv.hpp"
#include "env/state.hpp"

namespace ddb::mvcc {

struct Segment;
class RangeColumns;

/// The memory that all RangeColumns of one store share (CC6). It belongs to the store's thread.
class ColumnCache {
 public:
  struct Options {
    size_t bytes_max = 0;
    uint32_t segment_work = 2048;    // Segment::work at which a new segment ends; at least 1
    std::function<Instant()> now{};  // empty: no time passes
  };
  struct Counts {
    uint64_t cached_rows = 0;   // that scans have taken from the cache
    uint64_t decoded_rows = 0;  // and from table `data`
    uint64_t patched_keys = 0;
    uint64_t evictions = 0;
  };

  explicit ColumnCache(Options options) : options_{std::move(options)} {}
  ColumnCache(const ColumnCache&) = delete;
  ColumnCache& operator=(const ColumnCache&) = delete;

  const Options& options() const { return options_; }
  size_t bytes() const { return bytes_; }
  const Counts& counts() const { return counts_; }
  Counts& counts() { return counts_; }

 private:
  friend class RangeColumns;
  struct Entry {
    std::shared_ptr<Segment> segment;
    RangeColumns* owner = nullptr;
    size_t bytes = 0;
    Instant used{};
  };
  using Entries = std::list<Entry>;

  Instant now() const { return options_.now ? options_.now() : Instant{}; }
  bool admits(size_t more_bytes);
  void trim();

  const Options options_;
  Entries entries_;  // the least recently used first
  size_t bytes_ = 0;
  uint64_t contests_ = 0;  // offers that had to displace a segment in use
  Counts counts_;
};

/// The cached segments of one replica, whether it leads or not. Those of one member (GR6) are disjoint. Keys are encoded.
class RangeColumns {
 public:
  explicit RangeColumns(std::shared_ptr<ColumnCache> cache) : cache_{std::move(cache)} {}
  RangeColumns(const RangeColumns&) = delete;
  RangeColumns& operator=(const RangeColumns&) = delete;
  ~RangeColumns() { drop({}); }

  ColumnCache& cache() const { return *cache_; }

  /// Returns the member's first segment that ends above `key`, or null. It counts as used if it contains the key.
  std::shared_ptr<const Segment> find(uint64_t member, BytesView key);
  /// Replaces the segments that this one overlaps. Nothing may have been applied since it was read. False: there is no room.
  bool offer(std::shared_ptr<Segment> segment);

  /// CC1: call it with the writes of every entry.
  void invalidate(const env::WriteBatch& writes) {
    if (!members_.empty()) mark_dirty(writes);
  }
  /// Drops the segments of all members that overlap a span of stored keys.
  void drop(const env::KeySpan& stored);
  /// Drops one that find() has returned.
  void erase(const Segment& segment);

 private:
  using Segments = std::map<BytesView, ColumnCache::Entries::iterator>;  // by their ends

  void mark_dirty(const env::WriteBatch& writes);
  void mark_dirty(uint64_t member, Segments& segments, BytesView stored_key);
  void drop(Segments& segments, const env::KeySpan& stored);
  Segments::iterator erase(Segments& segments, Segments::iterator at);

  const std::shared_ptr<ColumnCache> cache_;
  std::map<uint64_t, Segments> members_;
};

}  // namespace ddb::mvcc
