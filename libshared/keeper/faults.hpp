// Finds the disk, processor, link or clock that is at fault, from the probes of all processes (DG2 to DG5).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "env/clock.hpp"
#include "proto/probe.hpp"

namespace ddb::keeper {

struct ClusterHealth;

/// A smaller error of a clock is reported only if the oracle disputes it. The recovery of an oracle adds much less to its time.
constexpr Duration clock_error_min = std::chrono::minutes{5};

/// A process of the cluster.
struct Party {
  enum class Role : uint8_t { gateway, node, oracle };
  Role role = Role::node;
  uint64_t id = 0;  // zero: a gateway, or only the address is known
  std::string address{};

  /// "node 2", "oracle 1", "gateway 10.0.0.3:5432".
  std::string name() const;
  auto operator<=>(const Party&) const = default;
};

enum class Cause : uint8_t {
  down,
  failed_disk,  // the process is down for that reason
  hung_disk,
  slow_disk,
  starved,
  cut_link,
  one_way_link,  // `who` cannot connect to `peer`, but `peer` can connect to it
  lossy_link,
  false_clock,
  no_commit,      // the probe did not commit, and no other fault explains that
  old_image,      // the store has lost acknowledged entries, and votes only where it has caught up (N8)
  stuck_replica,  // a replica there is behind and makes no progress, and no other fault explains that
};

/// "down", "disk", "processor", "link", "clock", "probe", "image" or "lag".
const char* topic_of(Cause cause);
/// The name of the enumerator.
const char* cause_name(Cause cause);
/// Whether a moment's stall can look like this.
bool may_be_transient(Cause cause);

struct Fault {
  Cause cause = Cause::down;
  Party who{};
  std::optional<Party> peer{};  // the other end of a link
  Duration amount{};            // of a sync or a stall; how far a clock is ahead

  bool operator==(const Fault&) const = default;
};

/// The requests for all processes of one role. For nodes it names at most one range for each node.
proto::ProbeRequest probe_request(const ClusterHealth& health, Party::Role role);

/// All faults that one look at the cluster shows.
std::vector<Fault> find_faults(const ClusterHealth& health);
/// Ranges in which a replica lacks entries that another has applied. Under load this is true of most.
std::vector<RangeId> uneven_ranges(const ClusterHealth& health);
/// DG7: adds a fault for each node with such a replica that is no further in `later`, unless other faults may explain that.
void add_stuck_replicas(ClusterHealth& health, const ClusterHealth& later);
/// Ranges whose leader has entries to commit, or was given one by the probes.
std::vector<RangeId> busy_ranges(const ClusterHealth& health);
/// DG21: the ranges of `later` whose entries wait, and of which no replica has applied more than any had in `health`; with that index.
/// Those that a full disk or a flush holds back are left out.
std::map<RangeId, LogIndex> find_stalled(const ClusterHealth& health, const ClusterHealth& later);
/// Those of find_faults() that are false clocks.
std::vector<Fault> false_clocks(const ClusterHealth& health);
/// The faults that one process sees by itself. It takes a dead peer for a cut link, and knows only the addresses of peers.
/// `clock_offset`: how far its clock is ahead of the cluster's time.
std::vector<Fault> own_faults(const proto::ProbeReply& probe, Duration clock_offset = {});

/// DG4: drops the faults of `later` that may be transient, unless `earlier` has one with the same topic and parties.
std::vector<Fault> lasting_faults(const std::vector<Fault>& earlier, std::vector<Fault> later);

}  // namespace ddb::keeper
