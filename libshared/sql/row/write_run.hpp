// One sorted file of a write buffer that has outgrown memory.
#pragma once

#include <algorithm>
#include <vector>

#include "env/span.hpp"
#include "sql/row/buffered_write.hpp"
#include "sql/row/sorted_file.hpp"

namespace ddb::sql {

/// Versions by key, and those of a key newest first, with a Bloom filter in memory. Not thread-safe. Errors: as of SortedFile.
class WriteRun {
 public:
  class Cursor;

  /// `level`: how often its versions have been merged. `keys`: about how many will be added.
  WriteRun(int level, size_t keys);

  /// In the order of the file, before finish().
  Result<void> add(BytesView key, const BufferedWrite& write);
  Result<void> finish() { return file_.finish(); }
  const Result<void>& status() const { return file_.status(); }

  /// Hides the versions from `sequence` on, for good. It writes nothing, so it works on a full disk.
  void undo_to(uint64_t sequence) { end_ = std::min(end_, sequence); }
  /// True if all versions are hidden, or there are none.
  bool empty() const { return end_ <= begin_; }
  /// False: it has no unchecked version from `sequence` on; with `erased`, no such erase.
  bool may_have_unchecked(uint64_t sequence, bool erased) const { return sequence < (erased ? erased_end_ : unchecked_end_); }
  /// False: it has no version of the key with this hash_of().
  bool may_have(uint64_t hash) const { return (filter_[word_of(hash)] & bits_of(hash)) == bits_of(hash); }
  static uint64_t hash_of(BytesView key) { return std::hash<BytesView>{}(key); }

  int level() const { return level_; }
  size_t versions() const { return versions_; }

 private:
  static uint64_t bits_of(uint64_t hash) {
    return 1ULL << (hash & 63) | 1ULL << (hash >> 6 & 63) | 1ULL << (hash >> 12 & 63) | 1ULL << (hash >> 18 & 63);
  }
  size_t word_of(uint64_t hash) const { return (hash >> 32) * filter_.size() >> 32; }

  const int level_;
  SortedFile file_{MemoryUse::transaction};
  MemoryReservation memory_{MemoryUse::transaction};
  std::vector<uint64_t> filter_;
  Bytes encoded_;
  size_t versions_ = 0;
  uint64_t begin_ = UINT64_MAX;  // visible versions have sequence numbers in [begin_, end_)
  uint64_t end_ = 0;
  uint64_t unchecked_end_ = 0;
  uint64_t erased_end_ = 0;
};

/// A position at a visible version. The run must outlive it.
class WriteRun::Cursor {
 public:
  /// It only sees versions whose sequence number is below `end`, and is invalid outside `bounds`, which must outlive it.
  Cursor(WriteRun& run, uint64_t end, env::Bounds bounds = {})
      : file_{&run.file_}, at_{run.file_}, end_{std::min(end, run.end_)}, bounds_{bounds} {}

  /// Moves to the newest version of `wanted`. False: it has none, and the position is undefined.
  bool find(BytesView wanted);
  /// Moves to the newest version of the first key that is at least `start`.
  void seek(BytesView start);
  /// Moves to the newest version of the last key below `end`; an empty `end` is no bound.
  void seek_before(BytesView end);
  /// Moves to the next older version, or else to the next key.
  void next();

  bool valid() const { return at_.valid() && bounds_.contains(key()); }
  BytesView key() const { return at_.pair().key; }
  uint64_t sequence() const;
  void read(BufferedWrite& write) const;

 private:
  void skip_hidden();

  SortedFile* file_;
  SortedFile::Cursor at_;
  uint64_t end_;
  env::Bounds bounds_;
};

}  // namespace ddb::sql
