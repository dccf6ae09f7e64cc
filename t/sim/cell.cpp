#include "cell.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <fstream>
#include <sstream>

#include "cluster.hpp"
#include "codec/archive.hpp"
#include "inspector.hpp"
#include "proto/replicas.hpp"
#include "splitter.hpp"

namespace sim {

namespace {

struct Cell {
  std::string fault, role, peer, cause;
};

Cell find_cell(const std::string& name) {
  std::ifstream table{"t/gray-failures.txt"};
  require(table.is_open(), "cannot read t/gray-failures.txt: run this at the top of the source tree");
  const auto part = [](const std::string& column) { return column == "-" ? "" : ":" + column; };
  for (std::string line; std::getline(table, line);) {
    Cell cell;
    std::istringstream{line} >> cell.fault >> cell.role >> cell.peer >> cell.cause;
    if (cell.fault + part(cell.role) + part(cell.peer) == name) return cell;
  }
  violate("there is no cell " + name + ": see t/gray-failures.txt");
}

class CellRun {
 public:
  explicit CellRun(const RunOptions& options) : options_{options}, cluster_{options} {}

  RunResult go() {
    RunResult result = cluster_.judge([this] {
      cell_ = find_cell(options_.cell);
      set_up();
      const Instant loaded = world_.now();
      cluster_.run_for(5s);
      const Duration healthy = worst(&Prober::latency, loaded);
      inspector_.emplace(cluster_);
      cast_roles();
      inflict();
      cluster_.run_for(settling);
      for (Prober* prober : late_probers_) prober->start();
      cluster_.run_for(settled);
      check_service(healthy);
      check_diagnosis();
      check_leaders();
      check_time();
    });
    result.tally[faults] = faults_.size();
    result.figures = figures_;
    return result;
  }

 private:
  static constexpr Duration settling = 30s;  // also a store's lease
  static constexpr Duration settled = 15s;

  /// One node leads three ranges. Transactions span the first two, and the third is quiesced when the fault begins.
  void set_up() {
    cluster_.start(3, 3, 2);
    for (const char* key : {"l3", "z"}) splitter_.keep_split(key);
    require(world_.within(30s, [&] { return cluster_.groups().size() == 4 && gather_leaders(); }),
            "a healthy cluster does not split");
    splitter_.end();
    cluster_.add_load({.pause_max = 600ms});
    for (int i = 0; cell_.fault == "healthy" && i < 2; ++i) cluster_.add_load({.pause_max = 40ms});
    probers_ = cluster_.add_probers("");
    late_probers_ = cluster_.add_probers("z");
    for (Prober* prober : probers_) prober->start();
    cluster_.run_for(2s);  // clients find the leaders
  }

  /// Asks for each range to be led where the first one is. Returns true if all are.
  bool gather_leaders() {
    auto ranges = cluster_.groups();
    ranges.erase(oracle_group);
    const Host* const wanted = ranges.begin()->second.leader;
    for (const auto& [id, group] : ranges) {
      if (group.leader == nullptr) return false;
      if (group.leader == wanted) continue;
      const auto& range = group.descriptor;
      const ddb::proto::LeadRequest lead{id, range.span.start, ddb::proto::find_replica(range, wanted->process->store())->id};
      cluster_.network.send(
          operator_, group.leader->process->endpoint(),
          ddb::proto::ClientRequest{world_.fresh_id(), id, ddb::codec::encode(ddb::proto::RangeRequest{range.epoch, lead})});
      return false;
    }
    return true;
  }

  void cast_roles() {
    for (Host& host : cluster_.hosts) {
      std::string role = "gateway";
      if (const Process* process = host.process)
        role = fmt::format("{}-{}", process->is_oracle() ? "oracle" : "range", process->leads() ? "leader" : "follower");
      if (roles_.emplace(role, &host).second) continue;
      require(!role.ends_with("leader"), "a leader of the healthy cluster has moved");
      roles_["other-" + role] = world_.chance(0.5) ? &host : std::exchange(roles_[role], &host);
    }
  }

  void inflict() {
    if (const auto kind = GrayFault::parse(cell_.fault)) {
      faults_.push_back({*kind, roles_.at(cell_.role), cell_.peer == "-" ? nullptr : roles_.at(cell_.peer)});
    } else if (cell_.fault == "bad-nic") {
      for (Host& peer : cluster_.hosts)
        if (&peer != roles_.at(cell_.role)) faults_.push_back({GrayFault::lossy, roles_.at(cell_.role), &peer});
    } else if (cell_.fault == "slow-nodes") {
      slow_disks(1500ms, {"range-leader", "range-follower"});
    } else if (cell_.fault == "slow-oracles") {
      slow_disks(1300ms, {"oracle-leader", "oracle-follower", "other-oracle-follower"});
    } else if (cell_.fault == "slow-election") {
      slow_disks(700ms, {"range-leader", "range-follower", "other-range-follower"});
      slow_disks(700ms, {"oracle-leader", "oracle-follower", "other-oracle-follower"});
      world_.after(5s, [this] { roles_.at(cell_.role)->process->lose(); });
    } else {
      require(cell_.fault == "healthy", "the simulator has no fault " + cell_.fault);
    }
    began_ = world_.now();
    for (const GrayFault& fault : faults_) cluster_.faults.inflict(fault);
  }

  void slow_disks(Duration sync, std::initializer_list<const char*> roles) {
    for (const char* role : roles) faults_.push_back({GrayFault::slow_disk, roles_.at(role), nullptr, sync});
  }

  Duration worst(Duration (Prober::*measure)(Instant), Instant since) const {
    Duration most{};
    for (Prober* prober : probers_) most = std::max(most, (prober->*measure)(since));
    return most;
  }

  /// Retransmissions and slow majorities make single transactions take seconds.
  Duration outage_allowed() const { return faults_.size() > 1 || cell_.fault == "lossy" ? 14s : faults_.empty() ? 1s : 5s; }

  void check_service(Duration healthy) {
    Duration outage = worst(&Prober::outage, began_);
    for (Prober* prober : late_probers_) outage = std::max(outage, prober->outage(began_ + settling));
    const Duration latency = worst(&Prober::latency, began_ + settling);
    figures_ = fmt::format("outage {} ms, latency {} ms (healthy {} ms), {} elections, {} forwarded", outage / 1ms, latency / 1ms,
                           healthy / 1ms, cluster_.elections(began_), world_.forwarded);
    require(outage <= outage_allowed(), "service does not return in time");
    const bool is_one_server =
        cell_.fault.ends_with("-disk") || cell_.fault == "bad-nic" || (cell_.fault == "starved" && cell_.role != "gateway");
    require(!is_one_server || latency <= 2 * healthy, "one bad server more than doubles the latency");
    require(!faults_.empty() || world_.forwarded == 0, "a healthy cluster forwards requests");
  }

  /// For example "link gateway-1 node-2". The ends of a link are sorted.
  static std::string finding(const std::string& cause, std::set<std::string> hosts) {
    hosts.erase("");
    return fmt::format("{} {}", cause, fmt::join(hosts, " "));
  }

  void check_diagnosis() {
    std::set<std::string> expected, found;
    for (const GrayFault& fault : faults_) {
      const bool is_lost = fault.host->process != nullptr && fault.host->process->is_lost();
      const std::string cause = fault.kind == GrayFault::slow_disk && !is_lost ? "disk" : cell_.cause;
      expected.insert(finding(cause, {fault.host->name, fault.peer != nullptr ? fault.peer->name : ""}));
    }
    for (const auto& fault : inspector_->diagnose())
      found.insert(finding(topic_of(fault.cause), {fault.who.address, fault.peer ? fault.peer->address : ""}));
    // A few pings can miss one lossy link of many.
    const bool names_most =
        cell_.fault == "bad-nic" && 2 * found.size() > expected.size() && std::ranges::includes(expected, found);
    require(found == expected || names_most,
            fmt::format("status names [{}], not [{}]", fmt::join(found, ", "), fmt::join(expected, ", ")));
  }

  void check_leaders() const {
    const bool hits_leader = std::ranges::any_of(faults_, [&](const GrayFault& fault) {
      const auto is_hit = [&](const char* role) { return fault.host == roles_.at(role) || fault.peer == roles_.at(role); };
      return is_hit("range-leader") || is_hit("oracle-leader");
    });
    require((hits_leader && cell_.fault != "slow-oracles") || cluster_.elections(began_) == 0,
            "a leader that is no worse than its followers has moved");
    // Until a bad network card is recognized, its store can win an election back.
    const Instant judged = began_ + (cell_.fault == "bad-nic" ? 10s : 0s);
    require(cluster_.elections(judged) <= 2 && cluster_.elections(began_ + settling) == 0, "leadership flaps");
  }

  void check_time() const {
    const Duration ahead =
        std::chrono::milliseconds{cluster_.highest_timestamp().millis()} - World::epoch - world_.now().time_since_epoch();
    require(std::chrono::abs(ahead) < 20s, fmt::format("timestamps are {} s off the true time", ahead / 1s));
  }

  const RunOptions options_;
  Cluster cluster_;
  World& world_ = cluster_.world;
  const Endpoint operator_ = cluster_.new_endpoint();
  Splitter splitter_{world_, cluster_.network, cluster_.new_endpoint(), cluster_.processes};
  std::optional<Inspector> inspector_;
  Cell cell_;
  std::map<std::string, Host*> roles_;
  std::vector<Prober*> probers_;
  std::vector<Prober*> late_probers_;  // of the quiesced range
  std::vector<GrayFault> faults_;
  Instant began_{};  // the fault
  std::string figures_;
};

}  // namespace

RunResult run_cell(const RunOptions& options) { return CellRun{options}.go(); }

}  // namespace sim
