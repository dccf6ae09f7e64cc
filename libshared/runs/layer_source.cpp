#include "runs/layer_source.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "env/span.hpp"

namespace ddb::runs {

/// The versions of one row may be in several slices.
bool LayerSource::may_hold(const Probe& probe) {
  for (const SlicePtr& one : layer_.slices.view(slices_before(probe.key), layer_.slices.size())) {
    if (one->keys.start > probe.key && !one->keys.start.starts_with(stem_of(probe.key))) break;
    const Run& run = one->run;
    if (run.is_tree()) return true;
    if (!run.may_have_times(probe.oldest, probe.newest)) continue;
    const auto passes = reader_.may_hold(run, probe.hash);
    if (!passes) {
      fail_with(passes.error());
      break;
    }
    if (*passes) return true;
  }
  return false;
}

void LayerSource::seek_newer(BytesView key, uint64_t timestamp) {
  const auto slices = layer_.within(key, end_);
  const auto newer = std::ranges::find_if(slices, [&](const SlicePtr& one) { return one->run.newest > timestamp; });
  if (newer == slices.end()) stand_at({});
  else seek(std::max<BytesView>(key, (*newer)->keys.start));
}

void LayerSource::next() {
  if (index_) ++entry_number_;
  else tree_->next();
  if ((index_ ? settle_up() : arrive_in_tree()) == Move::left_slice) first_from(slice_ + 1, {});
}

void LayerSource::prev() {
  if (!index_) tree_->prev();
  if ((index_ ? step_down() : arrive_in_tree()) == Move::left_slice) last_before(slice_, slice().keys.start);
}

void LayerSource::first_from(size_t number, BytesView key) {
  for (; number < layer_.slices.size() && !is_beyond_end(layer_.slices[number]->keys.start); ++number) {
    if (!open(number) || seek_in_slice(std::max<BytesView>(key, slice().keys.start)) != Move::left_slice) return;
  }
  stand_at({});
}

/// Among the first `slices` slices, which all start below `key`.
void LayerSource::last_before(size_t slices, BytesView key) {
  for (; slices > 0; --slices) {
    const BytesView end = layer_.slices[slices - 1]->keys.end;
    if (!open(slices - 1) || seek_before_in_slice(end.empty() ? key : std::min(key, end)) != Move::left_slice) return;
  }
  stand_at({});
}

LayerSource::Move LayerSource::seek_in_slice(BytesView key) {
  if (!index_) {
    tree_->seek(key);
    return arrive_in_tree();
  }
  if (!load(index_->block_of(key), true)) return Move::failed;
  entry_number_ = block_->lower_bound(key);
  return settle_up();
}

LayerSource::Move LayerSource::seek_before_in_slice(BytesView key) {
  if (!index_) {
    tree_->seek_before(key);
    return arrive_in_tree();
  }
  if (!load(index_->blocks_below(key) - 1, false)) return Move::failed;
  entry_number_ = block_->lower_bound(key);
  return step_down();
}

/// Goes to the next block if the position is behind the last entry of this one.
LayerSource::Move LayerSource::settle_up() {
  if (entry_number_ == block_->size()) {
    const uint32_t following = block_number_ + 1;
    if (following >= slice().end_block || is_beyond_end(index_->separator(following))) return Move::left_slice;
    if (!load(following, true)) return Move::failed;
    entry_number_ = 0;
  }
  return arrive_in_block();
}

LayerSource::Move LayerSource::step_down() {
  if (entry_number_ == 0) {
    if (block_number_ <= slice().first_block) return Move::left_slice;
    if (!load(block_number_ - 1, false)) return Move::failed;
    entry_number_ = block_->size();
  }
  --entry_number_;
  return arrive_in_block();
}

LayerSource::Move LayerSource::arrive(const Entry& entry, bool may_be_outside) {
  if (may_be_outside && !env::bounds(slice().keys).contains(entry.key) && DDB_KEEPS("LS1")) return Move::left_slice;
  stand_at(entry);
  return Move::arrived;
}

LayerSource::Move LayerSource::arrive_in_block() {
  return arrive((*block_)[entry_number_], block_number_ == slice().first_block || block_number_ + 1 == slice().end_block);
}

LayerSource::Move LayerSource::arrive_in_tree() {
  if (tree_->valid()) return arrive(tree_->entry(), true);
  const auto error = tree_->take_error();
  if (error) fail_with(*error);
  return error ? Move::failed : Move::left_slice;
}

bool LayerSource::open(size_t number) {
  if (number == slice_ && index_) return true;
  slice_ = number;
  opened_ = layer_.slices[number].get();
  index_.reset();
  block_.reset();
  has_block_number_ = false;
  if (slice().run.is_tree()) {
    if (!tree_) tree_ = reader_.storage().tree();
    return true;
  }
  auto index = reader_.index(slice().run);
  if (index) index_ = *std::move(index);
  else fail_with(index.error());
  return index_ != nullptr;
}

bool LayerSource::load(uint32_t block, bool is_forward) {
  if (block_ && block == block_number_) return true;
  const uint32_t edge = is_forward ? slice().first_block - 1 : slice().end_block;
  const uint32_t last = std::exchange(has_block_number_, true) ? block_number_ : edge;
  const uint32_t stride = is_forward ? block - last : last - block;  // huge if it goes the other way
  if (stride != 0) streak_ = stride <= scan_stride_max ? streak_ + 1 : 0;
  const bool is_scanned = streak_ > scan_blocks_min;
  if (is_scanned) read_ahead(block, is_forward);
  block_.reset();
  block_number_ = block;
  auto loaded = reader_.block(slice().run, *index_, block, is_scanned);
  if (loaded) block_ = *std::move(loaded);
  else fail_with(loaded.error());
  return block_ != nullptr;
}

/// Asks for the block's piece and the next two. Near the end of a slice, these are the next slice's index and first piece.
void LayerSource::read_ahead(uint32_t block, bool is_forward) {
  constexpr uint32_t pieces_ahead = 2;
  const Run& run = slice().run;
  const PieceId here{run.id, index_->offset(block) / run.piece_bytes};
  if (std::exchange(asked_, here) == here) return;
  const uint32_t left =
      is_forward ? run.pieces_of(slice().end_byte) - 1 - here.number : here.number - slice().first_byte / run.piece_bytes;
  Storage& storage = reader_.storage();
  for (uint32_t i = 0; i <= std::min(left, pieces_ahead); ++i)
    storage.read_ahead({run.id, is_forward ? here.number + i : here.number - i});
  if (!is_forward || left >= pieces_ahead || slice_ + 1 == layer_.slices.size()) return;
  const Slice& following = *layer_.slices[slice_ + 1];
  if (following.run.is_tree() || is_beyond_end(following.keys.start)) return;
  for (const uint32_t offset : {following.run.data_bytes, following.first_byte})
    storage.read_ahead({following.run.id, offset / following.run.piece_bytes});
}

}  // namespace ddb::runs
