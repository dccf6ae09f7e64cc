// The background work on a store's runs, a transaction at a time: merges, and the removal of the tree that they replace.
#pragma once

#include <atomic>
#include <optional>

#include "lmdb/run_store.hpp"

namespace ddb::lmdb {

/// Flusher's, unless a function says otherwise. No flush may have unpublished runs meanwhile.
class RunMerger {
 public:
  explicit RunMerger(RunStore& store) : store_{store} {}

  /// Takes one step, if there is any to take. A full disk is no error: the step is left for a later call. bad_data, io.
  Result<void> step(bool is_short_of_space);
  /// Instead of a step.
  void pause() { is_busy_ = false; }
  /// Whether the last call of step() has taken one, so that more may be due. Any thread.
  bool is_busy() const { return is_busy_; }

  /// Begins a merge of all layers at the next step, which frees the space of all deleted rows. Any thread.
  void request_full_merge() { is_requested_ = true; }
  /// True from that request until the merge has ended, or has found no space.
  bool is_in_full_merge() const { return is_requested_ || (is_busy_ && full_merge_); }

 private:
  Result<bool> take_step(bool is_short_of_space);
  void plan(runs::Draft& draft, bool is_short_of_space);
  Result<bool> merge(const RunStore::ManifestPtr& manifest, bool is_short_of_space);
  Result<void> replace_tree(const runs::Manifest& manifest);
  Result<bool> clear_tree(const runs::Manifest& manifest, bool is_short_of_space);

  RunStore& store_;
  std::atomic<bool> is_busy_ = false;
  std::atomic<bool> is_requested_ = false;
  std::optional<uint64_t> full_merge_;  // the newest layer of the merge that was requested
  size_t turn_ = 0;                     // merges take turns, so that a large one does not hold up small ones
};

}  // namespace ddb::lmdb
