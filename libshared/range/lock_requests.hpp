// These functions say what each kind of request does with a range's row locks (K5 to K8, K16, K19, K21, K22).
//
// They wake and answer nobody. The caller does that, by the RowLocks::Changes that it gets.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>

#include "base/bytes.hpp"
#include "env/clock.hpp"
#include "env/kv.hpp"
#include "mvcc/reader.hpp"
#include "proto/range.hpp"
#include "range/data_command.hpp"
#include "range/evaluate_commit.hpp"
#include "range/leader_floors.hpp"
#include "range/row_locks.hpp"
#include "range/task.hpp"
#include "replica/data_record.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

// Reads that lock.

/// K6, P16, P20: returns true if the read may move to a later timestamp.
inline bool may_move(const proto::ReadRequest& read) { return read.update_id || read.wants_newest || read.wants_current; }

/// K5: returns the mode in which the read has to lock the key, or `none`. A key that cannot be read counts as a row; the read
/// will report it.
env::LockMode mode_wanted(mvcc::Reader& reader, const proto::ReadRequest& read, const Bytes& key);

enum class RowLocking : uint8_t {
  done,    // the task has its rows, except for those in Task::busy
  waits,   // it will be among the RowLocks::Changes
  missed,  // it has to wait for the disk
};

/// K5: locks the rows of a task that is a read with an update_id. The error is the reply with which the task has to end.
std::expected<RowLocking, proto::RangeReply> lock_rows(replica::MachineHost& host, const replica::DataRecord& record,
                                                       const LeaderFloors& floors, RowLocks& row_locks, TaskId id, Task& task);

/// K22: sets Task::lock_floor once a read has its locks. Returns true if the read has to move to a fresh timestamp first, where
/// it sees the commits of their earlier holders.
bool passes_holders(const LeaderFloors& floors, RowLocks& row_locks, Task& task);

/// K16: validates the earlier keys of a read that has moved, at its new timestamp. If that fails, the coordinator repeats it and
/// gets the reason.
bool validate_earlier(const CommitContext& context, const env::KeySpan& range, const Task& task);

// Writes.

/// K8: returns whom a commit or prepare has to give way to. `existing` is a key that it inserts, and that has a row; that only
/// waits for a transaction that may delete the row.
std::optional<proto::GiveWay> held_up(const RowLocks& row_locks, const proto::RangeRequestBody& request,
                                      const Bytes* existing = nullptr);

/// K21: call it after all other checks of the request. `command` is what a commit or prepare is about to propose, and null for a
/// validation.
std::optional<proto::UnprovenLock> prove_locks(RowLocks& row_locks, const proto::RangeRequestBody& request,
                                               const CommandBody* command);

/// K7: releases the rows that an answered request has written. An older program takes a failed request for the end of
/// its transaction, and loses its locks.
RowLocks::Changes unlock_written(RowLocks& row_locks, const proto::RangeRequestBody& request, const proto::RangeReply& reply,
                                 Instant now);

}  // namespace ddb::range
