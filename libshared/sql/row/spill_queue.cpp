#include "sql/row/spill_queue.hpp"

#include "base/assert.hpp"
#include "codec/row.hpp"

namespace ddb::sql {

Result<void> SpillQueue::push(SpillPair pair) {
  if (back_.size() > SpillFile::buffer_bytes) {
    if (auto written = write_back(); !written) return written;
  }
  append_pair(back_, pair);
  ++size_;
  return {};
}

Result<void> SpillQueue::write_back() {
  if (back_.empty()) return {};
  if (file_ == nullptr) file_ = std::make_unique<SpillFile>(use_, memory_bytes_);
  const auto extent = file_->append(back_);
  if (!extent) return std::unexpected(extent.error());
  blocks_.push_back(*extent);
  back_.clear();
  return {};
}

Result<void> SpillQueue::flush() {
  auto written = write_back();
  back_.shrink_to_fit();
  return written;
}

Result<void> SpillQueue::read_front() {
  Bytes block;
  if (blocks_.empty()) {
    block.swap(back_);
  } else if (auto read = file_->read(blocks_[next_block_], block); !read) {
    return read;
  } else if (++next_block_ == blocks_.size()) {
    file_.reset();
    blocks_.clear();
    next_block_ = 0;
  }
  front_.swap(block);
  popped_bytes_ = 0;
  return {};
}

Result<SpillPair> SpillQueue::pop() {
  DDB_ASSERT(!empty());
  if (popped_bytes_ == front_.size()) {
    if (auto read = read_front(); !read) return std::unexpected(read.error());
  }
  BytesView rest = BytesView{front_}.substr(popped_bytes_);
  const SpillPair pair = take_pair(rest);
  popped_bytes_ = front_.size() - rest.size();
  --size_;
  return pair;
}

Result<void> SpillQueue::push_row(std::span<const codec::Value> row) { return push({{}, pack_values(row)}); }

Result<std::vector<std::vector<codec::Value>>> SpillQueue::pop_rows(size_t rows_max) {
  constexpr size_t bytes_max = 2 << 20;
  std::vector<std::vector<codec::Value>> rows;
  for (size_t bytes = 0; !empty() && rows.size() < rows_max && bytes < bytes_max;) {
    const auto pair = pop();
    auto row = pair ? unpack_values(pair->value) : std::unexpected(pair.error());
    if (!row) return std::unexpected(row.error());
    bytes += pair->value.size() + row->size() * sizeof(codec::Value);
    rows.push_back(*std::move(row));
  }
  return rows;
}

Bytes pack_values(std::span<const codec::Value> values) {
  std::vector<codec::ValueView> cells;
  cells.reserve(values.size());
  for (const codec::Value& value : values) cells.push_back(codec::to_view(value));
  return codec::encode_row(0, cells);
}

Result<std::vector<codec::Value>> unpack_values(BytesView packed) {
  codec::RowReader cells;
  if (auto opened = cells.open(packed); !opened) return std::unexpected(opened.error());
  std::vector<codec::Value> values;
  values.reserve(cells.cells());
  for (uint32_t i = 0; i < cells.cells(); ++i) {
    codec::ValueView cell;
    if (!cells.read(i, cell)) return codec::damaged_cells();
    values.push_back(codec::to_owned(cell));
  }
  return values;
}

}  // namespace ddb::sql
