// The orphan watch finds work that its driver seems to have left: locks and records of transactions (V4), and frozen ranges (M3).
//
// It goes by this leader's clock, because the records have no times (A4). It reports to the host, which starts the recovery.
#pragma once

#include <map>
#include <optional>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "env/clock.hpp"
#include "env/disk_wait.hpp"
#include "proto/postponed.hpp"
#include "proto/range.hpp"
#include "range/data_command.hpp"
#include "range/sweeper.hpp"
#include "replica/data_record.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

class OrphanWatch {
 public:
  /// `patience` is DataOptions::pending_patience.
  OrphanWatch(replica::MachineHost& host, const replica::DataRecord& record, const SweepOptions& sweep, Duration patience)
      : host_{host}, record_{record}, patience_{patience}, sweeper_{sweep} {}

  /// M3: reports the range if it has been frozen for too long. Call it at each tick of the leader.
  void watch_freeze();
  /// V4: looks at the next piece of locks and records. Call it at each tick of a leader that is not barred.
  void watch_transactions();
  /// Forgets the renewals and the sweep when leadership is lost.
  void end_term();

  /// Notes an applied prepare of this leader, which may have written a PENDING record.
  void note_prepared(const PrepareCommand& prepare);
  /// V4: notes a repeated prepare. At the anchor, that is how a coordinator says that it is at work.
  void note_renewal(const proto::PrepareRequest& prepare);
  /// V4: returns true if the record was not renewed for too long. This leader has heard all renewals since `term_began`.
  bool is_abandoned(const proto::RecoverRequest& request, Instant term_began) const;
  /// J3: returns the timestamp below which a PENDING attempt will not commit, or zero if nothing is known.
  Timestamp postponement_of(const proto::Attempt& attempt) const { return postponed_.of(attempt); }

 private:
  void sweep();

  replica::MachineHost& host_;
  const replica::DataRecord& record_;
  const Duration patience_;
  Sweeper sweeper_;
  env::DiskWait sweeper_disk_;
  std::map<Bytes, Instant> renewed_;  // when a PENDING record was written or renewed last, if that was lately
  proto::Postponements postponed_;
  std::optional<Instant> frozen_since_;  // as far as this leader knows
};

}  // namespace ddb::range
