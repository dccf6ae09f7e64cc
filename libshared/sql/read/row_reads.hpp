// Reads and locks the rows of a cursor's page by their keys.
#pragma once

#include <optional>
#include <vector>

#include "base/result.hpp"
#include "sql/read/cursor_page.hpp"
#include "sql/read/cursor_source.hpp"

namespace ddb::sql {

/// Reads rows that go into `page`, and notes there if they lack columns. `is_last`: the look-up has no further keys to read.
Result<std::vector<std::optional<Bytes>>> read_rows_for(const CursorSource& source, ReadPage& page,
                                                        const std::vector<Bytes>& keys, bool is_last);
/// One multi-get for what is left of a page of entries.
Result<void> load_rows_of_entries(const CursorSource& source, const CursorPage& page);
/// K5, P13.
Result<void> lock_page(const CursorSource& source, const CursorPage& page);

}  // namespace ddb::sql
