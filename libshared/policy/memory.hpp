// The state that upkeep keeps between rounds. It is saved in the metadata for the next leader.
//
//   upkeep/cut/<key, in hexadecimal>    Cut; of a long key its first part, ~ and a checksum, and both in the value
//   upkeep/lead/<range, 20 digits>      Moves, of its leader
//   upkeep/move/<range, 20 digits>      Moves, of a replica
//   upkeep/uneven/<of what, in hex.>     the Timestamp since when nodes have much more or less of that than others
//   upkeep/silent/<node, 20 digits>     Silence
//   upkeep/failed/<range, 20 digits>    Failure
//   upkeep/readers/<range, 20 digits>   Readers
//   upkeep/trial/<range, 20 digits>     Trial
//   upkeep/moving/<range, 20 digits>    the Timestamp of a move that has not succeeded yet, and that no later round would resume
//   upkeep/copies                       Backlog
#pragma once

#include <map>
#include <string>

#include "base/field_list.hpp"
#include "base/ids.hpp"
#include "codec/archive.hpp"
#include "env/clock.hpp"
#include "env/kv.hpp"
#include "env/meta.hpp"
#include "policy/copies.hpp"

namespace ddb::policy {

inline constexpr const char* upkeep_prefix = "upkeep/";

/// Made by upkeep: all others are by hand, and stay (U8).
struct Cut {
  Timestamp made;
  uint32_t times = 1;  // within a day each
  Timestamp merged{};  // zero: it is there
  // What was first said of the ranges on either side, in bytes: an estimate, which may be wrong by half. Zero: nothing yet.
  uint64_t left = 0;
  uint64_t right = 0;

  bool operator==(const Cut&) const = default;
  static constexpr auto fields() { return FieldList<&Cut::made, &Cut::times, &Cut::merged, &Cut::left, &Cut::right>{}; }
};

/// For balance (U9).
struct Moves {
  Timestamp last;
  uint32_t times = 1;

  bool operator==(const Moves&) const = default;
  static constexpr auto fields() { return FieldList<&Moves::last, &Moves::times>{}; }
};

/// U13. Time that nobody looked at does not count.
struct Silence {
  Timestamp since;
  Timestamp seen;  // about when it was last found to be so

  bool operator==(const Silence&) const = default;
  static constexpr auto fields() { return FieldList<&Silence::since, &Silence::seen>{}; }
};

/// What was tried last with a range did not work out.
struct Failure {
  Timestamp last;
  uint32_t times = 1;
  std::string why;

  bool operator==(const Failure&) const = default;
  static constexpr auto fields() { return FieldList<&Failure::last, &Failure::times, &Failure::why>{}; }
};

/// U10: the range has learners that are there to be read. Others are what somebody left who was changing its replicas.
struct Readers {
  Timestamp needed;  // about when fewer would last not have been enough

  bool operator==(const Readers&) const = default;
  static constexpr auto fields() { return FieldList<&Readers::needed>{}; }
};

/// GR2: a split for load whose effect is being measured, or that was ineffective.
struct Trial {
  Bytes start{};  // of the range before the split
  Bytes end{};
  Timestamp made{};  // equals Cut::made of its keys
  bool between_tenants = false;
  // The work of the range's leader in the last steps before the split.
  uint64_t requests = 0;
  uint64_t rows = 0;
  uint64_t core_us = 0;
  uint32_t times = 1;  // this trial, and the failed ones before it
  Timestamp failed{};  // zero: pending

  env::KeySpan span() const { return {start, end}; }
  bool operator==(const Trial&) const = default;
  static constexpr auto fields() {
    return FieldList<&Trial::start, &Trial::end, &Trial::made, &Trial::between_tenants, &Trial::requests, &Trial::rows,
                     &Trial::core_us, &Trial::times, &Trial::failed>{};
  }
};

struct Memory {
  std::map<Bytes, Cut> cuts;
  std::map<RangeId, Moves> leads;
  std::map<RangeId, Moves> moves;
  std::map<Bytes, Timestamp> uneven;
  std::map<NodeId, Silence> silent;
  std::map<RangeId, Failure> failed;
  std::map<RangeId, Readers> readers;
  std::map<RangeId, Trial> trials;
  std::map<RangeId, Timestamp> moving{};
  Backlog backlog{};

  bool operator==(const Memory&) const = default;
};

/// What cannot be read is left out: then less is done.
Memory read_memory(const env::MetaRange& entries);
/// What has to be written for the metadata to go from one to the other.
std::vector<env::MetaOp> changes_of(const Memory& from, const Memory& to);
/// What is older than a day says nothing any more.
void forget_old(Memory& memory, Timestamp now);

/// Zero if `then` is not before.
inline Duration time_since(Timestamp then, Timestamp now) {
  return std::chrono::milliseconds{now.millis() > then.millis() ? now.millis() - then.millis() : 0};
}
/// How long something that was done so many times within a day holds: 10 minutes, twice as long each time, up to a day (U8).
Duration hold_of(uint32_t times);

}  // namespace ddb::policy
