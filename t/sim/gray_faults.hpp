// Faults that leave a machine half working. t/gray-failures.txt defines them.
#pragma once

#include <deque>
#include <optional>
#include <string_view>

#include "misfortune.hpp"
#include "proto/link_health.hpp"

namespace sim {

/// A machine: a node, an oracle, or the clients of one gateway.
struct Host {
  std::string name;
  std::vector<Endpoint> endpoints{};
  Process* process = nullptr;  // null for a gateway
  Duration clock_offset{};     // the sum of its clock faults
  Instant runs_at{};           // a starved gateway does nothing before
};
using Hosts = std::deque<Host>;

/// Returns a host for each process, in their order.
Hosts hosts_of(const Processes& processes);

struct GrayFault {
  /// Those from `long_packets` on are never drawn.
  enum Kind : uint8_t {
    cut,
    one_way,
    lossy,
    slow_disk,
    hung_disk,
    failing_disk,
    starved,
    clock_ahead,
    clock_behind,
    long_packets,
    flapping_disk,
    kinds
  };

  Kind kind = cut;
  Host* host = nullptr;
  Host* peer = nullptr;   // the other end of a link; null for other faults
  Duration sync = 700ms;  // of a slow disk

  static std::optional<Kind> parse(std::string_view name);
  std::string describe() const;
};

class GrayFaults {
 public:
  static constexpr Duration for_good = 24h;

  GrayFaults(World& world, Network& network, Hosts& hosts, bool trace)
      : world_{world}, network_{network}, hosts_{hosts}, trace_{trace} {}

  /// Returns a random fault, most often of a link. Gateways have faults of links only.
  GrayFault draw();
  void inflict(const GrayFault& fault, Duration length = for_good);
  /// Inflicts random faults for seconds each. All are over at `end`.
  void come_and_go(Instant end);

 private:
  void degrade(const Host& from, const Host& to, double share, Instant until);
  void break_connection(const Host& from, const Host& to, Instant until);
  void count_stalls(const Host& from, const Host& to, Instant until, ddb::proto::LinkHealth link);
  void flap_disk(const GrayFault& fault, Instant until);
  void starve(Host& host, Instant until);
  void shift_clock(Host& host, Duration by, Duration length);

  World& world_;
  Network& network_;
  Hosts& hosts_;
  const bool trace_;
};

}  // namespace sim
