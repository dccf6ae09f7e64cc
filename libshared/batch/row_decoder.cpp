#include "batch/row_decoder.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "codec/group_key.hpp"
#include "codec/item.hpp"

namespace ddb::batch {

namespace {

using ItemType = codec::Unpacker::Type;

/// The size of an item by its first byte; zero: that does not tell. Passing a cell by this table takes no branch on its type.
constexpr auto item_sizes = [] {
  std::array<uint8_t, 256> sizes{};
  for (size_t tag = 0; tag < sizes.size(); ++tag) {
    if (tag <= 0x7f || tag >= 0xe0 || tag == 0xc0) sizes[tag] = 1;                          // small integers, NULL
    if (tag >= 0xa0 && tag <= 0xbf) sizes[tag] = static_cast<uint8_t>(1 + tag % 32);        // short texts
    if (tag >= 0xca && tag <= 0xd3) sizes[tag] = static_cast<uint8_t>(1 + (1 << tag % 4));  // numbers
  }
  return sizes;
}();

/// Returns the row's size if no cell is at this offset.
[[gnu::noinline]] size_t end_of_item(BytesView row, size_t at) {
  codec::ItemReader reader{row, at};
  return !reader.next().holds_items() && reader.ok() ? reader.at() : row.size();
}

/// False: rows hold no such item.
[[gnu::always_inline]] inline bool add_item(VectorBuilder& values, const codec::Item& item) {
  switch (item.type) {
    case ItemType::integer:
      values.add_integer(static_cast<int64_t>(item.number));
      return item.negative || std::in_range<int64_t>(item.number);
    case ItemType::real: values.add(Cell::of_real(std::bit_cast<double>(item.number))); return true;
    case ItemType::str: values.add(Cell::of_text(item.bytes)); return true;
    case ItemType::bin: values.add(Cell{.type = Type::blob, .bytes = item.bytes}); return true;
    case ItemType::nil: values.add(Cell{}); return true;
    default: return false;
  }
}

}  // namespace

RowDecoder::RowDecoder(std::span<const ColumnSource> sources) {
  Rows order = all_rows(static_cast<uint32_t>(sources.size()));
  std::ranges::sort(order, {}, [&](uint32_t position) { return sources[position].column.cell; });
  columns_.reserve(order.size());
  for (const uint32_t position : order) {
    columns_.push_back({sources[position], position});
    reads_keys_ |= sources[position].column.part.has_value();
  }
}

bool RowDecoder::add(BytesView key, BytesView row) {
  ++size_;
  if (columns_.empty()) return true;
  if (reads_keys_ && codec::is_stored_in_group(key)) key = logical_key_ = codec::logical_key(key);
  codec::ItemReader reader{row};
  const codec::Item header = reader.next();
  if (header.type != ItemType::array || header.number == 0) return false;
  size_t at = reader.at();
  uint64_t passed = 0;  // items, of which the first is the table's version
  for (Column& column : columns_) {
    const uint64_t place = uint64_t{column.source.column.cell} + 1;
    if (place >= header.number) {
      if (!add_default(column)) return false;
      continue;
    }
    for (; passed < place && at < row.size(); ++passed) {
      const uint8_t size = item_sizes[static_cast<uint8_t>(row[at])];
      at = size != 0 ? at + size : end_of_item(row, at);
    }
    codec::ItemReader cell{row, at};
    const codec::Item item = cell.next();
    if (!cell.ok()) return false;
    const bool is_in_key = item.type == ItemType::nil && column.source.column.part;
    if (!(is_in_key ? add_key_part(column, key) : add_item(column.values, item))) return false;
  }
  return true;
}

/// The row was written before the column was added.
bool RowDecoder::add_default(Column& column) {
  const Bytes& missing = column.source.column.missing;
  codec::ValueView value;
  if (!missing.empty() && !(default_.open(missing) && default_.read(0, value))) return false;
  column.values.add(value);
  return true;
}

bool RowDecoder::add_key_part(Column& column, BytesView key) {
  uint64_t table = 0;
  uint64_t index = 0;
  if (!codec::take_key_prefix(key, table, index)) return false;
  for (uint32_t part = 0; part < *column.source.column.part; ++part) {
    // Every ascending part begins with a byte below 0x80.
    const bool is_descending = !key.empty() && static_cast<uint8_t>(key.front()) >= 0x80;
    if (codec::skip_key_part(key, is_descending).empty()) return false;
  }
  const auto value = codec::take_key_part(key, {.descending = column.source.shape.descending});
  if (!value) return false;
  const auto* integer = std::get_if<int64_t>(&*value);
  if (integer == nullptr) column.values.add(codec::to_view(*value));
  else if (column.source.shape.real) column.values.add(Cell::of_real(static_cast<double>(*integer)));
  else column.values.add_integer(*integer);
  return true;
}

Chunk RowDecoder::finish() {
  Chunk chunk{std::exchange(size_, 0), std::vector<Vector>(columns_.size())};
  for (Column& column : columns_) chunk.columns[column.position] = column.values.finish();
  return chunk;
}

}  // namespace ddb::batch
