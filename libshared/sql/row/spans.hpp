// Where the rows and entries of tables lie.
#pragma once

#include "env/kv.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Everything a table has: its rows and all of its indexes.
env::KeySpan table_span(const Table& table);
env::KeySpan index_span(const Table& table, const Index& index);
/// All keys that begin so.
env::KeySpan span_of_prefix(Bytes prefix);

/// How many keys of the span there are; the ranges count them.
Result<uint64_t> count_keys(env::KvTxn& txn, const env::KeySpan& span);

}  // namespace ddb::sql
