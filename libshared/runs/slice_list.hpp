// The slices of a layer, in chunks that successive manifests share (LS14).
#pragma once

#include <ranges>
#include <span>
#include <vector>

#include "runs/layer_figures.hpp"
#include "runs/slice.hpp"

namespace ddb::runs {

/// Disjoint slices in key order. Chunks are immutable: a copy takes a pointer for each, and a change makes new ones in place of
/// those that it touches. A change ends all views and references.
class SliceList {
  struct Lookup {
    const SliceList* list;
    const SlicePtr& operator()(uint32_t number) const { return (*list)[number]; }
  };

 public:
  static constexpr size_t chunk_max = 256;  // slices; unless it is the only one, a chunk has at least a quarter of that
  using View = std::ranges::transform_view<std::ranges::iota_view<uint32_t, uint32_t>, Lookup>;

  size_t size() const { return parts_.empty() ? 0 : parts_.back().end; }
  bool empty() const { return parts_.empty(); }
  const SlicePtr& operator[](size_t number) const;
  /// The slices with the numbers [first, end); none if `end` is lower.
  View view(size_t first, size_t end) const;

  /// The number of slices that end at or below `key`.
  size_t ending_by(BytesView key) const;
  /// The same, but quicker if `guess` is right.
  size_t ending_by(BytesView key, size_t guess) const;
  /// The number of slices that start below `end`; of all, if that is empty.
  size_t starting_below(BytesView end) const;

  /// Without an id.
  LayerFigures figures() const;
  /// The slices of the runs with these ids, which ascend; in key order.
  std::vector<const Slice*> of_runs(std::span<const uint64_t> ids) const;
  /// The slices of the chunks that `other` does not share, in key order.
  std::vector<const Slice*> unshared_with(const SliceList& other) const;
  /// The slices that `other` does not have, in key order.
  std::vector<const Slice*> missing_in(const SliceList& other) const;

  /// Puts `slices` in the place of those with the numbers [first, end). The keys must stay in order.
  void replace(size_t first, size_t end, std::span<const SlicePtr> slices);

 private:
  struct Chunk;
  struct Part {
    std::shared_ptr<const Chunk> chunk;
    size_t first = 0;  // it has the slices with the numbers [first, end)
    size_t end = 0;
  };

  std::vector<Part>::const_iterator part_of(size_t number) const;
  size_t count_while(const auto& holds) const;

  std::vector<Part> parts_;
};

}  // namespace ddb::runs
