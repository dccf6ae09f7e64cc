#include "replica/handicap.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/rule.hpp"
#include "proto/replicas.hpp"
#include "raft/quorum.hpp"
#include "replica/replica.hpp"

namespace ddb::replica {

using proto::Ailment;

const proto::Vitals* Handicaps::vitals_of(ReplicaId member) const { return context_.vitals_of(replica_.store_of(member)); }

Ailment Handicaps::ailment_of(ReplicaId member) const {
  const proto::Vitals* vitals = vitals_of(member);
  return vitals != nullptr ? vitals->ailment : Ailment::none;
}

Handicap Handicaps::of(ReplicaId member) const {
  const proto::Vitals* vitals = vitals_of(member);
  const auto is_cut = [&](ReplicaId voter) {
    const proto::BadLink* link = vitals != nullptr ? vitals->bad_link(replica_.store_of(voter)) : nullptr;
    return link != nullptr && link->is_cut && DDB_KEEPS("SK6");
  };
  const auto acknowledges = [&](ReplicaId voter) {
    return uint64_t{!is_cut(voter) && ailment_of(voter) != Ailment::stalled_disk};
  };
  const proto::Config& config = replica_.raft().config();
  const Ailment ailment = ailment_of(member);
  return {.is_stalled = ailment == Ailment::stalled_disk,
          .lacks_quorum = raft::quorum_value(config, acknowledges) == 0,
          .lacks_timestamps = ailment == Ailment::no_timestamps,
          .space = context_.space_of(replica_.store_of(member)),
          .is_slow = ailment != Ailment::none,
          .cut_voters = static_cast<size_t>(std::ranges::count_if(config.voters, is_cut))};
}

/// Whether its disk is slow, and commits would wait for such a disk under any leader.
bool Handicaps::is_quorum_as_slow(ReplicaId member) const {
  if (ailment_of(member) != Ailment::slow_disk) return false;
  const auto is_faster = [&](ReplicaId voter) {
    const bool is_slow = ailment_of(voter) == Ailment::slow_disk || is_suspect(voter);
    return uint64_t{!is_slow || 2 * vitals_of(voter)->sync_us < vitals_of(member)->sync_us};
  };
  return raft::quorum_value(replica_.raft().config(), is_faster) == 0;
}

bool Handicaps::is_fitter(ReplicaId challenger, ReplicaId incumbent) const {
  const Handicap to_beat = of(incumbent);
  if (to_beat == Handicap{}) return false;
  const proto::Vitals* vitals = vitals_of(challenger);
  Handicap feared = of(challenger);
  // A store that leads nothing may not have noticed that it gets no timestamps.
  if (to_beat.lacks_timestamps && (vitals == nullptr || vitals->timestamp_streak_ms == 0)) return false;
  feared.cut_voters = static_cast<size_t>(std::ranges::count_if(replica_.raft().config().voters, [&](ReplicaId voter) {
    return vitals == nullptr || vitals->bad_link(replica_.store_of(voter)) != nullptr;
  }));
  feared.lacks_quorum |=
      to_beat.lacks_quorum && vitals != nullptr && 2 * feared.cut_voters >= replica_.raft().config().voters.size();
  // An election on slow disks stops the range for several syncs, so it has to gain something.
  feared.is_slow |= is_quorum_as_slow(incumbent) && DDB_KEEPS("SK4.gain");
  return feared < to_beat || !DDB_KEEPS("SK4.fitter");
}

bool Handicaps::has_fitter_voter() const {
  return std::ranges::any_of(replica_.raft().config().voters, [&](ReplicaId voter) {
    return voter != replica_.id() && !context_.is_silent(replica_.store_of(voter)) && is_fitter(voter, replica_.id());
  });
}

std::optional<Error> Handicaps::objection_to(ReplicaId member) const {
  if (!is_fitter(replica_.id(), member) || !DDB_KEEPS("SK4.refuse")) return std::nullopt;
  const uint64_t node = proto::find_replica(replica_.descriptor(), member)->node.value;
  const Handicap handicap = of(member);
  if (handicap.space != proto::Space::ample) {
    return Error{Code::refused,
                 fmt::format("the disk of node {} is nearly full: it would not lead for long", node),
                 "make room there, or name another one",
                 {}};
  }
  const char* trouble = handicap.lacks_timestamps                ? "gets no timestamps"
                        : ailment_of(member) == Ailment::starved ? "waits for its processor"
                        : handicap.is_slow                       ? "has a slow disk"
                                                                 : "does not reach all replicas";
  return Error{Code::try_again,
               fmt::format("node {} {}: it would not lead for long", node, trouble),
               "see ddb-status check, or name another one",
               {}};
}

bool Handicaps::is_suspect(ReplicaId member) const {
  const proto::Vitals* vitals = vitals_of(member);
  return vitals != nullptr && vitals->suspects_disk;
}

/// A successor syncs the log, what was proposed meanwhile, and its vote. Each may wait for a sync that is under way.
Duration Handicaps::transfer_delay(ReplicaId member) const {
  constexpr uint64_t syncs = 6;
  constexpr uint64_t sync_us_max = 3'000'000;
  const proto::Vitals* vitals = vitals_of(member);
  return vitals != nullptr && DDB_KEEPS("SK8") ? Duration{syncs * std::min(vitals->sync_us, sync_us_max)} : Duration{};
}

}  // namespace ddb::replica
