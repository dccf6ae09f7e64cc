// Tells short queries from those that may be reports, by what the optimizer knows anyway.
#pragma once

#include <cstdint>

#include "sql/optimize/rewrite.hpp"

namespace ddb::sql::optimize {

/// A read of fewer rows costs less than the planning of batches.
constexpr uint64_t long_read_rows = 2000;

/// False if keys or a LIMIT seem to keep all reads short, or if the query only passes a table on. A table without statistics
/// counts as large.
bool may_have_long_reads(Rewrite& rewrite);

/// True if SQLite can return the block's first rows before it has read the others.
bool streams_rows(Rewrite& rewrite, const Block& block);

}  // namespace ddb::sql::optimize
