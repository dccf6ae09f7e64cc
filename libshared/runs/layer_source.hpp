// A cursor over the slices of one layer.
#pragma once

#include "runs/reader.hpp"

namespace ddb::runs {

/// It reads only blocks that belong to its slices, because the others may have been freed (LS5).
class LayerSource final : public Source {
 public:
  /// All arguments outlive it. On its way up it may stop at `end` (empty: no bound), to save a read.
  LayerSource(Reader& reader, const Layer& layer, BytesView end) : reader_{reader}, layer_{layer}, end_{end} {}

  void seek(BytesView key) override { first_from(slices_before(key), key); }
  void seek_before(BytesView key) override { last_before(layer_.slices.starting_below(key), key); }
  void seek_newer(BytesView key, uint64_t timestamp) override;
  void next() override;
  void prev() override;
  bool may_hold(const Probe& probe) override;
  void expect_scan() override { streak_ = scan_blocks_min; }

 private:
  static constexpr size_t scan_blocks_min = 6;
  /// Lookups in key order count as a scan if they skip fewer blocks than this: a piece then costs the disk less than its needed blocks.
  static constexpr uint32_t scan_stride_max = 8;

  /// The outcome of a move within one slice.
  enum class Move : uint8_t { arrived, left_slice, failed };

  const Slice& slice() const { return *opened_; }
  bool is_beyond_end(BytesView key) const { return !end_.empty() && key >= end_; }
  size_t slices_before(BytesView key) { return sought_slice_ = layer_.slices.ending_by(key, sought_slice_); }
  void first_from(size_t number, BytesView key);
  void last_before(size_t slices, BytesView key);
  Move seek_in_slice(BytesView key);
  Move seek_before_in_slice(BytesView key);
  Move settle_up();
  Move step_down();
  Move arrive(const Entry& entry, bool may_be_outside);
  Move arrive_in_block();
  Move arrive_in_tree();
  bool open(size_t number);
  bool load(uint32_t block, bool is_forward);
  void read_ahead(uint32_t block, bool is_forward);

  Reader& reader_;
  const Layer& layer_;
  const BytesView end_;
  size_t streak_ = 0;  // of blocks that were loaded one after the other
  size_t sought_slice_ = 0;
  size_t slice_ = 0;
  const Slice* opened_ = nullptr;            // the one with that number
  std::unique_ptr<Source> tree_;             // once a slice of the tree was met
  std::shared_ptr<const BlockIndex> index_;  // of the slice; null: not loaded, or it is of the tree
  std::shared_ptr<const Block> block_;       // of the slice; may be null
  uint32_t block_number_ = 0;
  bool has_block_number_ = false;  // in this slice; its block may have been missed
  size_t entry_number_ = 0;
  PieceId asked_;  // the last piece from which it has read ahead
};

}  // namespace ddb::runs
