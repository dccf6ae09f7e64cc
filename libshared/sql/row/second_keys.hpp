// The keys that rows have in their table's second copy (Table::second).
#pragma once

#include <vector>

#include "sql/parse/schema.hpp"
#include "sql/row/reader.hpp"

namespace ddb::sql {

/// Appends them to the rows' own keys, if there is such a copy. Around the exchange, neighbouring schema versions read different copies,
/// so FOR UPDATE has to mark both (P13, GR9). Errors: of Reader and row_key(); bad_data.
Result<void> add_second_keys(Reader& reader, const Table& table, std::vector<Bytes>& keys);

}  // namespace ddb::sql
