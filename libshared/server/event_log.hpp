// Logs the events of a store, which ddb-oncall(7) lists. It finds them by comparing the core's state with that of the last poll, so
// requests pay nothing for it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "replica/store.hpp"

namespace ddb::server {

/// Use it only on the loop's thread. An event of many ranges becomes one line. A state that ends before the next poll is not
/// logged.
class EventLog {
 public:
  /// `trouble` selects the level warning instead of info. `line` is "event=NAME key=value ...".
  using Tell = std::function<void(bool trouble, const std::string& line)>;

  /// `of_node` is false for an oracle's store.
  EventLog(Tell tell, bool of_node) : tell_{std::move(tell)}, of_node_{of_node} {}

  /// Call it often. It polls four times a second, or less often with thousands of replicas.
  void look(const replica::Store& core, Instant now);
  /// Logs the pending events before the store stops.
  void finish(const replica::Store& core, Instant now);

  /// A write of the log, from its start to the end of its sync.
  void began_write(Instant now) { writing_since_ = now; }
  void wrote(Instant now);
  /// Reports the disk space (A7). `room` is in bytes; `waits` means that a write is waiting for space.
  void space(replica::Space left, uint64_t room, bool waits, Instant now);
  /// Reports that a timer fired `late` after its deadline.
  void woke(Duration late);

 private:
  /// The number of a node, or of a member of the oracle; zero: nobody.
  using Who = uint64_t;

  struct Range {
    Who leader = 0;      // the last one known
    bool leads = false;  // this store is the leader
    bool whole = false;  // it has its rows
    std::optional<Instant> leaderless_since{};
    bool told_leaderless = false;
    uint64_t look = 0;  // the last poll that saw it
  };
  struct Peer {
    Who who = 0;
    Incarnation incarnation{};
    bool heard = false;  // has answered since it began to share ranges with this store
    std::optional<Instant> silent_since{};
    bool told_silent = false;
    bool full = false;
    uint64_t look = 0;
  };
  struct SlowWrites {
    Instant since;
    Instant last;
    uint64_t count = 0;
    Duration slowest{};
  };
  /// In logging order.
  enum class Kind : uint8_t { split, building, built, dropped, deposed, elected, leaderless, led_again };
  using Change = std::pair<Kind, Who>;

  void compare(const replica::Store& core, Instant now);
  void compare_rows(const replica::Replica& replica, Range& range, bool is_new, Instant now);
  void compare_leader(const replica::Replica& replica, Range& range, Instant now);
  void compare_peer(const replica::PeerWatch& watch, StoreId store, Peer& peer, Instant now);
  void compare_lease(bool held, Instant now);
  void compare_clock(const regional::Clock& clock, Instant now);
  void compare_health(const proto::Vitals& vitals);
  void compare_disk(Instant now);
  void slow_write(Duration took, Instant now);
  void gather(Change change, RangeId range, Instant now);
  void tell(bool trouble, const std::string& line);
  void tell_gathered();
  Who who_is(const proto::ReplicaInfo& member) const { return of_node_ ? member.node.value : member.id.value; }

  const Tell tell_;
  const bool of_node_;
  uint64_t looks_ = 0;
  Instant next_look_{};
  std::map<RangeId, Range> ranges_;
  std::map<StoreId, Peer> peers_;
  std::map<Change, std::set<RangeId>> gathered_;
  Instant gathered_since_{};
  proto::Ailment ailment_ = proto::Ailment::none;
  bool had_lease_ = false;
  std::string clock_obstacle_;  // the last one told
  bool used_clock_ = false;
  std::optional<Instant> lease_lost_;
  std::optional<Instant> writing_since_;
  std::optional<SlowWrites> slow_;
  replica::Space space_ = replica::Space::ample;
  Instant short_since_{};  // when disk space became low
};

}  // namespace ddb::server
