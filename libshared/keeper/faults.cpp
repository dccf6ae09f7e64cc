#include "keeper/faults.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "base/rule.hpp"
#include "keeper/health.hpp"
#include "keeper/probe.hpp"
#include "proto/wire.hpp"

namespace ddb::keeper {

namespace {

constexpr uint64_t hung_disk_ms = 5000;
constexpr uint64_t stuck_disk_ms = 2000;  // counts as slow; the first probe of an idle store sees little more of a hung disk
constexpr uint64_t sick_sync_ms = 20;     // a store's verdict outlasts its slow syncs
constexpr uint32_t starving_stalls_min = 4;

struct CauseNames {
  const char* name;
  const char* topic;
};
constexpr auto cause_names = std::to_array<CauseNames>({{"down", "down"},
                                                        {"failed_disk", "disk"},
                                                        {"hung_disk", "disk"},
                                                        {"slow_disk", "disk"},
                                                        {"starved", "processor"},
                                                        {"cut_link", "link"},
                                                        {"one_way_link", "link"},
                                                        {"lossy_link", "link"},
                                                        {"false_clock", "clock"},
                                                        {"no_commit", "probe"},
                                                        {"old_image", "image"},
                                                        {"stuck_replica", "lag"}});
static_assert(cause_names.size() == std::to_underlying(Cause::stuck_replica) + 1);

/// What a look has learnt of a process, whatever its role.
struct Witness {
  Party party;
  StoreId store;
  bool is_silent;
  int64_t clock;                   // Unix seconds; zero: unknown
  const proto::ProbeReply* probe;  // may be null
};

/// Limits a reported figure, so that sums and differences fit into a Duration.
Duration reported_millis(uint64_t millis) { return std::chrono::milliseconds{std::min(millis, Timestamp{UINT64_MAX}.millis())}; }

std::vector<Witness> witnesses_of(const ClusterHealth& health) {
  std::vector<Witness> all;
  const auto add = [&](const Party& party, StoreId store, const auto& server) {
    all.push_back({party, store, server.silence.has_value(), server.clock, server.probe ? &*server.probe : nullptr});
  };
  for (const OracleHealth& oracle : health.oracles)
    if (oracle.id != 0) add({Party::Role::oracle, oracle.id, oracle.address}, oracle.store, oracle);
  for (const NodeHealth& node : health.nodes)
    if (!node.retired) add({Party::Role::node, node.info.node.value, node.info.address}, node.info.store, node);
  for (const auto& [address, probe] : health.gateway_probes) {
    const int64_t clock = reported_millis(probe.wall_millis) / std::chrono::seconds{1};
    all.push_back({{Party::Role::gateway, 0, address}, {}, false, clock, &probe});
  }
  return all;
}

bool is_starved(const proto::ProbeReply& probe) {
  const proto::ProcessorReport& loop = probe.processor;
  if (probe.store.ailment == proto::Ailment::starved) return loop.stalls > 0;
  return loop.stalls >= starving_stalls_min && 3 * loop.stalled_ms >= 2 * loop.window_ms;
}

/// DG3: a starved process also sees its syncs end late.
std::optional<Fault> machine_fault(const Party& who, const proto::ProbeReply& probe) {
  const proto::StoreReport& store = probe.store;
  if (store.stuck_ms >= hung_disk_ms) return Fault{Cause::hung_disk, who, {}, reported_millis(store.stuck_ms)};
  if (store.ailment == proto::Ailment::old_image) return Fault{Cause::old_image, who};
  if (is_starved(probe))
    return Fault{Cause::starved, who, {}, reported_millis(probe.processor.stalled_ms / probe.processor.stalls)};
  const uint64_t slow_ms = store.ailment == proto::Ailment::slow_disk ? sick_sync_ms : Probe::slow_sync_ms;
  if (store.stuck_ms < stuck_disk_ms && store.sync_ms < slow_ms) return std::nullopt;
  return Fault{Cause::slow_disk, who, {}, reported_millis(std::max(store.sync_ms, store.stuck_ms))};
}

/// DG3: pings from or to this process are late on any link.
bool delays_pings(const proto::ProbeReply* probe) {
  return probe != nullptr && 4 * probe->processor.late_ms > probe->processor.window_ms && DDB_KEEPS("DG3.link");
}

/// Judges a link by the pings in one direction.
std::optional<Cause> link_cause(const proto::LinkReport& link, bool is_delay_explained) {
  if (link.answered == 0 && link.lost >= Probe::bad_pings_min) return Cause::cut_link;
  const uint32_t bad = link.late + link.lost;
  // On a very lossy link the probe may run out of time after a few pings.
  const bool is_cut_short = bad >= 2 && 3 * bad >= link.answered + link.lost;
  const bool is_lossy = link.stalls_in_use || bad >= Probe::bad_pings_min || is_cut_short;
  return is_lossy && !is_delay_explained ? std::optional{Cause::lossy_link} : std::nullopt;
}

/// Judges a link by the pings in both directions, if those of `from` show a fault.
std::optional<Cause> link_cause(const Witness& from, const proto::LinkReport& link, const Witness& to) {
  if (is_starved(*from.probe) || (to.probe != nullptr && is_starved(*to.probe))) return std::nullopt;
  const auto cause = link_cause(link, delays_pings(from.probe) || delays_pings(to.probe));
  if (cause != Cause::cut_link || to.probe == nullptr) return cause;
  const auto back = std::ranges::find(to.probe->links, from.party.address, &proto::LinkReport::address);
  if (back == to.probe->links.end() || back->answered == 0) return cause;
  return link_cause(*back, false).value_or(Cause::one_way_link);
}

void add_link_faults(const std::vector<Witness>& all, std::vector<Fault>& faults) {
  std::map<std::string_view, const Witness*> running;
  for (const Witness& one : all)
    if (!one.is_silent || !DDB_KEEPS("DG2")) running.emplace(one.party.address, &one);
  std::set<std::pair<Party, Party>> blamed;
  for (const Witness& from : all) {
    if (from.probe == nullptr) continue;
    for (const proto::LinkReport& link : from.probe->links) {
      const auto to = running.find(link.address);
      const auto cause = to == running.end() ? std::nullopt : link_cause(from, link, *to->second);
      if (cause && blamed.emplace(std::minmax(from.party, to->second->party)).second)
        faults.push_back({*cause, from.party, to->second->party});
    }
  }
}

bool has_failed_disk(const Witness& silent, const std::vector<Witness>& all) {
  return std::ranges::any_of(all, [&](const Witness& other) {
    return other.probe != nullptr && std::ranges::count(other.probe->store.failed_peers, silent.store) > 0;
  });
}

/// OV10: under a bulk load, a healthy store takes no entries until its flush has ended.
bool may_hold_writes_back(const NodeHealth& node) {
  constexpr uint64_t flush_ms_min = 1000, flush_ms_max = 60'000;
  return node.resources && node.resources->flush_lag_ms >= flush_ms_min && node.resources->flush_lag_ms < flush_ms_max;
}

/// False for a range with a known problem, or with a removed replica, which gets no more entries.
bool should_commit_everywhere(const RangeHealth& range) {
  const auto is_member = [&](NodeId node) {
    const auto replica = std::ranges::find(range.descriptor.replicas, node, &proto::ReplicaInfo::node);
    return replica != range.descriptor.replicas.end() && replica->role != proto::ReplicaRole::removed;
  };
  return range.has_quorum() && range.full.empty() && !range.installing && !range.damaged && !range.stopped &&
         std::ranges::all_of(range.up, is_member);
}

/// The nodes whose replicas have applied less than the leader's.
std::vector<NodeId> nodes_behind(const RangeHealth& range) {
  const auto leader = range.applied_by.find(range.leader);
  std::vector<NodeId> nodes;
  if (leader == range.applied_by.end() || !should_commit_everywhere(range)) return nodes;
  for (const auto& [node, applied] : range.applied_by)
    if (applied < leader->second) nodes.push_back(node);
  return nodes;
}

LogIndex highest_applied(const RangeHealth& range) {
  LogIndex highest;
  for (const auto& [node, applied] : range.applied_by) highest = std::max(highest, applied);
  return highest;
}

/// For each node a range that it leads; failing that, one that it follows.
std::vector<proto::ProbedRange> ranges_to_probe(const ClusterHealth& health) {
  std::set<NodeId> able, leaders, covered;
  for (const NodeHealth& node : health.nodes)
    if (node.knows_probes) able.insert(node.info.node);
  std::vector<proto::ProbedRange> chosen;
  for (const bool for_leader : {true, false}) {
    for (const auto& [id, range] : health.ranges) {
      if (!able.contains(range.leader) || !should_commit_everywhere(range)) continue;
      if (for_leader ? !leaders.insert(range.leader).second : std::ranges::includes(covered, range.up)) continue;
      covered.insert(range.up.begin(), range.up.end());
      chosen.push_back({id, range.last});
    }
  }
  return chosen;
}

}  // namespace

std::string Party::name() const {
  if (role == Role::gateway) return "gateway " + address;
  return id == 0 ? address : (role == Role::node ? "node " : "oracle ") + std::to_string(id);
}

const char* topic_of(Cause cause) { return cause_names.at(std::to_underlying(cause)).topic; }
const char* cause_name(Cause cause) { return cause_names.at(std::to_underlying(cause)).name; }
bool may_be_transient(Cause cause) {
  return cause != Cause::down && cause != Cause::failed_disk && cause != Cause::false_clock && cause != Cause::old_image;
}

proto::ProbeRequest probe_request(const ClusterHealth& health, Party::Role role) {
  proto::ProbeRequest request;
  for (const NodeHealth& node : health.nodes)
    if (node.silence) request.silent.push_back(node.info.address);
  for (const NodeHealth& node : health.nodes)
    if (!node.silence) std::erase(request.silent, node.info.address);  // U20
  for (const OracleHealth& oracle : health.oracles) {
    if (oracle.silence) request.silent.push_back(oracle.address);
    if (role == Party::Role::oracle && oracle.leads && oracle.knows_probes && !oracle.full && !health.no_metadata)
      request.ranges.push_back({proto::oracle_range, LogIndex{oracle.applied}});
  }
  if (role == Party::Role::node) request.ranges = ranges_to_probe(health);
  return request;
}

std::vector<Fault> find_faults(const ClusterHealth& health) {
  const std::vector<Witness> all = witnesses_of(health);
  std::vector<Fault> faults;
  for (const Witness& one : all)
    if (auto fault = one.probe != nullptr ? machine_fault(one.party, *one.probe) : std::nullopt)
      faults.push_back(*std::move(fault));
  add_link_faults(all, faults);
  const bool is_explained = !faults.empty() || std::ranges::any_of(health.nodes, may_hold_writes_back);
  for (const Witness& one : all) {
    if (one.is_silent) faults.push_back({has_failed_disk(one, all) ? Cause::failed_disk : Cause::down, one.party});
    else if (!is_explained && one.probe != nullptr && !one.probe->store.committed.value_or(true))
      faults.push_back({Cause::no_commit, one.party});
  }
  std::ranges::move(false_clocks(health), std::back_inserter(faults));
  return faults;
}

std::vector<RangeId> uneven_ranges(const ClusterHealth& health) {
  std::vector<RangeId> ids;
  for (const auto& [id, range] : health.ranges)
    if (!nodes_behind(range).empty()) ids.push_back(id);
  return ids;
}

void add_stuck_replicas(ClusterHealth& health, const ClusterHealth& later) {
  const auto explains = [](const Fault& fault) { return fault.cause != Cause::down && fault.cause != Cause::false_clock; };
  if (std::ranges::any_of(health.faults, explains) || std::ranges::any_of(health.nodes, may_hold_writes_back)) return;
  std::set<NodeId> stuck;
  for (const auto& [id, now] : later.ranges) {
    const auto before = health.ranges.find(id);
    if (before == health.ranges.end()) continue;
    for (const NodeId node : nodes_behind(before->second)) {
      const auto applied = now.applied_by.find(node);
      if (applied != now.applied_by.end() && (applied->second == before->second.applied_by.at(node) || !DDB_KEEPS("DG7")))
        stuck.insert(node);
    }
  }
  for (const NodeHealth& node : health.nodes)
    if (stuck.contains(node.info.node))
      health.faults.push_back({Cause::stuck_replica, {Party::Role::node, node.info.node.value, node.info.address}});
}

std::vector<RangeId> busy_ranges(const ClusterHealth& health) {
  std::set<RangeId> ids;
  for (const proto::ProbedRange& probed : ranges_to_probe(health)) ids.insert(probed.range);
  for (const auto& [id, range] : health.ranges)
    if (range.leader && highest_applied(range) < range.last) ids.insert(id);
  return {ids.begin(), ids.end()};
}

std::map<RangeId, LogIndex> find_stalled(const ClusterHealth& health, const ClusterHealth& later) {
  std::map<RangeId, LogIndex> stalled;
  for (const auto& [id, now] : later.ranges) {
    const auto before = health.ranges.find(id);
    if (before == health.ranges.end()) continue;
    const RangeHealth& range = before->second;
    const auto flushes = [&](const NodeHealth& node) { return range.up.contains(node.info.node) && may_hold_writes_back(node); };
    if (!range.has_quorum() || range.lacks_room() || range.stopped || std::ranges::any_of(health.nodes, flushes)) continue;
    const LogIndex applied = highest_applied(now);
    if (now.leader && applied < now.last && applied == highest_applied(range)) stalled.emplace(id, applied);
  }
  return stalled;
}

std::vector<Fault> false_clocks(const ClusterHealth& health) {
  if (health.no_metadata) return {};
  const proto::ClusterTime time = health.clocks ? health.clocks->time : proto::ClusterTime{};
  const int64_t now = time.timestamps_ms != 0 ? time.trusted_ms / 1000 : health.now;
  std::vector<Fault> faults;
  for (const Witness& one : witnesses_of(health)) {
    const auto heard = std::ranges::find(time.clocks, one.party.name(), &proto::ServerClock::name);
    const Duration ahead = std::chrono::seconds{one.clock - now};
    if (heard != time.clocks.end() && heard->is_false() && !time.is_gathering)
      faults.push_back({Cause::false_clock, one.party, {}, std::chrono::milliseconds{heard->ahead_ms}});
    else if (one.clock != 0 && std::chrono::abs(ahead) >= clock_error_min)
      faults.push_back({Cause::false_clock, one.party, {}, ahead});
  }
  return faults;
}

std::vector<Fault> own_faults(const proto::ProbeReply& probe, Duration clock_offset) {
  const Party self{.address = "this server"};
  std::vector<Fault> faults;
  if (auto fault = machine_fault(self, probe)) faults.push_back(*std::move(fault));
  for (const proto::LinkReport& link : probe.links)
    if (const auto cause = link_cause(link, delays_pings(&probe)); cause && !is_starved(probe))
      faults.push_back({*cause, self, Party{.address = link.address}});
  if (std::chrono::abs(clock_offset) >= clock_error_min) faults.push_back({Cause::false_clock, self, {}, clock_offset});
  return faults;
}

std::vector<Fault> lasting_faults(const std::vector<Fault>& earlier, std::vector<Fault> later) {
  std::erase_if(later, [&](const Fault& is) {
    const auto is_same = [&](const Fault& was) {
      const bool has_same_parties = (was.who == is.who && was.peer == is.peer) || (was.who == is.peer && was.peer == is.who);
      return has_same_parties && std::string_view{topic_of(was.cause)} == topic_of(is.cause);
    };
    return may_be_transient(is.cause) && std::ranges::none_of(earlier, is_same) && DDB_KEEPS("DG4");
  });
  return later;
}

}  // namespace ddb::keeper
