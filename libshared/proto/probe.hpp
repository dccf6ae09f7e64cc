// Asks a node, an oracle or a gateway to test its disk, processor and links (keeper/probe.hpp). Append only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/field_list.hpp"
#include "base/ids.hpp"
#include "proto/vitals.hpp"

namespace ddb::proto {

/// A range that is to commit an entry after the index `after`.
struct ProbedRange {
  RangeId range{};
  LogIndex after{};

  bool operator==(const ProbedRange&) const = default;
  static constexpr auto fields() { return FieldList<&ProbedRange::range, &ProbedRange::after>{}; }
};

/// All stores get the same request at the same time. Releases before 0.5.0 do not know it.
struct ProbeRequest {
  std::vector<ProbedRange> ranges{};
  std::vector<std::string> silent{};  // addresses that are not worth a ping

  bool operator==(const ProbeRequest&) const = default;
  static constexpr auto fields() { return FieldList<&ProbeRequest::ranges, &ProbeRequest::silent>{}; }
};

/// The pings to one peer, on a new connection.
struct LinkReport {
  std::string address{};
  uint32_t answered = 0;
  uint32_t late = 0;  // of the answered ones: as slow as a retransmission
  uint32_t lost = 0;
  bool stalls_in_use = false;  // the connection that carries the real traffic loses packets (FW3)

  bool operator==(const LinkReport&) const = default;
  static constexpr auto fields() {
    return FieldList<&LinkReport::address, &LinkReport::answered, &LinkReport::late, &LinkReport::lost,
                     &LinkReport::stalls_in_use>{};
  }
};

/// How punctual the event loop was.
struct ProcessorReport {
  uint64_t window_ms = 0;
  uint64_t late_ms = 0;     // long delays of timers, for any reason
  uint64_t stalled_ms = 0;  // the part of these in which the thread did not run
  uint32_t stalls = 0;

  bool operator==(const ProcessorReport&) const = default;
  static constexpr auto fields() {
    using T = ProcessorReport;
    return FieldList<&T::window_ms, &T::late_ms, &T::stalled_ms, &T::stalls>{};
  }
};

struct StoreReport {
  uint64_t sync_ms = 0;                 // of the log: the recent median, or the last one if that was faster
  uint64_t stuck_ms = 0;                // how long the disk has left a request unfinished
  Ailment ailment = Ailment::none;      // its own verdict, against its peers
  std::optional<bool> committed{};      // nullopt: it has none of the request's ranges
  std::vector<StoreId> failed_peers{};  // whose last message said that their disks had failed (DG5)

  bool operator==(const StoreReport&) const = default;
  static constexpr auto fields() {
    using T = StoreReport;
    return FieldList<&T::sync_ms, &T::stuck_ms, &T::ailment, &T::committed, &T::failed_peers>{};
  }
};

struct ProbeReply {
  StoreReport store{};  // all zero from a gateway
  ProcessorReport processor{};
  std::vector<LinkReport> links{};
  uint64_t wall_millis = 0;  // Unix time by its machine's clock

  bool operator==(const ProbeReply&) const = default;
  static constexpr auto fields() {
    return FieldList<&ProbeReply::store, &ProbeReply::processor, &ProbeReply::links, &ProbeReply::wall_millis>{};
  }
};

}  // namespace ddb::proto
