// Finds the spans that a flush leaves without rows, so that it can cut them instead of writing their tombstones (LS9).
#pragma once

#include <vector>

#include "runs/merge_cursor.hpp"

namespace ddb::runs {

/// Returns spans, in order, in which `table` has no row, and passes at least `bytes_min` of tombstones and hidden entries.
/// `changes` is the memtable, which `table` includes. It looks only around a sample of its tombstones. Errors: as Reader's.
Result<std::vector<env::KeySpan>> find_gaps(Source& changes, MergeCursor& table, uint64_t bytes_min);

}  // namespace ddb::runs
