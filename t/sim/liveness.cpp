#include "liveness.hpp"

#include <fmt/format.h>

#include "cluster.hpp"
#include "mover.hpp"
#include "splitter.hpp"

namespace sim {

namespace {

class Liveness {
 public:
  explicit Liveness(const RunOptions& options) : options_{options}, cluster_{options} {}

  RunResult go() {
    RunResult result = cluster_.judge([this] {
      const size_t oracles = world_.chance(0.7) ? 3 : world_.chance(0.5) ? 5 : 1;
      cluster_.start(oracles, 3 + world_.random().below(3), 2);
      cluster_.add_load({.pause_max = 600ms});
      suffer_passing_faults();
      add_probers();
      world_.chance(0.15) ? slow_everything() : freeze_faults();
      require_progress();
    });
    result.tally[faults] = misfortune_.count() + frozen_.size();
    return result;
  }

 private:
  using Quorum = std::vector<const Host*>;

  static constexpr Duration settling = 40s;  // longer than a store's lease, so that none from before the faults helps
  static constexpr Duration judged = 30s;
  static constexpr Duration outage_max = 15s;

  void suffer_passing_faults() {
    misfortune_.begin();
    if (world_.chance(0.7)) splitter_.begin();
    if (world_.chance(0.5)) mover_.begin();
    cluster_.run_for(std::chrono::seconds{options_.seconds});
    misfortune_.end();
    splitter_.end();
    mover_.end();
    cluster_.network.slow = 0;
    // The members of a range are known once its stores are open. Most runs leave no more time to recover than that.
    require(world_.within(60s, [&] { return std::ranges::all_of(cluster_.processes, &Process::serving); }),
            "a process of the healed cluster does not start");
    if (world_.chance(0.3)) cluster_.run_for(10s);
  }

  /// Some begin late, so that the faults find their range quiesced.
  void add_probers() {
    for (const auto& [id, group] : cluster_.groups()) {
      if (id == oracle_group) continue;
      const Duration delay = world_.chance(0.5) ? 0s : settling / 2;
      for (Prober* prober : cluster_.add_probers(group.descriptor.span.start)) {
        probers_.push_back(prober);
        world_.after(delay, [prober] { prober->start(); });
      }
    }
  }

  void freeze_faults() {
    const bool links_only = world_.chance(0.4);  // a sick member leaves few links that may fail
    for (uint64_t draws = uint64_t{4} << world_.random().below(6); draws > 0; --draws) {
      frozen_.push_back(cluster_.faults.draw());
      if ((links_only && frozen_.back().peer == nullptr) || !is_service_promised()) frozen_.pop_back();
    }
    for (const GrayFault& fault : frozen_) cluster_.faults.inflict(fault);
  }

  void slow_everything() {
    const Duration slowest = world_.between(200ms, 1500ms);
    for (Host& host : cluster_.hosts)
      if (host.process != nullptr)
        cluster_.faults.inflict({GrayFault::slow_disk, &host, nullptr, world_.between(slowest / 2, slowest)});
  }

  void require_progress() {
    cluster_.run_for(settling);
    const Instant since = world_.now();
    cluster_.run_for(judged);
    if (!is_service_promised()) return;  // a change of members was in a log already, and has cost a range its healthy majority
    for (Prober* prober : probers_) {
      const Duration outage = prober->outage(since);
      require(outage <= outage_max, fmt::format("no commit of {} for {} s", prober->key(), outage / 1s));
    }
    // SK2: a store that gets timestamps only now and then relapses after 5, 10 and 20 seconds, and each time costs two elections.
    const bool may_relapse = std::ranges::any_of(frozen_, [](const GrayFault& fault) {
      return fault.kind == GrayFault::lossy && fault.host->name.starts_with("oracle") != fault.peer->name.starts_with("oracle") &&
             fault.host->process != nullptr && fault.peer->process != nullptr;
    });
    require(cluster_.elections(since) <= (may_relapse ? 6 : 2),
            fmt::format("leadership flaps: {} elections of one group", cluster_.elections(since)));
  }

  bool is_service_promised() {
    auto ranges = cluster_.groups();
    const Group oracle = ranges.extract(oracle_group).mapped();
    return std::ranges::any_of(good_quorums(oracle), [&](const Quorum& oracles) {
      const auto has_timestamps = [&](const Quorum& nodes) {
        return std::ranges::any_of(nodes, [&](const Host* node) { return reaches(node, oracles); });
      };
      return std::ranges::all_of(
          ranges, [&](const auto& range) { return std::ranges::any_of(good_quorums(range.second), has_timestamps); });
    });
  }

  /// Returns the healthy and connected majorities that all gateways reach. A joint configuration needs one of each half.
  std::vector<Quorum> good_quorums(const Group& group) {
    using enum ddb::proto::ReplicaRole;
    auto members = group.descriptor.replicas;
    std::erase_if(members, [](const ddb::proto::ReplicaInfo& one) { return one.role == learner || one.role == removed; });
    std::vector<Quorum> good;
    for (size_t subset = 1; subset < size_t{1} << members.size(); ++subset) {
      Quorum quorum;
      int old_margin = 0, new_margin = 0;
      for (size_t i = 0; i < members.size(); ++i) {
        const int vote = (subset >> i & 1) != 0 ? 1 : -1;
        if (vote > 0) quorum.push_back(cluster_.host_of(members[i].store));
        if (members[i].role != incoming) old_margin += vote;
        if (members[i].role != outgoing) new_margin += vote;
      }
      const auto is_served = [&](const Host& host) { return host.process != nullptr || reaches(&host, quorum); };
      if (old_margin > 0 && new_margin > 0 && is_intact(quorum) && std::ranges::all_of(cluster_.hosts, is_served))
        good.push_back(quorum);
    }
    return good;
  }

  bool reaches(const Host* host, const Quorum& quorum) const {
    return std::ranges::any_of(quorum, [&](const Host* member) { return is_intact({host, member}); });
  }

  /// True if no fault is in these hosts, or between two of them.
  bool is_intact(const Quorum& hosts) const {
    const auto has = [&](const Host* host) { return std::ranges::find(hosts, host) != hosts.end(); };
    const auto hits = [&](const GrayFault& fault) { return has(fault.host) && (fault.peer == nullptr || has(fault.peer)); };
    return !has(nullptr) && std::ranges::none_of(frozen_, hits);
  }

  const RunOptions options_;
  Cluster cluster_;
  World& world_ = cluster_.world;
  Misfortune misfortune_{world_, cluster_.network, cluster_.directory, cluster_.processes, false, options_.trace};
  Splitter splitter_{world_, cluster_.network, cluster_.new_endpoint(), cluster_.processes};
  Mover mover_{world_, cluster_.network, cluster_.new_endpoint(), cluster_.processes};
  std::vector<Prober*> probers_;
  std::vector<GrayFault> frozen_;
};

}  // namespace

RunResult run_liveness(const RunOptions& options) { return Liveness{options}.go(); }

}  // namespace sim
