// With regional clocks, a leader holds back a reply until the versions that it tells of are past (RC4 in ../regional/README.md).
#pragma once

#include "env/clock.hpp"
#include "proto/range.hpp"
#include "range/leader_floors.hpp"
#include "range/task.hpp"
#include "regional/clock.hpp"
#include "replica/data_record.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

/// Sends the reply now, or has the host send it later. Call it only while the clock is on.
void reply_when_past(replica::MachineHost& host, const regional::Clock& clock, const replica::DataRecord& record,
                     LeaderFloors& floors, const Task& task, const proto::RangeReply& what);

/// Returns true if all versions of the range are past. Promises need that, because replicas and gateways answer without waiting.
bool is_all_past(const regional::Clock& clock, const LeaderFloors& floors, Instant now);

}  // namespace ddb::range
