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

/// A cell. Rows hold no other items than these.
[[gnu::always_inline]] inline ValueView take_value(ItemReader& reader) {
  const Item item = reader.next();
  switch (item.type) {
    case Unpacker::Type::integer:
      if (!item.negative && item.number > static_cast<uint64_t>(INT64_MAX)) reader.fail();
      return static_cast<int64_t>(item.number);
    case Unpacker::Type::nil: return {};
    case Unpacker::Type::str: return std::string_view{item.bytes};
    case Unpacker::Type::bin: return BlobView{item.bytes};
    case Unpacker::Type::real: return std::bit_cast<double>(item.number);
    default: reader.fail(); return {};
  }
}

std::unexpected<Error> damaged() { return fail(Code::bad_data, "a stored row is damaged"); }

}  // namespace

Bytes encode_row(uint64_t version, std::span<const ValueView> cells) {
  Bytes row;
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
  if (!reader.ok() || !fits) return damaged();
  row_ = row;
  version_ = version.number;
  cells_ = static_cast<uint32_t>(items.number - 1);
  offsets_.clear();
  offsets_.push_back(static_cast<uint32_t>(reader.at()));
  return {};
}

Result<ValueView> RowReader::cell(uint32_t id) {
  if (id >= cells_) return ValueView{};
  ItemReader reader{row_, offsets_[std::min<size_t>(id, offsets_.size() - 1)]};
  while (id >= offsets_.size()) {
    take_value(reader);
    if (!reader.ok()) return damaged();
    offsets_.push_back(static_cast<uint32_t>(reader.at()));
  }
  const ValueView value = take_value(reader);
  if (!reader.ok()) return damaged();
  if (id + 1 == offsets_.size()) offsets_.push_back(static_cast<uint32_t>(reader.at()));
  return value;
}

Result<BytesView> RowReader::encoded(uint32_t id) {
  if (auto value = cell(id); !value) return std::unexpected(value.error());
  return row_.substr(offsets_[id], offsets_[id + 1] - offsets_[id]);
}

}  // namespace ddb::codec
