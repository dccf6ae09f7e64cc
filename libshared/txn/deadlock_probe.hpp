// Detects deadlocks among transactions that wait for row locks, by edge chasing (K11).
//
// No process sees all waits. So a waiting transaction sends a probe to the leaders of its locks, with its own wait and those that
// it has learned of. A leader passes the probe to the lock's waiters, which forward it. In a cycle it returns to its sender:
//
//   A waits for B, and sends "A for B"        B waits for A, and sends "A for B, B for A"        A receives that
//
// The probe may be stale by then, so the transaction sends another with a higher round. If that returns with the same waits, all
// of them existed when the cycle was first seen, because a waiting transaction does nothing else. The youngest one in the cycle
// aborts.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "proto/range.hpp"

namespace ddb::txn {

class DeadlockProbe {
 public:
  /// `before`: at least as many waits and rounds as an earlier transaction of the same id has had.
  explicit DeadlockProbe(uint32_t before = 0) : wait_{before}, round_{before} {}

  /// The transaction starts to wait.
  void begin() { ++wait_; }
  /// Handles a leader's report of the blockers of `self`. Returns true if the transaction must abort.
  bool told(Timestamp self, const proto::GiveWay& way);
  /// The transaction stops waiting.
  void end();

  /// The probe to send to the leaders of its locks; empty if it is not waiting.
  const std::vector<proto::Waiting>& waits() const { return waits_; }
  /// After told() has returned true: the keys that the other members of the cycle wait for, truncated for a long cycle.
  std::vector<Bytes> others_keys() const;

 private:
  struct Seen {
    uint32_t round = 0;                   // the first round sent after the cycle was seen
    std::map<Timestamp, uint32_t> waits;  // of the cycle's members
  };

  uint32_t wait_ = 0;
  uint32_t round_ = 0;
  std::vector<proto::Waiting> waits_;  // the first is its own
  std::optional<Seen> seen_;
};

}  // namespace ddb::txn
