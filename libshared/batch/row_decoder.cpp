#include "batch/row_decoder.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "codec/group_key.hpp"
#include "codec/item.hpp"

namespace ddb::batch {

namespace {

using ItemType = codec::Unpacker::Type;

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
  codec::Item item;
  uint64_t taken = 0;  // items, of which the first is the table's version
  for (Column& column : columns_) {
    const uint64_t place = uint64_t{column.source.column.cell} + 1;
    if (place >= header.number) {
      if (!add_default(column)) return false;
      continue;
    }
    for (; taken <= place; ++taken) {
      item = reader.next();
      if (!reader.ok() || item.holds_items()) return false;
    }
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
