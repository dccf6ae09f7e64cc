// Writes the runs and manifests of a store, and tells each reader the manifest of its snapshot.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>

#include "lmdb/flush.hpp"
#include "runs/draft.hpp"

namespace ddb::lmdb {

/// Flusher's, unless a function says otherwise. What is published is always asked of LMDB, because a commit may last although it has
/// reported an error. Errors: as WriteTxn's.
class RunStore {
 public:
  using ManifestPtr = std::shared_ptr<const runs::Manifest>;

  /// `context` outlives it; a shrink gives it other contents.
  RunStore(const std::optional<FlushContext>& context, const runs::Sizes& sizes, Incarnation incarnation)
      : context_{context}, sizes_{sizes}, last_id_{incarnation.value << 32} {}

  const FlushContext& context() const { return *context_; }
  const runs::Sizes& sizes() const { return sizes_; }
  /// Any thread. It reads more than one row only at the start, and for a snapshot that is two manifests behind.
  Result<ManifestPtr> manifest_of(const ReadTxn& txn);

  /// Discards what was never published (LS2), and returns the manifest on which the next draft must be based.
  Result<ManifestPtr> begin_change();
  runs::Draft draft_of(const runs::Manifest& manifest);
  /// Returns what publishes the draft, when it is written to a transaction.
  runs::ManifestChange prepare(ManifestPtr before, runs::Draft& draft);
  /// Stores either or both in one transaction.
  Result<void> store(const runs::BuiltRun* built, const runs::ManifestChange& change);
  /// One synced transaction, which may use the reserve (A7); `write` may be called twice. Earlier releases refuse the store then.
  Result<void> commit(const std::function<Result<void>(WriteTxn&)>& write);

  /// While a flush has a draft, nobody else may change the runs, or replace the environment. Any thread.
  void set_flushing(bool is_flushing) { is_flushing_ = is_flushing; }
  bool is_flushing() const { return is_flushing_; }

 private:
  Result<void> try_commit(const std::function<Result<void>(WriteTxn&)>& write);

  const std::optional<FlushContext>& context_;
  const runs::Sizes sizes_;
  uint64_t last_id_;  // each start has its own ids (LS6)
  std::atomic<bool> is_flushing_ = false;
  std::mutex mutex_;
  std::array<ManifestPtr, 2> known_;  // under mutex_: those before and after the last change
};

}  // namespace ddb::lmdb
