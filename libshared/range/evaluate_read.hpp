// What a read answers, at the leader, once nothing it must see is on its way (R1-R6).
#pragma once

#include "env/state.hpp"
#include "mvcc/column_cache.hpp"
#include "mvcc/key_sampler.hpp"
#include "mvcc/timestamp_cache.hpp"
#include "proto/range.hpp"
#include "range/data_state.hpp"
#include "range/evaluate_commit.hpp"

namespace ddb::range {

/// One answer, whatever the client asks for.
struct ReadLimits {
  uint32_t rows_max = 1 << 16;
  uint32_t bytes_max = 8 << 20;      // of a page; of the values of point reads: too_long beyond
  uint32_t versions_max = 1 << 17;   // keys looked at: a page over erased rows ends there, perhaps empty
  uint32_t selected_max = 1 << 15;   // the same of a scan that selects: many more keys than rows, all in one step of the store
};

/// What a replica keeps in memory for its reads.
struct ReadAids {
  mvcc::KeySampler* passed;    // gets the keys that a scan which selects comes by; may be null
  mvcc::RecentWrites* recent;  // spares a scan for changes the walk over all rows (J4); may be null
  mvcc::RangeColumns& columns;
  const Riders* riders = nullptr;  // P18; may be null
};

/// R5: the error of a read below the threshold.
std::optional<Error> too_old(const proto::ReadRequest& request, const replica::DataRecord& record);

/// Raises the floor of what it read. Locked: another's lock may commit at or below read_ts (R2). Errors: too_old,
/// too_long, bad_data.
///
/// K6, a read that locks rows: any lock of another's is in the way, since it would be one at commit; and where the key has
/// changed since read_ts, it wants a later timestamp, unless read_ts is a `fresh` one (zero: it is not). So does a read without a
/// timestamp that meets a lock.
Verdict evaluate_read(env::State& state, const proto::ReadRequest& request, const replica::DataRecord& record, const ReadLimits& limits,
                      Timestamp fresh, mvcc::TimestampCache& floor, const ReadAids& aids);

/// The same at a time that is closed, on any replica: nobody can commit below it any more, so no floor has to rise (F13). Not for an
/// update, nor as of now.
proto::RangeReply evaluate_closed_read(env::State& state, const proto::ReadRequest& request, const replica::DataRecord& record,
                                       const ReadLimits& limits, const ReadAids& aids);

}  // namespace ddb::range
