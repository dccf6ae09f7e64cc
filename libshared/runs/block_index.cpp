#include "runs/block_index.hpp"

#include "base/below.hpp"

namespace ddb::runs {

void BlockIndex::Builder::add(BytesView separator, uint32_t end) {
  separators_.append(separator);
  append_u32(slots_, end);
  append_u32(slots_, static_cast<uint32_t>(separators_.size()));
}

std::optional<BlockIndex> BlockIndex::decode(Bytes payload, uint32_t blocks, uint32_t data_bytes) {
  if (blocks == 0 || payload.size() < blocks * slot_bytes) return std::nullopt;
  const size_t separators_bytes = payload.size() - blocks * slot_bytes;
  BlockIndex index{std::move(payload), blocks};
  for (uint32_t block = 0; block < blocks; ++block) {
    if (index.offset(block) >= index.offset(block + 1)) return std::nullopt;
    if (index.separator_start(block) > index.separator_start(block + 1)) return std::nullopt;
  }
  if (index.offset(blocks) != data_bytes || index.separator_start(blocks) != separators_bytes) return std::nullopt;
  if (!index.separator(0).empty()) return std::nullopt;
  return index;
}

BytesView BlockIndex::separator(uint32_t block) const {
  const uint32_t start = separator_start(block);
  return {payload_.data() + blocks_ * slot_bytes + start, separator_start(block + 1) - start};
}

uint32_t BlockIndex::blocks_below(BytesView key) const {
  uint32_t low = 0, high = blocks_;
  while (low < high) {
    const uint32_t middle = low + (high - low) / 2;
    if (is_below(separator(middle), key)) low = middle + 1;
    else high = middle;
  }
  return low;
}

uint32_t BlockIndex::block_of(BytesView key) const {
  const uint32_t below = blocks_below(key);
  return below < blocks_ && separator(below) == key ? below : below - 1;
}

}  // namespace ddb::runs
