// Draws weighted samples of the rows in runs: evenly spaced blocks of all layers, less the rows that newer layers hide.
#pragma once

#include <functional>
#include <optional>

#include "lmdb/engine.hpp"
#include "lmdb/run_view.hpp"

namespace ddb::lmdb {

/// It goes on after a failed read, so that the disk is asked for all missing blocks at once.
class RunSampler {
 public:
  /// `view` and `request` outlive it.
  RunSampler(RunView& view, const SampleRequest& request, std::function<void(const SampledRow&)> visit);

  /// The smallest span with all requested rows that are still in the tree; nullopt: there are none.
  std::optional<env::KeySpan> tree_span() const;
  /// Visits a row that was drawn from the tree, if it still counts.
  void offer_of_tree(const SampledRow& row);
  /// Visits the rows of the runs. Errors: as runs::Reader's, also of earlier calls.
  Result<Sampled> sample();

 private:
  /// What a slice has of the requested span.
  struct Part {
    size_t layer;  // position in the manifest
    runs::Slice slice;
  };

  std::vector<Part> find_parts();
  void visit_block(const Part& part, uint32_t number, double weight);
  void offer(SampledRow row, size_t layer);
  bool note(const auto& result);

  RunView& view_;
  const SampleRequest& request_;
  const env::KeySpan keys_;
  const std::function<void(const SampledRow&)> visit_;
  std::optional<runs::MergeCursor> newer_;  // over the layers before `layer_`, at the first entry at or above `sought_`
  size_t layer_ = 0;
  Bytes sought_;
  Result<void> status_;
};

}  // namespace ddb::lmdb
