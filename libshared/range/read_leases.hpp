// Read leases let any replica serve current reads. The leader grants them, and revokes them before a write (E1 to E4, in ../replica/README.md).
//
//   leader   promise(): up to T ----------------> HeldReadLease::hear()        each member is read up to T
//            something is to be written:
//            take_back() -----------------------> HeldReadLease::take_back()
//            answered() <------------------------ the highest timestamp that it was read at: the floor
//            pass(): a clock past T, for the silent
//            out() is false: it is written, above the floor
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "proto/wire.hpp"
#include "replica/closed_ts.hpp"

namespace ddb::range {

/// What a replica was promised, and read at by that. Lost with its process: so promises name the incarnation of its store.
class HeldReadLease {
 public:
  /// The log is applied up to `applied`.
  void hear(const proto::Ahead& promise, Incarnation self, LogIndex applied);
  /// E2: from here on nothing counts that was promised before.
  proto::TakenBack take_back(const proto::TakeBack& asked, Incarnation self);
  /// Up to where it may be read; zero: it was promised nothing that counts.
  Timestamp at(LogIndex applied) const { return promised_.at(applied); }
  /// To be called before it answers at `ts`.
  void read(Timestamp ts);

 private:
  replica::ClosedTimestamps promised_;
  proto::AheadNumber taken_back_;
  Timestamp read_at_;
};

/// What a leader has promised, of one leadership. Numbers go on from one to the next.
class GrantedReadLeases {
 public:
  struct Member {
    ReplicaId id;
    Incarnation incarnation;  // of its store, as last heard
  };

  /// E3: earlier leaders may have promised as much.
  void begin(Timestamp until);
  /// Nullopt: that member has yet to say what it was read at before (E2).
  std::optional<proto::Ahead> promise(const Member& to, Term term, Timestamp until, LogIndex at);
  /// E2: whom to ask, again and again until out() is false, and who has yet to answer even then.
  std::vector<std::pair<ReplicaId, proto::TakeBack>> take_back(Term term);
  void answered(ReplicaId by, const proto::TakenBack& answer);
  /// The oracle has given `now`: nobody is read any more by what was promised below.
  void pass(Timestamp now);

  /// Somebody may be read at timestamps that nobody here knows of.
  bool out() const;
  /// Who was silent when it was taken back, and has not answered since.
  bool any_silent() const;
  /// Of what others were read at: nothing commits at or below it once out() is false.
  Timestamp floor() const { return floor_; }
  /// Leadership is lost; whoever is next waits for the clock (E3).
  void forget();

 private:
  struct Holder {
    Incarnation to;
    proto::AheadNumber last;
    Timestamp until;      // zero: it has answered, or the clock is past it
    bool silent = false;  // it gets nothing until it answers
  };

  std::map<ReplicaId, Holder> holders_;
  Timestamp by_clock_;  // promised to who may have forgotten, or to nobody knows whom: only the clock ends it
  Timestamp floor_;
  uint64_t count_ = 0;
  bool taking_back_ = false;
};

}  // namespace ddb::range
