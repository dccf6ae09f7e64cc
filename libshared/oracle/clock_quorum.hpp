// Decides which wall clock the oracle's leader believes (CK1 to CK3).
//
// An example: three members, and a mark of March 1.
//
//   leader     second     third      trusted time   cluster's time
//   March 31   March 1    March 1    March 1        stays; the leader's clock is false
//   March 31   March 31   silent     March 31       leaps: the cluster was off
//   March 31   March 1    silent     March 1        stays, for want of a majority
//
// A reading is kept as its distance from the leader's monotonic clock. So one that arrives late looks behind, never ahead.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "env/clock.hpp"
#include "proto/cluster_time.hpp"

namespace ddb::oracle {

/// A server whose program reports its wall clock.
struct ClockWitness {
  StoreId store{};
  std::string name{};
  std::string address{};  // servers on one host share a clock, and so a vote
  bool is_voting_member = false;
};

/// Lives for one leadership. All times of day are Unix milliseconds.
class ClockQuorum {
 public:
  ClockQuorum() = default;
  /// `mark_ms` is trusted until a majority says otherwise; zero: the oracle is new.
  ClockQuorum(StoreId leader, uint64_t mark_ms, Instant now);

  /// Records a reading, and ignores zero. Returns true if it is that clock's first one, or the clock has stepped.
  bool hear(StoreId store, uint64_t wall_ms, Instant now);
  bool has_heard(StoreId store) const { return readings_.contains(store); }
  /// Counts the votes. `witnesses` includes the leader, and those that are silent.
  void count(const std::vector<ClockWitness>& witnesses, Instant now);
  /// CK3: trusts the operator's time, unless no server's clock agrees with it. Returns whether it does.
  bool vouch(uint64_t wall_ms, Instant now);

  /// Whether timestamps may begin at trusted(). Once true, it stays so.
  bool is_decided() const { return is_decided_; }
  /// Whether a majority of several machines agrees with trusted().
  bool allows_leap() const { return has_majority_ && votes_ > 1; }
  /// The leader's reading `own_ms` if it agrees with the trusted time; otherwise that time.
  uint64_t trusted(uint64_t own_ms, Instant now) const;
  /// As of the last count(). Leaves `timestamps_ms` to the caller.
  proto::ClusterTime status(Instant now) const;

 private:
  struct Reading {
    int64_t offset_ms = 0;  // wall time minus the leader's monotonic time
    Instant at{};
  };
  /// The readings of each machine that has a vote.
  using Ballots = std::map<std::string, std::vector<Reading>>;

  Ballots ballots_of(const std::vector<ClockWitness>& witnesses, bool with_nodes) const;
  bool is_majority(const Ballots& ballots, int64_t offset_ms) const;
  std::optional<int64_t> find_majority(const Ballots& ballots) const;
  void decide(Duration patience, Instant now);

  StoreId leader_;
  Instant began_{};
  Instant stepped_at_{};  // when any clock last stepped
  int64_t trusted_offset_ms_ = 0;
  std::map<StoreId, Reading> readings_;
  std::vector<proto::ServerClock> clocks_;
  size_t votes_ = 0;
  bool is_founding_ = false;
  bool is_decided_ = false;
  bool is_gathering_ = true;
  bool has_majority_ = false;
};

}  // namespace ddb::oracle
