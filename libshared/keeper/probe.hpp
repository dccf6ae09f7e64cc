// One self-test of a process: it commits an empty entry, pings its peers, and times its own event loop (DG1).
//
// It takes about 0.3 s where all is well and near, and at most `duration_max`.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "env/clock.hpp"
#include "proto/probe.hpp"

namespace ddb::replica {
class Store;
}

namespace ddb::keeper {

class Probe {
 public:
  static constexpr Duration tick_interval = std::chrono::milliseconds{20};
  static constexpr Duration duration_max = std::chrono::seconds{3};
  /// A link is bad when this many pings are late or lost.
  static constexpr uint32_t bad_pings_min = 4;
  /// A disk with such syncs is slow, whatever its peers take.
  static constexpr uint64_t slow_sync_ms = 500;

  /// Sends `body` to range zero at `address`. The host reports any reply, even a refusal, by ping_ended(), but not within this call.
  /// The probe has its own timeouts.
  using Send = std::function<void(uint64_t ping, const std::string& address, Bytes body)>;

  /// `peers`: the addresses of the nodes and oracles that this process depends on.
  Probe(const proto::ProbeRequest& request, const std::vector<std::string>& peers, Send send);

  /// Call it at once, and `tick_interval` after each call until it returns true: then reply() is complete.
  /// `computed`: the processor time of this thread so far. `store`: null in a gateway; settle it after the call.
  bool tick(Instant now, Duration computed, replica::Store* store);
  /// `is_answered` false: the connection has failed.
  void ping_ended(uint64_t ping, bool is_answered, Instant now);
  proto::ProbeReply reply(uint64_t wall_millis) const;

 private:
  struct Link {
    proto::LinkReport report{};
    std::vector<Duration> round_trips{};
    uint64_t ping = 0;  // that is under way; zero: none
    Instant sent{};
  };

  void begin(Instant now, replica::Store* store);
  void time_loop(Instant now, Duration computed);
  bool watch_store(replica::Store& store, Instant now);
  void ping_again(Link& link, Instant now);

  const Send send_;
  std::vector<proto::ProbedRange> ranges_;
  bool is_full_ = false;  // such a disk takes no writes, and is reported as full (A7)
  std::vector<Link> links_;
  uint64_t last_ping_ = 0;
  std::optional<Instant> began_;
  Instant ticked_{};
  Duration computed_{};
  proto::ProcessorReport processor_;
  proto::StoreReport store_;
};

}  // namespace ddb::keeper
