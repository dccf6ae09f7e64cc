#include "codec/selected_cells.hpp"

#include "base/rule.hpp"
#include "codec/archive.hpp"

namespace ddb::codec {

env::Cells cells_of_columns(const std::vector<SelectColumn>& columns) {
  env::Cells cells = env::least_cells;
  for (const SelectColumn& column : columns) cells |= env::cell_bit(column.cell);
  return cells;
}

env::Cells cells_of_selection(BytesView select) {
  const auto selection = decode<Selection>(select);
  if (!selection) return env::all_cells;
  env::Cells cells = DDB_KEEPS("CV3") ? cells_of_columns(selection->columns) : env::least_cells;
  if (!selection->cells) return selection->totals.empty() ? env::all_cells : cells;
  for (const uint32_t cell : *selection->cells) cells |= env::cell_bit(cell);
  return cells;
}

}  // namespace ddb::codec
