// Read leases let any replica serve current reads. The leader grants them, and revokes them before a write (E1 to E4, in ../replica/README.md).
//
//   leader   promise(): up to T ----------------> HeldReadLease::hear()        each member serves reads up to T
//            a write arrives:
//            take_back() -----------------------> HeldReadLease::take_back()
//            answered() <------------------------ its highest read timestamp, which becomes the floor
//            pass(): time passes T, for members that do not answer
//            out() is false: the write proceeds, above the floor
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "proto/wire.hpp"
#include "replica/closed_ts.hpp"

namespace ddb::range {

/// A replica's lease, and the highest timestamp read under it. A restart loses both, so each grant names the store's incarnation.
class HeldReadLease {
 public:
  /// Accepts a grant. `applied` is the replica's applied index.
  void hear(const proto::Ahead& promise, Incarnation self, LogIndex applied);
  /// E2: revokes all earlier grants.
  proto::TakenBack take_back(const proto::TakeBack& asked, Incarnation self);
  /// The highest timestamp at which the replica may serve reads; zero without a valid lease.
  Timestamp at(LogIndex applied) const { return promised_.at(applied); }
  /// Must be called before serving a read at `ts`.
  void read(Timestamp ts);

 private:
  replica::ClosedTimestamps promised_;
  proto::AheadNumber taken_back_;
  Timestamp read_at_;
};

/// The leases granted during one leadership. Their sequence numbers continue across leaderships.
class GrantedReadLeases {
 public:
  struct Member {
    ReplicaId id;
    Incarnation incarnation;  // of its store, as last heard
  };

  /// Notes leases up to `until` that cannot be revoked: those of earlier leaders (E3), or of gateways (E5).
  void begin(Timestamp until);
  /// Grants a lease. Returns nullopt if the member has not answered the last revocation yet (E2).
  std::optional<proto::Ahead> promise(const Member& to, Term term, Timestamp until, LogIndex at);
  /// E2: returns the revocations to send. Repeat until out() is false; members that have not answered are listed even then.
  std::vector<std::pair<ReplicaId, proto::TakeBack>> take_back(Term term);
  void answered(ReplicaId by, const proto::TakenBack& answer);
  /// Expires the leases that end below `now`, a timestamp from the oracle.
  void pass(Timestamp now);

  /// Whether a lease is outstanding, so that a replica may serve reads unknown to the leader.
  bool out() const;
  /// Whether a member has missed a revocation and not answered since.
  bool any_silent() const;
  /// The highest read timestamp of other replicas. Once out() is false, commits must be above it.
  Timestamp floor() const { return floor_; }
  /// Called when leadership is lost. The next leader waits for the leases to expire (E3).
  void forget();

 private:
  struct Holder {
    Incarnation to;
    proto::AheadNumber last;
    Timestamp until;      // zero: revoked or expired
    bool silent = false;  // gets no lease until it answers
  };

  std::map<ReplicaId, Holder> holders_;
  Timestamp by_clock_;  // the end of leases of restarted or unknown holders, which can only expire
  Timestamp floor_;
  uint64_t count_ = 0;
  bool taking_back_ = false;
};

}  // namespace ddb::range
