// Brings a replica that fell behind the log up to a snapshot: the leader's side (I1, I2).
#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>

#include "env/random.hpp"
#include "env/snapshot_files.hpp"
#include "proto/wire.hpp"
#include "replica/replica.hpp"

namespace ddb::replica {

/// Whoever acknowledges this one has got none, and needs one: his disk has lost rows.
constexpr uint64_t no_snapshot = 0;

/// What both sides of a transfer get from their store.
class SnapshotHost {
 public:
  virtual ~SnapshotHost() = default;
  virtual Replica* find(RangeId range) = 0;
  virtual void send(const Replica& from, ReplicaId to, proto::PeerBody body) = 0;
  /// Another range that lives here has keys in common with it (C2), or rows there wait to be cleared (C3).
  virtual bool overlaps(const proto::RangeDescriptor& descriptor) const = 0;
  /// The replica is about to become that of `next`: what it has beyond goes (C3).
  virtual void give_up(const Replica& replica, const proto::RangeDescriptor& next) = 0;
  /// What the replica here holds could not be copied for that member: it is damaged (H1).
  virtual void copy_failed(const Replica& replica, ReplicaId to, const Error& error) = 0;
};

/// One transfer at a time for the whole store, or several small ones of different ranges; who finds it busy is told to ask again.
///
///   idle --want--> making --made--> sending --last byte acknowledged, append accepted--> idle
///     ^------------------- failed, refused, stalled, no longer leader -------------------|
class SnapshotSender {
 public:
  static constexpr size_t chunk_bytes = 512 << 10;
  static constexpr uint64_t window_bytes = 4 * chunk_bytes;  // sent, not yet acknowledged
  static constexpr Duration resend_after = std::chrono::seconds{1};
  static constexpr Duration give_up_after = std::chrono::seconds{30};
  static constexpr Duration arrival_patience = std::chrono::seconds{5};  // once all of it is there: the receiver may have crashed
  /// I2: of a range that takes long to copy. Its log is kept from the start, and its receiver gets the time for a flush.
  static constexpr uint64_t large_bytes = 16 << 20;
  static constexpr Duration large_making_patience = std::chrono::minutes{30};
  static constexpr Duration birth_patience = std::chrono::seconds{3};
  static constexpr Duration rest_min = std::chrono::seconds{1};  // of who had no room; doubled by each refusal that follows
  static constexpr Duration rest_max = std::chrono::minutes{1};

  SnapshotSender(env::SnapshotFiles& files, Random& random, SnapshotHost& host)
      : files_{files}, random_{random}, host_{host} {}

  void want(Replica& replica, ReplicaId to, Instant now);
  void made(uint64_t id, Result<env::SnapshotMade> made, Instant now);
  void acknowledged(const Replica& replica, ReplicaId from, const proto::SnapshotAck& ack, Instant now);
  void tick(Instant now);
  bool idle() const { return transfers_.empty(); }
  /// The log of this range is to be kept from here on (I2).
  std::optional<LogIndex> pinned(RangeId range) const;

 private:
  struct Transfer {
    uint64_t id;
    RangeId range;
    ReplicaId to;
    Term term;  // of the leadership it belongs to
    env::KeySpan span;  // of the range when its rows were asked for
    uint64_t bytes = 0;  // estimated, until it is made
    bool is_large = false;
    bool sending = false;
    proto::SnapshotChunk head;  // all but data
    uint64_t sent = 0;
    uint64_t acked = 0;
    Instant progress;  // when `acked` last grew
    Instant resend;
  };

  bool has_room(const Replica& replica) const;
  Replica* leader(const Transfer& transfer) const;  // whose transfer it is, while it still leads
  // These three may destroy the transfer.
  void tick(Transfer& transfer, Instant now);
  void send_more(Transfer& transfer, const Replica& replica);
  void end(const Transfer& transfer, bool delivered);
  static Duration patience(const Transfer& transfer);
  static bool arrived(const Transfer& transfer, const Replica& replica);
  void let_rest(const Transfer& transfer, Instant now);

  env::SnapshotFiles& files_;
  Random& random_;
  SnapshotHost& host_;
  std::map<RangeId, Transfer> transfers_;
  std::set<uint64_t> making_;  // files, also of transfers that were given up: each holds a reader of the state
  struct Rest {
    Duration length{};
    Instant until{};
  };
  std::map<std::pair<RangeId, ReplicaId>, Rest> rests_;  // who has no room: a copy for nothing is a burden for both
};

}  // namespace ddb::replica
