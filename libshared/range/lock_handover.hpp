// The handover carries a range's row locks to whoever serves their keys next: a new leader, a right half, or a merged range (K12,
// K24).
//
// It decides what to send and when, and adopts what it receives. LockSuccession keeps the received locks until this replica
// leads.
#pragma once

#include <optional>
#include <vector>

#include "base/ids.hpp"
#include "proto/range.hpp"
#include "proto/wire.hpp"
#include "range/data_command.hpp"
#include "range/lock_succession.hpp"
#include "range/row_locks.hpp"
#include "range/task.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

class LockHandover {
 public:
  using Heir = replica::Machine::Heir;

  /// `copies` is RowLockOptions::copies.
  LockHandover(replica::MachineHost& host, RowLocks& row_locks, bool copies)
      : host_{host}, row_locks_{row_locks}, copies_{copies} {}

  /// As Machine::bequest().
  std::optional<proto::PeerBody> bequest(Heir heir);
  /// Receives locks from another replica. `from` is zero after a split or merge on this store.
  void hear_of_locks(ReplicaId from, const proto::LockTable& table);
  /// K12: adopts the received locks. Call it when this replica has become the leader.
  void inherit();

  /// K24: sends the followers a copy of long-held locks, if one is due. Call it at each tick of the leader.
  void copy_locks();
  /// K24: returns true while copy_locks() may have something to send, so the range must not rest.
  bool needs_ticks() const { return copies_ && (!row_locks_.empty() || succession_.has_copy()); }

  /// Follows an applied command, and returns what became of the tasks that waited for rows. `own` says that this leader has
  /// proposed it.
  RowLocks::Changes follow_rows(const CommandBody& applied, bool own);
  /// After a split has become visible, sets the locks of the right half aside for bequest(). Returns the tasks that waited for
  /// them.
  std::vector<TaskId> shrink_rows();

 private:
  void tell_followers(const proto::LockTable& table);

  replica::MachineHost& host_;
  RowLocks& row_locks_;
  LockSuccession succession_;
  std::vector<proto::RowLock> split_off_;  // the locks beyond the last split
  bool split_lately_ = false;              // since the last shrink_rows()
  const bool copies_;
};

}  // namespace ddb::range
