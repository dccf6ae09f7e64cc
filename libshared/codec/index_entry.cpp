#include "codec/index_entry.hpp"

#include "codec/key.hpp"
#include "codec/row.hpp"

namespace ddb::codec {

BytesView row_parts_of_entry(BytesView key, BytesView value, uint32_t index_columns) {
  if (!value.empty()) {
    RowReader cells;
    if (!cells.open(value)) return {};
    const auto first = cells.cells() > 0 ? cells.cell(0) : ValueView{};
    if (!first) return {};
    if (const auto* parts = std::get_if<BlobView>(&*first)) return parts->bytes;
  }
  uint64_t table = 0;
  uint64_t index = 0;
  if (!take_key_prefix(key, table, index)) return {};
  for (uint32_t i = 0; i < index_columns && !key.empty(); ++i) {
    const bool descending = static_cast<uint8_t>(key.front()) >= 0x80;  // every ascending part begins with a lower byte
    if (skip_key_part(key, descending).empty()) return {};
  }
  return key;
}

}  // namespace ddb::codec
