// What rows and entries lack in the table that they are made for.
#pragma once

#include <vector>

#include "env/kv.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/index_entries.hpp"

namespace ddb::sql {

/// Of these, made of rows of `from` for `table`, which is of `schema`, those that are not there yet. exists: one under the same key belongs
/// to another row, be it among these, or there from before or by a writer; message and hint as of unique_violation().
Result<std::vector<env::Write>> missing_writes(const Schema& schema, const Table& from, const Table& table, env::KvTxn& txn,
                                               std::vector<IndexEntry> entries);

}  // namespace ddb::sql
