// Answers a read of many spans (R7), and follows index entries to their rows (R8).
#pragma once

#include "range/evaluate_read.hpp"
#include "range/latches.hpp"

namespace ddb::range {

struct BatchContext {
  env::State& state;
  const replica::DataRecord& record;
  const env::KeySpan& range;
  const ReadLimits& limits;
  mvcc::KeySampler* sampler = nullptr;        // gets the keys that are examined; may be null
  mvcc::TombstoneRuns* tombstones = nullptr;  // R9; may be null
  // These are null for a read at a closed timestamp (F13).
  mvcc::TimestampCache* floor = nullptr;
  const Latches* latches = nullptr;
  const Riders* riders = nullptr;
};

/// Reads spans in their order until a limit is reached, and raises the floor of what it has read. A span stays unread if it has a lock
/// that may commit at or below read_ts. Errors: too_old, usage, bad_data.
proto::RangeReply evaluate_batch(const BatchContext& context, const proto::ReadRequest& request);

}  // namespace ddb::range
