// Collects the row locks from the leaders of all ranges (K5).
#pragma once

#include "client/cluster.hpp"
#include "client/scheduler.hpp"

namespace ddb::client {

/// Of the span, in the order of keys; no more than `most`. `awaited`: only of rows that somebody waits for.
/// Errors: unavailable, where a range does not answer in time.
Result<std::vector<proto::RowLock>> row_locks(ClusterClient& cluster, Scheduler& scheduler, const env::KeySpan& span,
                                              uint32_t most, bool awaited);

}  // namespace ddb::client
