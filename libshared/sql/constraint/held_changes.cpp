#include "sql/constraint/held_changes.hpp"

#include <algorithm>
#include <iterator>
#include <vector>

#include "codec/key.hpp"
#include "codec/row.hpp"
#include "sql/row/spill_queue.hpp"

namespace ddb::sql {

namespace {

/// A stored change has these cells, and then the values of the old row and of the new one.
enum HeldCell : uint8_t { table_cell, beyond_cell, old_rowid_cell, new_rowid_cell, first_value_cell };

/// Spilled runs expect keys that begin with the id of a table.
Bytes key_of_held(uint64_t number) {
  Bytes key;
  codec::append_prefix_id(key, 1);
  codec::append_prefix_id(key, number);
  return key;
}

Result<void> pass_held(BytesView stored, const std::function<Result<void>(const HeldChanges::Change&)>& take) {
  const auto owned = unpack_values(stored);
  if (!owned) return std::unexpected(owned.error());
  std::vector<ValueView> cells;
  std::ranges::transform(*owned, std::back_inserter(cells), [](const Value& value) { return codec::to_view(value); });
  const auto* const old_rowid = std::get_if<int64_t>(&cells[old_rowid_cell]);
  const auto* const new_rowid = std::get_if<int64_t>(&cells[new_rowid_cell]);
  const auto values = std::span<const ValueView>{cells}.subspan(first_value_cell);
  const size_t width = old_rowid != nullptr && new_rowid != nullptr ? values.size() / 2 : values.size();
  const RowView before{old_rowid != nullptr ? *old_rowid : 0, values.first(width)};
  const RowView after{new_rowid != nullptr ? *new_rowid : 0, values.last(width)};
  return take({.table = static_cast<uint64_t>(std::get<int64_t>(cells[table_cell])),
               .before = old_rowid != nullptr ? &before : nullptr,
               .after = new_rowid != nullptr ? &after : nullptr,
               .beyond = std::get<int64_t>(cells[beyond_cell]) != 0});
}

}  // namespace

Result<void> HeldChanges::add(const Change& change, const SpillPolicy& policy) {
  std::vector<ValueView> cells{static_cast<int64_t>(change.table), int64_t{change.beyond}};
  for (const RowView* const row : {change.before, change.after})
    cells.push_back(row != nullptr ? ValueView{row->rowid} : ValueView{});
  for (const RowView* const row : {change.before, change.after})
    if (row != nullptr) cells.insert(cells.end(), row->values.begin(), row->values.end());
  by_number_.put(key_of_held(size_++), codec::encode_row(0, cells));
  return by_number_.make_room(policy);
}

Result<void> HeldChanges::for_each(const std::function<Result<void>(const Change&)>& take) const {
  const Bytes end = key_of_held(size_);
  Result<void> taken;
  by_number_.visit({{}, end}, false, [&](BytesView, const BufferedWrite& entry) {
    taken = pass_held(entry.value, take);
    return taken.has_value();
  });
  return taken ? by_number_.status() : taken;
}

}  // namespace ddb::sql
