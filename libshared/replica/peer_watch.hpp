// Tracks the liveness of other stores (Q2). One heartbeat of a store covers all its Raft groups.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "base/ids.hpp"
#include "env/clock.hpp"
#include "proto/wire.hpp"

namespace ddb::replica {

class PeerWatch {
 public:
  /// `silence`: a peer from which nothing was heard for so long is silent.
  explicit PeerWatch(Duration silence) : silence_{silence} {}

  enum class News : uint8_t {
    none,
    stale,    // from before the sender's restart: void (A6)
    back,     // it speaks again, in the same life
    changed,  // it was restarted, or its disk does not answer any more (A8)
  };
  /// Any batch is a heartbeat.
  News heard(const proto::PeerBatch& batch, Instant now);
  /// The connection to it broke. False: it was silent already.
  bool lost(StoreId peer);
  /// It speaks, and its disk answers.
  bool is_well(StoreId peer) const;
  /// Nothing is heard of it, or never was.
  bool is_silent(StoreId peer) const;
  /// OV11: it is well, and has reported that its flushes lag.
  bool is_congested(StoreId peer) const { return is_well(peer) && peers_.at(peer).is_congested; }
  /// As last heard, also while it is silent. Null: it has sent none since it started, or is of an earlier release.
  const proto::Vitals* vitals_of(StoreId peer) const;
  proto::Ailment ailment_of(StoreId peer) const;
  /// What its program knows (proto::program_level); nullopt: it was never heard.
  std::optional<uint32_t> level_of(StoreId peer) const;
  /// As last heard; zero: it never was.
  Incarnation incarnation_of(StoreId peer) const;
  /// What its disk had left, as last heard.
  proto::Space space_of(StoreId peer) const;
  /// Whether any peer had less than ample space when it was last heard.
  bool any_full() const { return full_ > 0; }
  /// Those that have fallen silent since the last call.
  std::vector<StoreId> fallen_silent(Instant now);

  /// Whether the others are to get a heartbeat now: three in the time that makes a store a silent one.
  bool beat_due(Instant now);
  Instant next_beat() const { return next_beat_; }

 private:
  struct Peer {
    Incarnation incarnation;
    Instant heard;
    bool ailing = false;
    bool silent = true;
    uint32_t level = 0;
    proto::Space space = proto::Space::ample;
    bool is_congested = false;
    std::optional<proto::Vitals> vitals{};
  };

  const Duration silence_;
  Instant last_look_{};
  Instant next_beat_{};
  std::map<StoreId, Peer> peers_;
  size_t full_ = 0;  // of these, without ample space
};

}  // namespace ddb::replica
