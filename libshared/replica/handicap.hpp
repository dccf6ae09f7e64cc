// Which of two members of a group is fitter to lead it (SK4).
#pragma once

#include <compare>
#include <optional>

#include "base/result.hpp"
#include "proto/wire.hpp"

namespace ddb::replica {

class Replica;
class ReplicaContext;

/// What speaks against a member as the leader, the gravest first. Leadership moves only down this order, so it cannot circle.
struct Handicap {
  bool is_stalled = false;
  bool lacks_quorum = false;  // of voters that it reaches, and whose disks answer
  bool lacks_timestamps = false;
  proto::Space space = proto::Space::ample;  // A7
  bool is_slow = false;                      // its disk or its processor
  size_t cut_voters = 0;                     // SK6

  auto operator<=>(const Handicap&) const = default;
};

/// The handicaps of a replica's fellow members, by what their stores have last reported. Make one for each decision.
class Handicaps {
 public:
  Handicaps(const Replica& replica, const ReplicaContext& context) : replica_{replica}, context_{context} {}

  /// What is certain.
  Handicap of(ReplicaId member) const;
  /// Doubts count against the challenger.
  bool is_fitter(ReplicaId challenger, ReplicaId incumbent) const;
  /// Whether a voter that answers is fitter than this replica.
  bool has_fitter_voter() const;
  /// Why `member` would hand the leadership back to this replica; nullopt: it would keep it.
  std::optional<Error> objection_to(ReplicaId member) const;
  /// It may be found sick in a few seconds.
  bool is_suspect(ReplicaId member) const;
  /// SK8: the time that its disk adds to a transfer.
  Duration transfer_delay(ReplicaId member) const;

 private:
  bool is_quorum_as_slow(ReplicaId member) const;
  const proto::Vitals* vitals_of(ReplicaId member) const;
  proto::Ailment ailment_of(ReplicaId member) const;

  const Replica& replica_;
  const ReplicaContext& context_;
};

}  // namespace ddb::replica
