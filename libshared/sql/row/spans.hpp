// Where the rows and entries of tables lie.
#pragma once

#include "env/kv.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Everything that a table has outside of groups: its rows and all of its indexes.
env::KeySpan table_span(const Table& table);
env::KeySpan index_span(const Table& table, const Index& index);
/// A span for its rows, and one for each index.
std::vector<env::KeySpan> row_and_index_spans(const Table& table);
/// All keys that begin so.
env::KeySpan span_of_prefix(Bytes prefix);

/// How many keys of the span there are; the ranges count them.
Result<uint64_t> count_keys(env::KvTxn& txn, const env::KeySpan& span);
/// The same for each of 1 to env::batch_spans_max spans. Those with few keys share one round trip.
/// The span of a grouped table must come alone.
Result<std::vector<uint64_t>> count_keys_of_each(env::KvTxn& txn, const std::vector<env::KeySpan>& spans);

}  // namespace ddb::sql
