#include "status/event_list.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <functional>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/brief.hpp"

namespace ddb::status {

namespace {

constexpr int64_t clock_error_millis_max = 5'000;

/// How the events of one name are shown.
struct Wording {
  std::string_view name;
  /// {KEY} is the value of that key, and [...] is left out if a value in it is missing. {N noun} counts the ranges of all witnesses.
  std::string_view text;
  uint64_t merged_seconds = 0;  // those about the same peer within this time are one
};

constexpr std::array wordings{
    Wording{"started", "started[, version {version}]"},
    Wording{"killed", "started after a kill or a power failure[, version {version}]"},
    Wording{"stopping", "was told to stop"},
    Wording{"failed", "failed: {text}"},
    Wording{"crashed",
            "crashed with {signal}[ from process {sender}][ at the assertion {assertion}][ after an exception {exception}]"
            "[, in a request \"{request}\"][ with a {pushdown}][ to range {range}][, in {statement}]"},
    Wording{"trouble", "{text}"},
    Wording{"peer_silent", "[node {node}][oracle {oracle}] is silent", 10},
    Wording{"peer_back", "[node {node}][oracle {oracle}] is back after {after}", 10},
    Wording{"peer_restarted", "[node {node}][oracle {oracle}] has restarted", 10},
    Wording{"peer_disk_low", "the disk of [node {node}][oracle {oracle}] is nearly full", 10},
    Wording{"peer_disk_ok", "the disk of [node {node}][oracle {oracle}] has room again", 10},
    Wording{"elected", "took the lead[ of {N range}][ from {predecessor}]", 10},
    Wording{"no_leader", "no leader for {for}[ at {N replica}]", 10},
    Wording{"leader_again", "a leader again[ at {N replica}]", 10},
    Wording{"lease_lost", "stopped serving: no oracle has renewed the lease", 10},
    Wording{"lease_renewed", "serving again after {after}", 10},
    Wording{"regional_clocks", "regional clocks: {state}[, because {reason}]"},
    Wording{"clocks_disagree", "nothing is deleted by age while {reason}"},
    Wording{"clocks_agree", "the servers' clocks agree again"},
    Wording{"time_leapt", "the cluster's time has advanced by {by}"},
    Wording{"clock_used", "takes timestamps from its own clock", 10},
    Wording{"clock_unused", "takes timestamps from the oracle: {reason}", 10},
    Wording{"disk_low", "its disk is nearly full, with {free} free: others lead in its place"},
    Wording{"disk_full", "its disk is full: its replicas fall behind"},
    Wording{"disk_ok", "its disk has room again after {after}"},
    Wording{"disk_slow", "its disk is slow: a write took {write}"},
    Wording{"disk_fast", "its disk is fast again; the slowest write took {slowest}"},
    Wording{"sick", "does worse than its peers ({cause}), and lets them lead"},
    Wording{"healthy", "does as well as its peers again"},
    Wording{"stood_still", "did not run for {for}"},
    Wording{"split_off", "splits made {N replica}", 60},
    Wording{"replica_building", "began to copy the data[ of {N replica}]", 60},
    Wording{"replica_built", "finished copying the data[ of {N replica}]", 60},
    Wording{"replica_dropped", "dropped[ {N replica}] after a move or a merge", 60},
};

using Pairs = std::map<std::string, std::string, std::less<>>;

/// The inverse of net::log_value(). A line that was cut off ends its last value.
Pairs parse_pairs(std::string_view line) {
  Pairs pairs;
  for (size_t equals = line.find('='); equals != std::string_view::npos; equals = line.find('=')) {
    std::string& value = pairs[std::string{line.substr(0, equals)}];
    const bool quoted = line.substr(equals + 1).starts_with('"');
    size_t at = equals + (quoted ? 2 : 1);
    for (; at < line.size() && line[at] != (quoted ? '"' : ' '); ++at) {
      if (quoted && line[at] == '\\' && at + 1 < line.size()) ++at;
      value += line[at];
    }
    line.remove_prefix(std::min(line.size(), at + (quoted ? 2 : 1)));
  }
  return pairs;
}

/// An event, and those that are merged into it.
struct Sighting {
  proto::Event event;
  bool of_oracles = false;
  std::set<NodeId> witnesses{};
  Pairs pairs{};
  uint64_t ranges = 0;

  std::string value(std::string_view key) const {
    if (key.starts_with("N ")) return ranges == 0 ? "" : fmt::format("{} {}{}", ranges, key.substr(2), ranges == 1 ? "" : "s");
    const auto found = pairs.find(key);
    if (found == pairs.end()) return {};
    return key == "predecessor" ? (of_oracles ? "oracle " : "node ") + found->second : found->second;
  }

  const Wording* wording() const {
    const std::string name = pairs.contains("killed") ? "killed" : value("event");
    const auto* const found = std::ranges::find(wordings, name, &Wording::name);
    return found == wordings.end() ? nullptr : found;
  }

  std::string text() const {
    const Wording* const known = wording();
    if (known == nullptr) return event.line.substr(std::min(event.line.find(' '), event.line.size() - 1) + 1);
    std::string all;
    size_t optional_from = 0;
    bool lacks = false;
    for (std::string_view rest = known->text; !rest.empty(); rest.remove_prefix(1)) {
      if (rest.front() == '[') {
        optional_from = all.size();
        lacks = false;
      } else if (rest.front() == ']') {
        if (lacks) all.resize(optional_from);
      } else if (rest.front() == '{') {
        const std::string filled = value(rest.substr(1, rest.find('}') - 1));
        lacks |= filled.empty();
        all += filled;
        rest.remove_prefix(rest.find('}'));
      } else {
        all += rest.front();
      }
    }
    return all;
  }
};

/// Oldest first.
std::vector<Sighting> sightings_of(const std::vector<Witness>& witnesses) {
  std::vector<uint64_t> clocks;
  for (const Witness& witness : witnesses)
    if (witness.said.wall_millis != 0) clocks.push_back(witness.said.wall_millis);
  if (clocks.empty()) return {};
  std::ranges::sort(clocks);
  std::vector<Sighting> all;
  for (const Witness& witness : witnesses) {
    const auto ahead = static_cast<int64_t>(witness.said.wall_millis - clocks[clocks.size() / 2]);
    for (const proto::Event& event : witness.said.events) {
      Sighting one{event, witness.is_oracle, {NodeId{witness.id}}, parse_pairs(event.line)};
      if (one.value("event").empty() || one.value("event") == "deposed") continue;  // the successor tells the same
      if (ahead > clock_error_millis_max || ahead < -clock_error_millis_max) one.event.millis -= static_cast<uint64_t>(ahead);
      const std::string ranges = one.value("ranges");
      (void)std::from_chars(ranges.data(), ranges.data() + ranges.size(), one.ranges);
      all.push_back(std::move(one));
    }
  }
  std::ranges::stable_sort(all, {}, [](const Sighting& one) { return one.event.millis; });
  return all;
}

bool merges_into(const Sighting& first, const Sighting& next) {
  const Wording* const wording = next.wording();
  if (wording == nullptr || next.event.millis - first.event.millis >= wording->merged_seconds * 1000) return false;
  // What one witness sees twice has happened twice.
  return next.ranges > 0 || !first.witnesses.contains(*next.witnesses.begin());
}

}  // namespace

std::vector<Event> merge_events(const std::vector<Witness>& witnesses) {
  std::vector<Sighting> merged;
  std::map<std::tuple<std::string, bool, std::string>, size_t> last;  // in `merged`, by name and peer
  for (Sighting& one : sightings_of(witnesses)) {
    const std::string peer = one.value("node") + one.value("oracle") + one.value("predecessor");
    const auto [at, is_new] = last.try_emplace({one.value("event"), one.of_oracles, peer});
    if (is_new || !merges_into(merged[at->second], one)) {
      at->second = merged.size();
      merged.push_back(std::move(one));
    } else {
      merged[at->second].witnesses.merge(one.witnesses);
      merged[at->second].ranges += one.ranges;
    }
  }
  std::vector<Event> events;
  for (const Sighting& one : merged) {
    const std::string source = fmt::format("{}{} {}", one.of_oracles ? "oracle" : "node", one.witnesses.size() == 1 ? "" : "s",
                                           brief_list(one.witnesses));
    events.push_back({one.event.millis, one.event.trouble, source, one.value("event"), one.text()});
  }
  return events;
}

}  // namespace ddb::status
