#include "codec/selected_row.hpp"

#include <algorithm>
#include <bit>
#include <span>

#include "codec/crc.hpp"
#include "codec/pack.hpp"

namespace ddb::codec {

bool is_sampled(BytesView key, uint32_t level) {
  // A checksum alone is linear, and would pick consecutive keys in a pattern.
  uint64_t hash = (uint64_t{crc32c(key)} + 1) * 0x9e3779b97f4a7c15;
  hash = (hash ^ hash >> 32) * 0xbf58476d1ce4e5b9;
  return std::cmp_greater_equal(std::countl_zero(hash), level);
}

bool SelectedRow::read_default(const SelectColumn& column, ValueView& value) {
  value = {};
  return column.missing.empty() || (default_.open(column.missing) && default_.read(0, value));
}

bool SelectedRow::read_key(uint32_t part, ValueView& value) {
  if (key_values_.empty()) {
    uint64_t table = 0;
    uint64_t index = 0;
    if (!take_key_prefix(key_, table, index)) return false;
  }
  key_values_.reserve(selection_.key.size());
  while (key_values_.size() <= part) {
    const SelectKeyPart& shape = selection_.key[key_values_.size()];
    auto taken = take_key_part(key_, {.collation = Collation::binary, .descending = shape.descending});
    if (!taken) return false;
    const auto* integer = std::get_if<int64_t>(&*taken);
    if (shape.real && integer != nullptr) taken = static_cast<double>(*integer);
    key_values_.push_back(*std::move(taken));
  }
  value = to_view(key_values_[part]);
  return true;
}

std::optional<BytesView> SelectedRow::project() {
  if (!selection_.cells) return whole_;
  const std::vector<uint32_t>& cells = *selection_.cells;
  const auto end = std::ranges::lower_bound(cells, row_.cells());
  const uint32_t count = end == cells.begin() ? 0 : *std::prev(end) + 1;
  // Nearly all rows have the header of the row before them.
  if (projected_ != std::pair{count + 1, row_.version()}) {
    projected_ = {count + 1, row_.version()};
    scratch_.clear();
    Packer packer{scratch_};
    packer.array(projected_.first);
    packer.u64(projected_.second);
    header_bytes_ = scratch_.size();
  }
  constexpr char packed_nil = '\xc0';
  size_t size = header_bytes_;
  uint32_t next = 0;
  for (const uint32_t id : std::span{cells.begin(), end}) {
    if (id < next) continue;
    const BytesView cell = row_.encoded(id);
    if (cell.empty()) return std::nullopt;
    const size_t skipped = id - std::exchange(next, id + 1), at = std::exchange(size, size + skipped + cell.size());
    if (scratch_.size() < size) scratch_.resize(size);
    std::ranges::copy(cell, std::fill_n(scratch_.data() + at, skipped, packed_nil));
  }
  return BytesView{scratch_.data(), size};
}

}  // namespace ddb::codec
