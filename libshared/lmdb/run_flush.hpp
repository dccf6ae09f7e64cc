// The flush of a store that has runs (LS2). Its steps are, in this order:
//
//   merges, if these lag (LS8); cuts of deleted spans (LS9); one unpublished run of table `data` each;
//   a FlushJob of the other tables, whose first transaction publishes the runs and cuts
#pragma once

#include <memory>
#include <optional>

#include "lmdb/run_merger.hpp"

namespace ddb::lmdb {

class RunFlush final : public Flush {
 public:
  /// The first three outlive it.
  RunFlush(FlushContext& context, RunStore& store, RunMerger& merger, std::shared_ptr<const Memtable> memtable, FlushPoint point,
           const FlushJob::Slice& slice, bool is_short_of_space);

  Result<bool> step() override;
  bool has_begun() const override { return rest_ && rest_->has_begun(); }
  bool done() const override { return rest_ && rest_->done(); }
  bool sliced() const override;

 private:
  Result<bool> advance();
  Result<void> begin();
  Result<void> cut_gaps();
  Result<void> write_run();
  void begin_rest();

  FlushContext& context_;
  RunStore& store_;
  RunMerger& merger_;
  const std::shared_ptr<const Memtable> memtable_;
  const FlushPoint point_;
  const FlushJob::Slice slice_;
  const bool is_short_of_space_;
  const std::unique_ptr<runs::Source> rows_;  // at the first one that is in no run yet
  size_t merge_steps_ = 0;
  RunStore::ManifestPtr before_;
  std::optional<runs::Draft> draft_;
  uint64_t layer_ = 0;
  runs::ManifestChange change_;
  std::optional<FlushJob> rest_;
};

}  // namespace ddb::lmdb
