// Takes a uniform sample of a table in one pass, and summarizes it.
//
// A row is in the sample if the hash of its key begins with `level` zero bits (codec::is_sampled). The level starts at zero and
// rises whenever the sample is full, so the ranges send a few thousand rows for each doubling of the table.
#pragma once

#include <functional>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "sql/parse/schema.hpp"
#include "sql/statistics/table_statistics.hpp"

namespace ddb::sql {

/// Reads committed rows, each page in a transaction of its own. `between_pages` may wait, and ends the pass by an error.
/// Errors: of env::KvTxn, and bad_data.
Result<TableStatistics> sample_table(env::Kv& kv, const Table& table, const std::function<Result<void>()>& between_pages);

/// A checksum of what sample_table() looks at. It changes with the table's columns and indexes.
uint32_t sampled_shape(const Table& table);

}  // namespace ddb::sql
