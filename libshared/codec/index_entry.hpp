// Finds the row that an index entry points to, without the schema. sql/row/index_entries.hpp has the format.
#pragma once

#include <cstdint>

#include "base/bytes.hpp"

namespace ddb::codec {

/// The row's key without its prefix, borrowed from `key` or `value`. Empty: the entry is damaged.
BytesView row_parts_of_entry(BytesView key, BytesView value, uint32_t index_columns);

}  // namespace ddb::codec
