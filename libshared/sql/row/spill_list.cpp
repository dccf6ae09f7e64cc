#include "sql/row/spill_list.hpp"

#include <algorithm>

#include "base/assert.hpp"

namespace ddb::sql {

Result<void> SpillList::push(BytesView item) {
  if (tail_.size() > SpillFile::buffer_bytes) {
    const auto extent = file_.append(tail_);
    if (!extent) return std::unexpected(extent.error());
    blocks_.push_back({written_, *extent});
    written_ = size();
    tail_.clear();
    tail_starts_.clear();
  }
  tail_starts_.push_back(tail_.size());
  append_pair(tail_, {{}, item});
  return {};
}

void SpillList::truncate(size_t count) {
  if (count >= size()) return;
  while (!blocks_.empty() && blocks_.back().first >= count) blocks_.pop_back();
  written_ = std::min(written_, count);
  const size_t in_tail = count - written_;
  tail_.resize(in_tail == 0 ? 0 : tail_starts_[in_tail]);
  tail_starts_.resize(in_tail);
}

Result<BytesView> SpillList::Reader::at(size_t index) {
  DDB_ASSERT(index < list_.size());
  if (index >= list_.written_) {
    BytesView rest = BytesView{list_.tail_}.substr(list_.tail_starts_[index - list_.written_]);
    return take_pair(rest).value;
  }
  const Block& block = *std::prev(std::ranges::upper_bound(list_.blocks_, index, {}, &Block::first));
  if (offset_ != block.extent.offset) {
    offset_.reset();
    items_.clear();
    if (auto read = list_.file_.read(block.extent, block_); !read) return std::unexpected(read.error());
    for (BytesView rest = block_; !rest.empty();) items_.push_back(take_pair(rest).value);
    offset_ = block.extent.offset;
  }
  return items_[index - block.first];
}

}  // namespace ddb::sql
