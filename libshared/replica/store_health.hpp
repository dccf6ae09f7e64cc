// A store compares its disk, processor, timestamps and links with those of its peers (SK1 to SK6).
//
// Each store judges itself and publishes the verdict, so all agree on it. For example, with one disk that begins to take 700 ms:
//
//    0.5 s   the store suspects its disk; idle peers sync an empty batch with each heartbeat, and report 2 ms
//    2 s     its median is 700 ms, and the symptom shows
//    10 s    it reports slow_disk, and its leaders hand over (handicap.hpp); it probes its disk until that is fast again
//
// Had the peers reported 700 ms too, nothing would have happened.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "proto/vitals.hpp"
#include "replica/disk_watch.hpp"
#include "replica/peer_watch.hpp"
#include "replica/symptom.hpp"
#include "replica/timestamps.hpp"

namespace ddb::replica {

class StoreHealth {
 public:
  StoreHealth(StoreId self, const PeerWatch& peers, TimestampQueue& timestamps);

  DiskWatch& disk() { return disk_; }
  const DiskWatch& disk() const { return disk_; }
  /// A tick that was due at `due` has come.
  void ticked(Instant due, Instant now);
  /// The store's thread has computed for so long.
  void worked(Duration time) { worked_ += time; }
  /// Counts for the next examination.
  void loses_packets(StoreId peer) { lossy_peers_.insert(peer); }
  /// Renews the vitals; to be called with each round of heartbeats. `neighbours` share a range with this store.
  void examine(const std::vector<StoreId>& neighbours, Instant now);

  const proto::Vitals& vitals() const { return vitals_; }
  /// SK3: whether to sync an empty batch, for lack of others.
  bool wants_probe(Instant now) const;
  /// False: no peer is fitter to lead any range, unless it has more space.
  bool may_have_fitter_peer() const { return may_have_fitter_peer_; }

 private:
  /// The vitals of the peers whose links to this store work.
  using Witnesses = std::vector<const proto::Vitals*>;
  struct Outage {
    Instant since{};
    Instant last{};  // when the link was last seen to fail
  };

  bool is_linked(StoreId peer) const;
  void examine_links(const std::vector<StoreId>& neighbours, Instant now);
  void examine_processor(const Witnesses& witnesses, Instant now);
  void examine_disk(const Witnesses& witnesses, bool has_old_witness, Instant now);
  void examine_timestamps(const Witnesses& witnesses, Instant now);
  void conclude(Instant now);

  const StoreId self_;
  const PeerWatch& peers_;
  TimestampQueue& timestamps_;
  DiskWatch disk_;
  Instant ticked_at_ = Instant::max();
  Duration worked_{};          // since the last tick
  Duration late_max_{};        // since the last examination
  Duration delay_max_{};       // the same, with what its work explains
  Duration slow_sync_time_{};  // when the disk last seemed slow
  MovingMedian lateness_;
  MovingMedian delay_;
  std::map<StoreId, Outage> outages_;
  std::set<StoreId> lossy_peers_;      // since the last examination
  std::map<StoreId, Symptom> losses_;  // of the links that were ever lossy

  Symptom slow_disk_;
  Symptom stalled_disk_;
  Symptom starved_;
  Symptom no_timestamps_;
  Instant examined_at_{};
  Instant ailing_since_{};
  proto::Vitals vitals_;
  bool needs_samples_ = false;
  bool may_have_fitter_peer_ = false;
};

}  // namespace ddb::replica
