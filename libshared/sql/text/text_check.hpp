// Whether the parts of a full-text table agree: rows, entries and totals.
#pragma once

#include <cstdint>

#include "base/result.hpp"
#include "sql/text/totals.hpp"

namespace ddb::sql {

/// Of entries in any order. Only to be compared within one process.
struct EntrySum {
  uint64_t hash = 0;

  void add(const env::KeyValue& entry);
  bool operator==(const EntrySum&) const = default;
};

struct TextCheck {
  EntrySum entries;
  bool totals_fit = false;  // the number of rows, and that of the positions in all entries
};

/// Reads all of the table. Errors: as of Reader, and bad_data.
Result<TextCheck> check_text(Reader& reader, const Table& table);

}  // namespace ddb::sql
