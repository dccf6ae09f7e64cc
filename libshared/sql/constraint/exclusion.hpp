// Checks a row against an exclusion constraint. deferred_unique.hpp says when.
#pragma once

#include <span>
#include <vector>

#include "sql/row/rows.hpp"
#include "sql/schema_text/index_descriptor.hpp"

struct sqlite3;

namespace ddb::sql {

/// The columns that it reads and those that tell rows apart: ids, or rowid_column.
std::vector<uint32_t> columns_read_by(const Exclusion& exclusion, const Table& table);
/// What tells a row apart from all others.
std::vector<ValueView> row_identity(const Table& table, const RowView& row);
/// The keys of the row with this identity and then those of one that conflicts with it. Empty: there is no such row, or no conflict.
Result<std::vector<Value>> find_conflict(const Exclusion& exclusion, sqlite3* db, const Table& table,
                                         std::span<const Value> identity);

}  // namespace ddb::sql
