// The cells that a statement depends on when it reads some columns of a table (CV1).
#pragma once

#include <cstdint>
#include <span>

#include "env/kv.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// `columns`: ids, or rowid_column. A generated column stands for all cells, because it may have to be computed from the others.
inline env::Cells cell_mask(const Table& table, std::span<const uint32_t> columns) {
  env::Cells cells = env::least_cells;
  for (const uint32_t id : columns) {
    if (id == rowid_column) continue;
    const Column* const column = table.column(id);
    cells |= column != nullptr && column->generated == Generated::no ? env::cell_bit(id) : env::all_cells;
  }
  return cells;
}

}  // namespace ddb::sql
