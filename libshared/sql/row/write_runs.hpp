// The part of a write buffer that is on disk: a small log-structured merge tree.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "sql/row/write_run.hpp"

namespace ddb::sql {

/// Each run has only newer versions than the runs before it. Eight runs of one level are merged into one of the next.
/// Not thread-safe. A failed write changes nothing; a failed read gives too few versions, and shows in status().
class WriteRuns {
 public:
  using KeyTest = std::function<bool(BytesView key)>;

  bool empty() const { return runs_.empty(); }
  Result<void> status() const;

  /// Appends a finished run.
  void add(std::unique_ptr<WriteRun> run) { runs_.push_back(std::move(run)); }
  /// Merges full levels. Versions that were replaced before the sequence number `oldest_needed` are dropped.
  Result<void> compact(uint64_t oldest_needed, const SpillPolicy& policy);
  /// Forgets the versions from `sequence` on.
  void undo_to(uint64_t sequence);
  /// Drops the keys that pass the test, which must treat all keys of a table alike.
  Result<void> remove(const KeyTest& unwanted, const SpillPolicy& policy);

  /// The newest version of `key` below the sequence number `end`, or null. It is valid until the next call.
  const BufferedWrite* find(BytesView key, uint64_t end);
  /// Visits the newest version below the sequence number `end` of each key. Returns false if the visitor has stopped it.
  bool visit(env::Bounds bounds, bool reverse, uint64_t end, const WriteVisitor& visitor) const;
  /// Visits at least the keys whose newest version is unchecked, not older than `sequence` and, with `erased`, an erase.
  void visit_unchecked(uint64_t sequence, bool erased, const WriteVisitor& visitor) const;
  /// At least one key of each table that has any.
  std::vector<Bytes> table_samples() const;

 private:
  Result<void> rewrite(size_t first, size_t count, uint64_t oldest_needed, const KeyTest& unwanted, const SpillPolicy& policy);

  std::vector<std::unique_ptr<WriteRun>> runs_;
  BufferedWrite found_;
};

/// The keys that begin with the same table id as `key`.
env::KeySpan span_of_table(BytesView key);

}  // namespace ddb::sql
