#include "sql/row/second_keys.hpp"

#include <utility>

#include "sql/row/rows.hpp"

namespace ddb::sql {

Result<void> add_second_keys(Reader& reader, const Table& table, std::vector<Bytes>& keys) {
  if (table.second.empty() || table.second_state == IndexState::delete_only) return {};
  const auto stored = reader.get(keys);
  if (!stored) return std::unexpected(stored.error());
  for (size_t i = 0; i < stored->size(); ++i) {
    if (!(*stored)[i]) continue;
    const auto row = decode_stored(table, keys[i], *(*stored)[i]);
    auto key = row ? row_key(table.second.front(), {row->rowid, views(*row)}) : std::unexpected(row.error());
    if (!key) return std::unexpected(key.error());
    keys.push_back(*std::move(key));
  }
  return {};
}

}  // namespace ddb::sql
