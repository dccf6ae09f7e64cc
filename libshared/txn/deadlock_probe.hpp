// Detects deadlocks among transactions that wait for row locks, by edge chasing (K11).
//
// Nobody sees all waits. So each transaction that has locks says there for whom it waits, with what it has heard of those: whoever waits for
// it hears that from the leader, and says it on. What a transaction has said itself comes back to it if it waits in a cycle:
//
//   A waits for B at b, and says so at a        B waits for A at a, hears it, and says "A for B, B for A" at b        A hears that
//
// Some of it may be old by then. So it says so once more, with a higher round. If that comes back too, and they are the same waits, all of them
// were there when the cycle was first seen: whoever waits does nothing else. Of a cycle the youngest ends.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "proto/range.hpp"

namespace ddb::txn {

class Circle {
 public:
  /// `before`: at least as many waits and rounds as an earlier transaction of the same id has had.
  explicit Circle(uint32_t before = 0) : wait_{before}, round_{before} {}

  /// The transaction starts to wait.
  void begin() { ++wait_; }
  /// Transaction `self` has been told for whom it waits. True: it has to end.
  bool told(Timestamp self, const proto::GiveWay& way);
  /// It waits no longer.
  void end();

  /// What it has to say where it has locks; empty: it waits for nobody.
  const std::vector<proto::Waiting>& waits() const { return waits_; }
  /// After told() was true: the keys that the others wait for, around the cycle; of a long cycle the first ones.
  std::vector<Bytes> others_keys() const;

 private:
  struct Seen {
    uint32_t round = 0;                   // the first one that was said afterwards
    std::map<Timestamp, uint32_t> waits;  // of its members
  };

  uint32_t wait_ = 0;
  uint32_t round_ = 0;
  std::vector<proto::Waiting> waits_;  // the first is its own
  std::optional<Seen> seen_;
};

}  // namespace ddb::txn
