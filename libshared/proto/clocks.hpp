// What the oracle and its clients tell each other about regional clocks (regional/README.md). Append fields only.
//
//   config/regional_clocks    "on" or "off"; not there: off
//   cluster/regional_clocks   exists while any leader of the oracle may have granted something (RC7)
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/field_list.hpp"
#include "base/ids.hpp"
#include "proto/cluster_time.hpp"

namespace ddb::proto {

inline constexpr const char* config_regional_clocks = "config/regional_clocks";
inline constexpr const char* regional_clocks_key = "cluster/regional_clocks";
constexpr uint32_t level_of_regional_clocks = 7;

/// What a node or a gateway says about its clock.
struct ClockReport {
  uint64_t id = 0;                     // drawn at each start
  NodeId node{};                       // zero: a gateway
  std::optional<uint64_t> error_us{};  // nullopt: unknown
  bool is_contradicted = false;        // RC8
  uint64_t round_trip_us = 0;          // to the oracle's leader; zero: not measured yet

  bool operator==(const ClockReport&) const = default;
  static constexpr auto fields() {
    return FieldList<&ClockReport::id, &ClockReport::node, &ClockReport::error_us, &ClockReport::is_contradicted,
                     &ClockReport::round_trip_us>{};
  }
};

/// Comes with the oracle's timestamps while regional clocks are turned on, or have yet to end.
struct RegionalTime {
  std::optional<Timestamp> from;   // RC4 applies to this timestamp and later ones; nullopt: to none
  Timestamp ceiling;               // above every timestamp that a regional clock has given, or may give under its present grant
  std::optional<uint32_t> slot{};  // RC1: the asker has a grant
  uint64_t earliest_us = 0;        // the oracle's bounds of Unix time; zero: it has none
  uint64_t latest_us = 0;
  Revision revision{};  // of the metadata (RC9)

  bool operator==(const RegionalTime&) const = default;
  static constexpr auto fields() {
    return FieldList<&RegionalTime::from, &RegionalTime::ceiling, &RegionalTime::slot, &RegionalTime::earliest_us,
                     &RegionalTime::latest_us, &RegionalTime::revision>{};
  }
};

/// Numbers are on the wire.
enum class ClocksState : uint8_t {
  off = 0,
  starting = 1,     // announced; nodes have yet to hear of it
  on = 2,           // clocks with a small error get grants
  fallen_back = 3,  // turned on, but all timestamps come from the oracle
  stopping = 4,     // turned off; the last grants have yet to expire
};

/// A clock as the oracle's leader has last heard of it.
struct KnownClock {
  ClockReport report;
  std::string address;  // that its connection comes from
  bool has_grant = false;

  bool operator==(const KnownClock&) const = default;
  static constexpr auto fields() { return FieldList<&KnownClock::report, &KnownClock::address, &KnownClock::has_grant>{}; }
};

struct ClocksStatus {
  std::optional<uint64_t> error_us{};  // of the answering member; the other fields come from the leader alone
  ClocksState state = ClocksState::off;
  std::string reason{};  // for fallen_back
  std::vector<KnownClock> clocks{};
  ClusterTime time{};

  bool operator==(const ClocksStatus&) const = default;
  static constexpr auto fields() {
    return FieldList<&ClocksStatus::error_us, &ClocksStatus::state, &ClocksStatus::reason, &ClocksStatus::clocks,
                     &ClocksStatus::time>{};
  }
};

}  // namespace ddb::proto
