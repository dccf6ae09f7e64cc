// What a leader knows of one other member, and how much it may send there.
#pragma once

#include <cstdint>
#include <vector>

#include "env/clock.hpp"
#include "proto/raft.hpp"

namespace ddb::raft {

/// Appends on their way, oldest first.
class Inflight {
 public:
  size_t count() const { return appends_.size() - head_; }
  size_t bytes() const { return bytes_; }
  void add(LogIndex last, size_t bytes) {
    appends_.push_back({last, bytes});
    bytes_ += bytes;
  }
  /// Those that `match` acknowledges have arrived.
  void free_to(LogIndex match) {
    for (; head_ < appends_.size() && appends_[head_].last <= match; ++head_) bytes_ -= appends_[head_].bytes;
    if (head_ * 2 < appends_.size()) return;
    appends_.erase(appends_.begin(), appends_.begin() + static_cast<std::ptrdiff_t>(head_));
    head_ = 0;
  }
  void clear() {
    appends_.clear();
    head_ = 0;
    bytes_ = 0;
  }

 private:
  struct Append {
    LogIndex last;  // of its entries
    size_t bytes;
  };
  std::vector<Append> appends_;
  size_t head_ = 0;
  size_t bytes_ = 0;
};

//                 accepted                 base passed next
//   probe --------------------> replicate ----------------> snapshot
//     ^  refused, unreachable       |                          |
//     +-----------------------------+--------------------------+  arrived, failed
//
// probe      the point of agreement is unknown: one append at a time, the next after an answer or a heartbeat's
// replicate  it is known: appends follow each other without waiting, up to a bound
// snapshot   the log does not reach back that far: no entries are sent until the host has delivered a snapshot
struct Follower {
  enum class State : uint8_t { probe, replicate, snapshot };

  explicit Follower(ReplicaId follower, LogIndex first) : id{follower}, next{first} {}

  ReplicaId id;
  State state = State::probe;
  LogIndex match;        // its log is known to agree up to here, durably
  LogIndex next;         // the next entry to send; above match
  LogIndex commit_told;  // the highest commit index it may have learnt
  uint64_t round = 0;    // the latest heartbeat round it answered (L1)
  Instant contact = Instant::min();  // when the latest heartbeat that it answered was sent (L1, L5)
  uint64_t append_round = 0;  // the round in force when it was last sent an append
  bool paused = false;   // probe: waits for an answer
  bool nudge = false;    // an append, or the answer to a snapshot, may have been lost: ask with an empty append
  LogIndex snapshot;     // snapshot: the one asked for ends here or later
  Inflight inflight;
  uint64_t match_round = 0;  // the round in force when `match` last rose (L6)
  LogIndex fence;            // L6: it has lost entries, and is ignored until the others hold this one; zero: it has not
  LogIndex forgotten;        // with a fence: what `match` was before

  void to_probe() {
    state = State::probe;
    next = match.next();
    paused = nudge = false;
    inflight.clear();
  }
  void to_replicate() {
    to_probe();
    state = State::replicate;
  }
  void to_snapshot(LogIndex base) {
    to_probe();
    state = State::snapshot;
    snapshot = base;
  }
};

}  // namespace ddb::raft
