#include "codec/row.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "codec/item.hpp"
#include "codec/pack.hpp"

namespace ddb::codec {

namespace {

struct PackValue {
  Packer& packer;
  void operator()(std::monostate) const { packer.nil(); }
  void operator()(int64_t integer) const { packer.i64(integer); }
  void operator()(double real) const { packer.f64(real); }
  void operator()(std::string_view text) const { packer.str(text); }
  void operator()(BlobView blob) const { packer.bin(blob.bytes); }
};

/// Of a packed cell, or a little more.
size_t usual_size(const ValueView& cell) {
  if (const auto* integer = std::get_if<int64_t>(&cell)) return *integer >> 32 != 0 ? 9 : *integer > 127 ? 5 : 1;
  if (const auto* text = std::get_if<std::string_view>(&cell)) return text->size() + 5;
  if (const auto* blob = std::get_if<BlobView>(&cell)) return blob->bytes.size() + 5;
  return is_null(cell) ? 1 : 9;
}

/// Rows hold no other items than these.
[[gnu::always_inline]] inline Item take_cell(ItemReader& reader) {
  using Type = Unpacker::Type;
  const Item item = reader.next();
  const bool is_integer = item.type == Type::integer && (item.negative || item.number <= static_cast<uint64_t>(INT64_MAX));
  if (!is_integer && item.type != Type::nil && item.type != Type::str && item.type != Type::bin && item.type != Type::real) reader.fail();
  return item;
}

}  // namespace

std::unexpected<Error> damaged_cells() { return fail(Code::bad_data, "a stored row is damaged"); }

Bytes encode_row(uint64_t version, std::span<const ValueView> cells) {
  size_t bytes = 2;
  for (const ValueView& cell : cells) bytes += usual_size(cell);
  Bytes row;
  if (bytes > row.capacity()) row.reserve(bytes);
  append_row(row, version, cells);
  return row;
}

void append_row(Bytes& out, uint64_t version, std::span<const ValueView> cells) {
  Packer packer{out};
  packer.array(static_cast<uint32_t>(cells.size() + 1));
  packer.u64(version);
  for (const auto& cell : cells) std::visit(PackValue{packer}, cell);
}

Result<void> RowReader::open(BytesView row) {
  ItemReader reader{row};
  const Item items = reader.next();
  const Item version = reader.next();
  const bool fits = items.type == Unpacker::Type::array && items.number > 0 && version.type == Unpacker::Type::integer && !version.negative;
  if (!reader.ok() || !fits) return damaged_cells();
  row_ = row;
  version_ = version.number;
  cells_ = static_cast<uint32_t>(items.number - 1);
  const size_t most = std::min<size_t>(cells_, row.size()) + 1;  // each takes a byte
  if (offsets_.size() < most) offsets_.resize(most);
  found_ = 0;
  offsets_[0] = static_cast<uint32_t>(reader.at());
  return {};
}

/// Passes the cells before `id`. False: one of them is damaged.
[[gnu::always_inline]] inline bool RowReader::find(uint32_t id) {
  for (ItemReader reader{row_, offsets_[found_]}; found_ < id;) {
    take_cell(reader);
    if (!reader.ok()) return false;
    offsets_[++found_] = static_cast<uint32_t>(reader.at());
  }
  return true;
}

bool RowReader::read(uint32_t id, ValueView& value) {
  if (id >= cells_) {
    value.emplace<std::monostate>();
    return true;
  }
  if (!find(id)) return false;
  ItemReader reader{row_, offsets_[id]};
  const Item item = take_cell(reader);
  if (!reader.ok()) return false;
  if (id == found_) offsets_[++found_] = static_cast<uint32_t>(reader.at());
  switch (item.type) {
    case Unpacker::Type::integer: value.emplace<int64_t>(static_cast<int64_t>(item.number)); break;
    case Unpacker::Type::str: value.emplace<std::string_view>(item.bytes.data(), item.bytes.size()); break;
    case Unpacker::Type::bin: value.emplace<BlobView>(item.bytes); break;
    case Unpacker::Type::real: value.emplace<double>(std::bit_cast<double>(item.number)); break;
    default: value.emplace<std::monostate>();
  }
  return true;
}

Result<ValueView> RowReader::cell(uint32_t id) {
  Result<ValueView> value;
  if (!read(id, *value)) value = damaged_cells();
  return value;
}

BytesView RowReader::encoded(uint32_t id) {
  return find(id + 1) ? BytesView{row_.data() + offsets_[id], offsets_[id + 1] - offsets_[id]} : BytesView{};
}

}  // namespace ddb::codec
