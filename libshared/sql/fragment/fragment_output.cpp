#include "sql/fragment/fragment_output.hpp"

namespace ddb::sql {

Result<void> FragmentOutput::append(size_t fragment, std::span<const env::KeyValue> pairs) {
  if (pairs.empty()) return {};
  Bytes block;
  for (const env::KeyValue& pair : pairs) append_pair(block, {pair.key, pair.value});
  const auto extent = file_.append(block);
  if (!extent) return std::unexpected(extent.error());
  Part& part = parts_[fragment];
  part.blocks.push_back(*extent);
  part.pairs += pairs.size();
  part.bytes += block.size();
  return {};
}

Result<std::optional<SpillPair>> FragmentOutput::Reader::next() {
  if (offset_ == block_.size()) {
    if (blocks_.empty()) return std::nullopt;
    if (auto read = file_->read(blocks_.front(), block_); !read) return std::unexpected(read.error());
    blocks_ = blocks_.subspan(1);
    offset_ = 0;
  }
  BytesView rest = BytesView{block_}.substr(offset_);
  const SpillPair pair = take_pair(rest);
  offset_ = block_.size() - rest.size();
  return pair;
}

}  // namespace ddb::sql
