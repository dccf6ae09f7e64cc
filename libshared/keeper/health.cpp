#include "keeper/health.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <utility>

#include "base/brief.hpp"
#include "env/span.hpp"
#include "keeper/backup_health.hpp"
#include "keeper/clocks.hpp"
#include "keeper/fault_problems.hpp"
#include "keeper/service_problems.hpp"
#include "proto/neighbours.hpp"

namespace ddb::keeper {

namespace {

using proto::ReplicaRole;

constexpr uint64_t entries_behind_max = 10'000;  // nodes answer at different moments, so under load some lag is only apparent
constexpr int64_t seconds_a_day = 86'400;
constexpr uint8_t leader_role = 3;  // raft::Role

/// Whether more than half of the voters are such nodes. `half`: who else votes in that half of a joint configuration.
bool most_of_half(const proto::RangeDescriptor& range, ReplicaRole half, const std::function<bool(NodeId)>& is) {
  size_t all = 0, such = 0;
  for (const auto& replica : range.replicas) {
    if (replica.role != ReplicaRole::voter && replica.role != half) continue;
    ++all;
    such += is(replica.node) ? 1 : 0;
  }
  return 2 * such > all;
}

bool has_vote(const proto::ReplicaInfo& replica) {
  return replica.role == ReplicaRole::voter || replica.role == ReplicaRole::outgoing;
}

/// "node 2", "9 nodes (2, 3, ...)".
template <class Items>
std::string some(const char* noun, const Items& items) {
  if (items.size() == 1) return fmt::format("{} {}", noun, brief_list(items));
  return fmt::format("{} {}s ({})", items.size(), noun, brief_list(items, ", "));
}

template <class Items>
const char* verb_for(const Items& items, const char* one, const char* several) {
  return items.size() == 1 ? one : several;
}

class Diagnosis {
 public:
  Diagnosis(const ClusterHealth& health, const HealthLimits& limits) : health_{health}, limits_{limits} {}

  std::vector<Problem> run() && {
    sick_parts();
    // A leader that is left alone answers until its lease has run out.
    const auto silent = oracles_that([](const OracleHealth& oracle) { return oracle.id != 0 && oracle.silence; });
    const auto members = oracles_that([](const OracleHealth& oracle) { return oracle.id != 0; });
    if (health_.no_metadata || (!silent.empty() && 2 * silent.size() >= members.size())) {
      lost_oracle();
    } else {
      lost_ranges();
      stalled_ranges(hung_majorities());
      silent_nodes();
      oracles();
      disks();
      weak_ranges();
      missing_replicas();
      services();
      jobs();
      migrations();
      std::ranges::move(crash_problems(health_.crashes, health_.now), std::back_inserter(problems_));
      backup();
      clocks();
      if (health_.clocks) std::ranges::move(clock_problems(*health_.clocks), std::back_inserter(problems_));
    }
    keys();
    std::ranges::stable_sort(problems_, std::greater{}, &Problem::severity);
    return std::move(problems_);
  }

 private:
  void warn(const char* topic, std::string text, std::string remedy) {
    problems_.push_back({Severity::warning, topic, std::move(text), std::move(remedy)});
  }
  void alarm(const char* topic, std::string text, std::string remedy) {
    problems_.push_back({Severity::critical, topic, std::move(text), std::move(remedy)});
  }

  std::vector<RangeId> ranges_that(const std::function<bool(const RangeHealth&)>& are) const {
    std::vector<RangeId> ids;
    for (const auto& [id, range] : health_.ranges)
      if (range.is_alive() && are(range)) ids.push_back(id);
    return ids;
  }

  /// "range 4, with table t,".
  std::string with_tables(const std::vector<RangeId>& ranges) const {
    std::vector<std::string> names;
    for (const TableKeys& table : health_.tables) {
      const auto holds = [&](RangeId id) { return env::overlap(health_.ranges.at(id).descriptor.span, table.span); };
      if (std::ranges::any_of(ranges, holds)) names.push_back(table.name);
    }
    return some("range", ranges) + (names.empty() ? "" : ", with " + some("table", names) + ",");
  }

  std::vector<std::string> oracles_that(const std::function<bool(const OracleHealth&)>& are) const {
    std::vector<std::string> addresses;
    for (const OracleHealth& oracle : health_.oracles)
      if (are(oracle)) addresses.push_back(oracle.address);
    return addresses;
  }

  void sick_parts() {
    std::vector<Fault> faults = health_.faults;
    std::erase_if(faults, [](const Fault& fault) { return fault.cause == Cause::false_clock; });  // clocks() knows more
    problems_ = fault_problems(faults);
  }

  /// The remedy for a group without a leader: `guess`, unless the probes have found a fault among such servers.
  std::string remedy_among(Party::Role role, const char* guess) const {
    for (const Fault& one : health_.faults) {
      if (one.who.role == role && one.cause == Cause::old_image)
        return fmt::format("start the silent servers, because {} does not vote; if they are lost for good: ddb-oncall(7)",
                           one.who.name());
    }
    const auto fault = std::ranges::find_if(health_.faults, [&](const Fault& one) {
      return one.who.role == role && may_be_transient(one.cause) && one.cause != Cause::no_commit &&
             one.cause != Cause::stuck_replica;
    });
    return fault == health_.faults.end() ? guess
                                         : fmt::format("see to the {} of {} first", topic_of(fault->cause), fault->who.name());
  }

  /// Their leaders may live on, and still nothing commits. Returns those ranges.
  std::vector<RangeId> hung_majorities() {
    std::set<uint64_t> nodes, members;
    for (const Fault& fault : health_.faults)
      if (fault.cause == Cause::hung_disk) (fault.who.role == Party::Role::node ? nodes : members).insert(fault.who.id);
    auto ids = ranges_that([&](const RangeHealth& range) {
      const auto writes = [&](NodeId node) { return range.up.contains(node) && !nodes.contains(node.value); };
      return range.has_quorum() && !most_voters(range.descriptor, writes);
    });
    constexpr const char* remedy = "see to the disks that hang";
    if (!ids.empty())
      alarm("disk",
            fmt::format("{} {} no writes: too few replicas have working disks", with_tables(ids), verb_for(ids, "takes", "take")),
            remedy);
    const auto votes = [](const OracleHealth& oracle) { return oracle.id != 0 && oracle.votes; };
    const auto writers = oracles_that(
        [&](const OracleHealth& oracle) { return votes(oracle) && !oracle.silence && !members.contains(oracle.id); });
    if (!members.empty() && 2 * writers.size() <= oracles_that(votes).size())
      alarm("disk", "the oracle takes no writes: too few members have working disks", remedy);
    return ids;
  }

  /// The probes of two looks have committed on none of their nodes, and the first one's entry still waits at the leader; or DG21.
  void stalled_ranges(const std::vector<RangeId>& explained) {
    std::set<NodeId> nodes;
    for (const Fault& fault : health_.faults)
      if (fault.cause == Cause::no_commit && fault.who.role == Party::Role::node) nodes.insert(NodeId{fault.who.id});
    const auto ids = ranges_that([&](const RangeHealth& range) {
      const auto applied = range.applied_by.find(range.leader);
      return range.has_quorum() && applied != range.applied_by.end() && applied->second < range.last &&
             std::ranges::includes(nodes, range.up);
    });
    constexpr const char* remedy = "start the silent nodes, and see which replica is behind: ddb-node status";
    if (!ids.empty())
      alarm("probe",
            fmt::format("{} {} no writes: a probe has committed on no replica", with_tables(ids), verb_for(ids, "takes", "take")),
            remedy);
    const auto others = ranges_that([&](const RangeHealth& range) {
      const RangeId id = range.descriptor.id;
      return health_.stalled.contains(id) && std::ranges::count(ids, id) == 0 && std::ranges::count(explained, id) == 0;
    });
    if (!others.empty())
      alarm("probe",
            fmt::format("{} {} no writes: no quorum confirms the entries of the leader", with_tables(others),
                        verb_for(others, "takes", "take")),
            remedy_among(Party::Role::node, remedy));
  }

  void lost_oracle() {
    const auto silent = oracles_that([](const OracleHealth& oracle) { return oracle.silence.has_value(); });
    if (silent.size() == health_.oracles.size() && !silent.empty()) {
      return alarm("oracle", "no oracle answers: " + to_string(*health_.oracles.front().silence),
                   "check the addresses in DDB_ORACLE; start them: systemctl start ddb-oracle@1");
    }
    if (health_.no_metadata && 2 * silent.size() < health_.oracles.size()) {
      return alarm("oracle", "the oracle does not serve, so no transaction can begin: " + health_.no_metadata->message,
                   remedy_among(Party::Role::oracle, "see why: ddb-oracle status; journalctl -u ddb-oracle@1"));
    }
    alarm("oracle",
          fmt::format("{} of {} oracles are silent ({}), so no transaction can begin", silent.size(), health_.oracles.size(),
                      brief_list(silent, ", ")),
          "start them: systemctl start ddb-oracle@1; if they are lost for good: ddb-oracle recover DIR");
  }

  void lost_ranges() {
    if (health_.ranges.empty()) {
      return alarm("ranges", fmt::format("there is no range yet; nodes so far: {}", health_.nodes.size()),
                   "start as many nodes as config/replicas says: systemctl start ddb-node@1");
    }
    if (const auto ids = ranges_that([](const RangeHealth& range) { return !range.has_quorum(); }); !ids.empty()) {
      alarm("quorum",
            fmt::format("{} {} no quorum, and cannot be read or written", with_tables(ids), verb_for(ids, "has", "have")),
            "start the silent nodes; if they are lost for good: ddb-split recover-quorum");
    }
    if (const auto ids = ranges_that([](const RangeHealth& range) { return range.has_quorum() && !range.leader; });
        !ids.empty()) {
      alarm("leader", fmt::format("{} {} no leader, though most replicas are up", with_tables(ids), verb_for(ids, "has", "have")),
            remedy_among(Party::Role::node, "see why: ddb-status events; journalctl -u ddb-node@1"));
    }
    if (const auto ids = ranges_that([](const RangeHealth& range) { return range.stopped; }); !ids.empty()) {
      alarm("damage",
            fmt::format("{} {} stopped: replicas differ, and no majority agrees", with_tables(ids), verb_for(ids, "has", "have")),
            fmt::format("ddb-split check {}", ids.front().value));
    }
    if (const auto ids = ranges_that(&RangeHealth::lacks_room); !ids.empty()) {
      alarm("disk",
            fmt::format("{} {} no writes: most replicas are on full disks", with_tables(ids), verb_for(ids, "takes", "take")),
            "make room on these disks, or add nodes: ddb-oncall(7)");
    }
  }

  /// U20: another node answers at the address of this silent one.
  bool is_replaced(const NodeHealth& node) const {
    return std::ranges::any_of(
        health_.nodes, [&](const NodeHealth& other) { return !other.silence && other.info.address == node.info.address; });
  }

  /// When upkeep replaces the replicas of a node that stays silent (U13).
  std::string repairs(const NodeHealth& node, const std::vector<RangeId>& weak) const {
    if (health_.keeper.empty()) return {};
    const auto has_spare = [&](RangeId id) {
      const RangeHealth& range = health_.ranges.at(id);
      return std::ranges::any_of(health_.nodes, [&](const NodeHealth& other) {
        return !other.silence && !other.drained && !other.full && !range.up.contains(other.info.node);
      });
    };
    if (std::ranges::none_of(weak, has_spare)) return "; no other node can take copies";
    const Duration left = health_.repair_after - node.silent_for.value_or(Duration{});
    return left > Duration{} && !is_replaced(node) ? "; copies begin in " + brief_time(left) : "; copies are being made";
  }

  void silent_nodes() {
    std::vector<NodeId> ids;
    const NodeHealth* longest = nullptr;
    for (const NodeHealth& node : health_.nodes) {
      if (!node.silence || node.retired) continue;
      ids.push_back(node.info.node);
      if (longest == nullptr || node.silent_for > longest->silent_for) longest = &node;
    }
    if (longest == nullptr) return;
    std::string text = some("node", ids) + (ids.size() == 1 ? " (" + longest->info.address + ") is silent" : " are silent");
    if (longest->silent_for) text += (ids.size() == 1 ? " for " : " for up to ") + brief_time(*longest->silent_for);
    const auto weak =
        ranges_that([](const RangeHealth& range) { return range.has_quorum() && range.voters_up() < range.voters(); });
    if (!weak.empty()) {
      text += fmt::format(": {} of {} ranges {} a replica{}", weak.size(), health_.ranges.size(), verb_for(weak, "lacks", "lack"),
                          repairs(*longest, weak));
    }
    if (is_replaced(*longest))
      return warn("node", std::move(text), "another node has its address: let ddb-split auto replace it");
    const auto places =
        std::ranges::count_if(health_.nodes, [](const NodeHealth& node) { return !node.silence && !node.drained; });
    warn("node", std::move(text),
         fmt::format("on its machine: systemctl start ddb-node@1; or {}: ddb-split drain {}",
                     std::cmp_less(places, health_.replicas) ? "add a node, and give this one up" : "give it up",
                     longest->info.node.value));
  }

  void oracles() {
    const auto silent = oracles_that([](const OracleHealth& oracle) { return oracle.silence.has_value(); });
    if (!silent.empty()) {
      const uint64_t id = std::ranges::find(health_.oracles, silent.front(), &OracleHealth::address)->id;
      warn("oracle", fmt::format("{} {} silent", some("oracle", silent), verb_for(silent, "is", "are")),
           id == 0 ? "it is no member: remove its address from DDB_ORACLE"
                   : fmt::format("on its machine: systemctl start ddb-oracle@1; or give it up: ddb-oracle remove {}", id));
    }
    if (const auto full = oracles_that([](const OracleHealth& oracle) { return oracle.full; }); !full.empty()) {
      const bool most = 2 * full.size() >= health_.oracles.size();
      problems_.push_back({most ? Severity::critical : Severity::warning, "disk",
                           "the disk of " + some("oracle", full) + " is nearly full", "make room there"});
    }
  }

  void disks() {
    std::vector<NodeId> full, filling;
    uint64_t most = 0;
    for (const NodeHealth& node : health_.nodes) {
      if (node.full) {
        full.push_back(node.info.node);
      } else if (node.disk_percent() > limits_.disk_percent) {
        filling.push_back(node.info.node);
        most = std::max(most, node.disk_percent());
      }
    }
    constexpr const char* remedy = "make room there, or add a node: ddb-oncall(7)";
    if (!full.empty()) warn("disk", "the disk of " + some("node", full) + " is nearly full: others that have room lead", remedy);
    if (!filling.empty())
      warn("disk", fmt::format("the disk of {} is {}{}% full", some("node", filling), verb_for(filling, "", "up to "), most),
           remedy);
  }

  void weak_ranges() {
    if (const auto ids = ranges_that([](const RangeHealth& range) { return range.damaged && !range.stopped; }); !ids.empty()) {
      warn("damage", fmt::format("{} {} a damaged replica", with_tables(ids), verb_for(ids, "has", "have")),
           "see on which node: ddb-split list; upkeep replaces it if there is a spare node");
    }
    const auto lags = [&](const RangeHealth& range) {
      const auto lacks_its_replica = [&](const NodeHealth& node) {
        const auto is_there = [&](const proto::ReplicaInfo& one) { return has_vote(one) && one.node == node.info.node; };
        return !node.silence && !range.up.contains(node.info.node) && std::ranges::any_of(range.descriptor.replicas, is_there);
      };
      if (!range.leader) return false;
      return range.installing || range.last.value > range.applied.value_or(range.last).value + entries_behind_max ||
             (range.voters_up() < range.voters() && std::ranges::any_of(health_.nodes, lacks_its_replica));
    };
    if (const auto ids = ranges_that(lags); !ids.empty()) {
      warn("lag", fmt::format("{} {} a replica that is far behind", some("range", ids), verb_for(ids, "has", "have")),
           "stop no other node until it has caught up: ddb-node status");
    }
  }

  /// U21. A replica on a node that was written off is missing too.
  void missing_replicas() {
    std::set<NodeId> listed;
    for (const NodeHealth& node : health_.nodes) listed.insert(node.info.node);
    const auto exists = [&](const proto::ReplicaInfo& replica) { return has_vote(replica) && listed.contains(replica.node); };
    std::map<size_t, std::vector<RangeId>> lacking;  // by the wanted number
    for (const auto& [id, range] : health_.ranges) {
      const auto stored =
          policy::wanted_replicas(range.descriptor.span, health_.places, health_.replica_counts, health_.replicas);
      const size_t wanted = std::max<size_t>(stored.voters, range.voters());
      if (range.is_alive() && range.has_quorum() &&
          std::cmp_less(std::ranges::count_if(range.descriptor.replicas, exists), wanted))
        lacking[wanted].push_back(id);
    }
    for (const auto& [wanted, ids] : lacking) {
      warn("replicas", fmt::format("{} {} fewer than {} replicas", some("range", ids), verb_for(ids, "has", "have"), wanted),
           remedy_for_missing(ids));
    }
  }

  std::string remedy_for_missing(const std::vector<RangeId>& ids) const {
    std::vector<policy::StoreState> stores;
    for (const NodeHealth& node : health_.nodes)
      stores.push_back(
          {{node.info.store, node.info.node}, !node.silence, node.drained, 0, node.full || node.cramped, node.info.locality});
    for (const RangeId id : ids) {
      const policy::RangeState state{health_.ranges.at(id).descriptor, {}, {}};
      const auto& rule = health_.places.at(state.range.span.start).rule;
      if (policy::spare_places(state, 1, stores, rule).empty() || (rule && !policy::arrange(state, *rule, stores)))
        return fmt::format("too few nodes can take them: add a node, and see ddb-split why {}", id.value);
    }
    if (health_.keeper.empty()) return "start upkeep, which adds them: ddb-split auto";
    return fmt::format("upkeep adds them: ddb-split why {}", ids.front().value);
  }

  void services() {
    const bool fails = std::ranges::count(problems_, Severity::critical, &Problem::severity) > 0;
    std::ranges::move(service_problems(health_, limits_, fails), std::back_inserter(problems_));
    if (health_.long_wait) problems_.push_back(*health_.long_wait);
    if (!health_.full_databases.empty()) {
      warn("limit", "databases refuse writes at their size limits: " + brief_list(health_.full_databases, ", "),
           "see ddb-status databases; delete rows, or ALTER DATABASE ... SET ddb.size_limit");
    }
    if (const auto& strays = health_.stray_roles; !strays.empty()) {
      const std::string more = strays.size() > 1 ? fmt::format(", and so have {} more", strays.size() - 1) : "";
      warn("roles", fmt::format("database {} has a second list of roles, whose grants reach other roles{}", strays.front(), more),
           fmt::format("ddb-route --database {} -c 'PRAGMA stray_roles', and see ddb-access(7)", strays.front()));
    }
    if (health_.keeper.empty()) {
      warn("upkeep", "nobody looks after the ranges: they are neither cut nor repaired",
           "systemctl start ddb-auto, or ddb-up -a DIR, or ddb-split auto");
    }
  }

  void jobs() {
    std::vector<const JobHealth*> failed, waiting;
    for (const JobHealth& job : health_.jobs)
      if (job.error || !job.is_running) (job.error ? failed : waiting).push_back(&job);
    const auto others = [](size_t count) { return count == 1 ? "" : fmt::format(" (and {} more)", count - 1); };
    if (!failed.empty()) {
      const JobHealth& job = *failed.front();
      warn("job",
           fmt::format("{}{}{}: {}", job.title, job.is_undone ? " was undone" : "", others(failed.size()), job.error->message),
           job.error->hint.empty() ? "ddb-status jobs" : job.error->hint + "; see ddb-status jobs");
    }
    if (!waiting.empty())
      warn("job", fmt::format("{}{}: its gateway has left it unfinished", waiting.front()->title, others(waiting.size())),
           health_.keeper.empty() ? "ddb-route finish" : "upkeep will finish it; see ddb-status jobs");
  }

  void migrations() {
    if (health_.idle_migrations.empty()) return;
    const auto& [name, database] = health_.idle_migrations.front();
    const size_t more = health_.idle_migrations.size() - 1;
    const std::string option = database.empty() ? "" : " --database " + database;
    warn("job",
         fmt::format("migration {}{}{}: its backfill has stopped", name, database.empty() ? "" : " of database " + database,
                     more == 0 ? "" : fmt::format(" (and {} more)", more)),
         fmt::format("ddb-migrate run{0}; or give it up: ddb-migrate abort{0}", option));
  }

  void backup() {
    last_backup();
    for (const Problem& problem :
         backup_problems(health_.backup_reports, health_.now, limits_.backup_age.value_or(backup_age_usual)))
      warn("backup", problem.text, problem.remedy);
  }

  void last_backup() {
    constexpr const char* remedy = "ddb-backup full DIR, and see why cron did not: ddb-cron(7)";
    if (!health_.backup) {
      if (limits_.backup_age) warn("backup", "no backup is recorded", remedy);
      return;
    }
    const Duration age = std::chrono::seconds{health_.now - health_.backup->at};
    if (const std::string& kind = health_.backup->kind; kind == "none" || kind == "broken") {  // J18
      const std::string left = kind == "none" ? "no moment" : "nothing of the last " + brief_time(age);
      warn("backup", "a backup file is missing or cut off: " + left + " can be restored",
           "ddb-backup has begun a full backup: see that it ends, and why the file went");
    } else if (health_.backup->is_suspect) {
      warn("backup", "the last backup is suspect: release 0.3.0 may have left out the rows of grouped or spread tables",
           "ddb-backup full DIR with this release, and restart ddb-backup follow: ddb-upgrade(7)");
    } else if (age > limits_.backup_age.value_or(backup_age_usual)) {
      warn("backup", "the last backup is " + brief_time(age) + " old", remedy);
    }
  }

  void clocks() {
    const proto::ClusterTime time =
        health_.clocks && !health_.clocks->time.is_gathering ? health_.clocks->time : proto::ClusterTime{};
    for (Problem& problem : fault_problems(false_clocks(health_))) {
      if (time.is_disputed()) {  // CK4
        problem.text += ": nothing expires, and old versions and backups are kept";
        problem.remedy = time.has_majority
                             ? "set that clock, or stop that server: timedatectl"
                             : "set the clocks, and start missing servers; if these clocks are right: ddb-oracle leap";
      }
      problems_.push_back(std::move(problem));
    }
    const Duration ahead = std::chrono::milliseconds{time.timestamps_ms - time.trusted_ms};
    if (ahead >= clock_error_min)
      warn("clock", "the cluster's time is " + brief_time(ahead) + " ahead of its clocks", "see Time in ddb-oracle(1)");
    if (-ahead >= clock_error_min)
      warn("clock", "the cluster's time is " + brief_time(-ahead) + " behind its clocks", "if these are right: ddb-oracle leap");
  }

  void keys() {
    std::vector<KeyEnd> ending = health_.keys;
    std::erase_if(ending, [&](const KeyEnd& key) {
      return (key.at - health_.now) / seconds_a_day >= static_cast<int64_t>(limits_.key_days);
    });
    if (ending.empty()) return;
    const KeyEnd& first = *std::ranges::min_element(ending, {}, &KeyEnd::at);
    const std::string when =
        first.at <= health_.now ? "has ended" : "ends in " + brief_time(std::chrono::seconds{first.at - health_.now});
    const std::string others =
        ending.size() == 1 ? "" : fmt::format(", and {} more within {} days", ending.size() - 1, limits_.key_days);
    warn("keys", fmt::format("the key of {} {}{}", first.whose, when, others), "ddb-keys list; ddb-keys renew NAME: ddb-keys(1)");
  }

  const ClusterHealth& health_;
  const HealthLimits& limits_;
  std::vector<Problem> problems_;
};

RangeHealth& health_of(std::map<RangeId, RangeHealth>& ranges, const proto::RangeDescriptor& descriptor) {
  RangeHealth& range = ranges[descriptor.id];
  if (!range.descriptor.id || proto::is_newer(descriptor.epoch, range.descriptor.epoch)) range.descriptor = descriptor;
  return range;
}

}  // namespace

uint64_t NodeHealth::disk_percent() const {
  if (disk_size == 0) return 0;
  return 100 -
         static_cast<uint64_t>(100.0 * static_cast<double>(std::min(disk_free, disk_size)) / static_cast<double>(disk_size));
}

bool most_voters(const proto::RangeDescriptor& range, const std::function<bool(NodeId)>& is) {
  return most_of_half(range, ReplicaRole::incoming, is) && most_of_half(range, ReplicaRole::outgoing, is);
}

bool RangeHealth::has_quorum() const {
  return most_voters(descriptor, [this](NodeId node) { return up.contains(node); });
}

bool RangeHealth::lacks_room() const {
  return !full.empty() && !most_voters(descriptor, [this](NodeId node) { return !full.contains(node); });
}

size_t RangeHealth::voters() const { return static_cast<size_t>(std::ranges::count_if(descriptor.replicas, has_vote)); }

size_t RangeHealth::voters_up() const {
  const auto is_up = [this](const proto::ReplicaInfo& replica) { return has_vote(replica) && up.contains(replica.node); };
  return static_cast<size_t>(std::ranges::count_if(descriptor.replicas, is_up));
}

const Fault* ClusterHealth::fault_at(const std::string& address) const {
  const auto found = std::ranges::find_if(faults, [&](const Fault& fault) {
    const bool is_down = fault.cause == Cause::down || fault.cause == Cause::failed_disk;  // another may have its address (U20)
    return !is_down && (fault.who.address == address || (fault.peer && fault.peer->address == address));
  });
  return found == faults.end() ? nullptr : &*found;
}

void ClusterHealth::add_mapped(const proto::RangeDescriptor& range) { health_of(ranges, range).mapped = true; }

void ClusterHealth::add_replicas(const proto::NodeStatusReply& node) {
  for (const proto::ReplicaStatus& replica : node.replicas) {
    if (!replica.descriptor.id) continue;  // it waits to be told what its range is
    RangeHealth& range = health_of(ranges, replica.descriptor);
    range.up.insert(node.node);
    if (node.full) range.full.insert(node.node);
    range.applied = std::min(range.applied.value_or(replica.applied), replica.applied);
    if (!replica.installing) range.applied_by[node.node] = replica.applied;
    range.installing |= replica.installing;
    if (!range.leader) range.stopped |= replica.health.stopped;
    // A leader that was cut off may still think that it leads: the higher term knows better.
    if (replica.role != leader_role || replica.term <= range.term) continue;
    range.leader = node.node;
    range.term = replica.term;
    range.last = replica.last;
    range.damaged = !replica.health.damaged.empty();
    range.damaged_replicas = replica.health.damaged;
    range.stopped = replica.health.stopped;
  }
}

std::vector<Release> releases_of(const ClusterHealth& health) {
  std::map<std::string, std::vector<std::string>> programs;
  for (const OracleHealth& oracle : health.oracles)
    if (!oracle.silence && oracle.id != 0) programs[oracle.version].push_back(fmt::format("oracle {}", oracle.id));
  for (const NodeHealth& node : health.nodes)
    if (!node.silence) programs[node.version].push_back(fmt::format("node {}", node.info.node.value));
  for (const auto& [address, version] : health.gateway_versions) programs[version].push_back("gateway " + address);
  std::vector<Release> releases;
  for (auto& [version, names] : programs) releases.push_back({version, std::move(names)});
  std::ranges::stable_sort(releases, {}, [](const Release& release) { return release.programs.size(); });
  return releases;
}

std::optional<LastBackup> parse_last_backup(std::string_view text) {
  const auto word = [&] {
    const std::string_view first = text.substr(0, text.find_first_of(" \n"));
    text.remove_prefix(std::min(text.size(), first.size() + 1));
    return first;
  };
  const auto number = [](std::string_view digits, auto& value) {
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return error == std::errc{} && end == digits.data() + digits.size();
  };
  constexpr int64_t seconds_max = int64_t{1} << 40;  // whose microseconds still fit
  LastBackup backup;
  if (!number(word(), backup.at) || backup.at < 0 || backup.at > seconds_max) return std::nullopt;
  backup.kind = word();
  return number(word(), backup.bytes) ? std::optional{backup} : std::nullopt;
}

std::vector<Problem> diagnose(const ClusterHealth& health, const HealthLimits& limits) { return Diagnosis{health, limits}.run(); }

}  // namespace ddb::keeper
