#include "status/look.hpp"

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <list>
#include <map>
#include <ranges>
#include <thread>

#include "backup/suspect.hpp"
#include "client/admin_client.hpp"
#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "keeper/backup_health.hpp"
#include "keeper/leader_election.hpp"
#include "keeper/nodes.hpp"
#include "policy/cluster_snapshot.hpp"
#include "policy/memory.hpp"
#include "policy/place_rules.hpp"
#include "policy/retired.hpp"
#include "policy/thresholds.hpp"
#include "proto/migration.hpp"
#include "proto/version.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/catalog/job_list.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/row/spans.hpp"
#include "status/certificate_expiry.hpp"
#include "status/crashes.hpp"
#include "status/databases.hpp"
#include "status/hot_ranges.hpp"
#include "status/probes.hpp"
#include "status/service.hpp"

namespace ddb::status {

namespace {

constexpr Duration metadata_patience = std::chrono::seconds{5};
constexpr Duration election_patience = std::chrono::seconds{3};
constexpr Duration stall_patience = std::chrono::seconds{1};
constexpr Duration commit_patience = std::chrono::seconds{4};  // DG21; with stall_patience, longer than an election on slow disks
constexpr Duration commit_poll = std::chrono::milliseconds{250};
constexpr int64_t migration_start_seconds = 15;  // a worker reports only once it copies rows
constexpr const char* last_backup_key = "backup/last";

/// How much a look finds out. Each depth includes those before it.
enum class Depth : uint8_t { members, services, probes };

/// No more than a timestamp can hold, so that differences fit into a Duration.
int64_t seconds_of(uint64_t millis) { return static_cast<int64_t>(std::min(millis, Timestamp{UINT64_MAX}.millis()) / 1000); }

/// Of a gateway's name, ADDRESS/LEASE; empty for those that only run a script.
std::string address_in(const std::string& name) { return name.contains('/') ? name.substr(0, name.rfind('/')) : ""; }

/// Asks the members of the oracle, each for itself, and those that they know of besides.
class OracleSurvey {
 public:
  explicit OracleSurvey(net::Loop& loop) : loop_{loop} {}

  void run(const std::vector<net::Address>& addresses, Look& look) {
    for (const auto& address : addresses) ask(address);
    loop_.run_until([&] { return std::ranges::all_of(members_, [](const Member& one) { return one.answer.has_value(); }); });
    members_.sort([](const Member& a, const Member& b) { return to_string(a.address) < to_string(b.address); });
    uint64_t term = 0;
    for (const Member& member : members_) term = std::max(term, *member.answer ? (*member.answer)->term : 0);
    for (const Member& member : members_) {
      const auto& said = look.oracles.emplace_back(member.answer->value_or(proto::OracleStatusReply{}));
      look.health.oracles.push_back({.id = said.self != 0 ? said.self : member.known.id,
                                     .address = to_string(member.address),
                                     .silence = *member.answer ? std::nullopt : std::optional{member.answer->error()},
                                     .leads = said.self != 0 && said.self == said.leader && said.term == term,
                                     .version = said.version,
                                     .clock = seconds_of(said.wall_millis),
                                     .store = member.known.store,
                                     .applied = said.applied,
                                     .knows_probes = knows_probes(said.version),
                                     .votes = member.known.id == 0 || member.known.state >= proto::MemberState::voter});
      if (look.health.oracles.back().leads) look.health.clocks = said.clocks;
      if (said.cluster != 0) look.health.cluster = said.cluster;
    }
  }

 private:
  struct Member {
    net::Address address;
    proto::OracleMember known{};  // as others know it
    std::unique_ptr<client::Channel> channel{};
    std::optional<Result<proto::OracleStatusReply>> answer{};
  };

  Member& ask(const net::Address& address) {
    if (const auto known = std::ranges::find(members_, address, &Member::address); known != members_.end()) return *known;
    Member& member = members_.emplace_back(Member{.address = address});
    member.channel = std::make_unique<client::Channel>(loop_, self_, address);
    member.channel->request(proto::oracle_range, codec::encode(proto::OracleRequest{proto::OracleStatusRequest{}}),
                            keeper::answer_patience, [this, &member](const Result<Bytes>& body) { answered(member, body); });
    return member;
  }

  void answered(Member& member, const Result<Bytes>& body) {
    const auto reply = body ? codec::decode<proto::OracleReply>(*body) : std::unexpected(body.error());
    const auto* status = reply ? std::get_if<proto::OracleStatusReply>(&*reply) : nullptr;
    if (status == nullptr) {
      const Error* error = reply ? std::get_if<Error>(&*reply) : &reply.error();
      member.answer = error != nullptr ? std::unexpected(*error) : fail(Code::bad_data, "it is no oracle");
      return;
    }
    member.answer = *status;
    for (const auto& other : status->members)
      if (const auto address = net::parse_address(other.address)) ask(*address).known = other;
  }

  net::Loop& loop_;
  net::Identity self_;
  std::list<Member> members_;  // stable while answers come
};

class Looker {
 public:
  explicit Looker(const std::vector<net::Address>& oracles)
      : addresses_{oracles}, cluster_{loop_, {.oracles = oracles, .timeout = metadata_patience}} {}

  Look run(Depth depth) && {
    gather(depth);
    return std::move(look_);
  }

  /// `earlier`: the look before this one; null: this is the first.
  keeper::ClusterHealth run_closely(const keeper::HealthLimits& limits, const keeper::ClusterHealth* earlier) && {
    gather(Depth::probes);
    if (health_.no_metadata) return std::move(health_);
    health_.stalled = keeper::find_stalled(health_, read_again(keeper::busy_ranges(health_)));
    if (earlier != nullptr) keep_lasting_stalls(earlier->stalled);
    read_service(cluster_, scheduler_, admin_client_.meta(), limits.lock_wait, health_);
    read_tables();
    return std::move(health_);
  }

 private:
  void gather(Depth depth) {
    const bool closely = depth >= Depth::services;
    health_.now = std::time(nullptr);
    OracleSurvey{loop_}.run(addresses_, look_);
    if (auto done = read_all(closely); !done) health_.no_metadata = std::move(done.error());
    if (closely) health_.keys = key_ends(servers());
    if (depth == Depth::probes) {
      run_probes(loop_, gateway_ports_, health_);
      health_.faults = keeper::find_faults(health_);
      keeper::add_stuck_replicas(health_, read_again(keeper::uneven_ranges(health_)));
    }
  }

  /// DG21.
  void keep_lasting_stalls(const std::map<RangeId, LogIndex>& earlier) {
    const auto keep_those_of = [this](const std::map<RangeId, LogIndex>& also) {
      std::erase_if(health_.stalled,
                    [&](const auto& one) { return !also.contains(one.first) || also.at(one.first) != one.second; });
    };
    keep_those_of(earlier);
    for (const Instant until = net::Loop::now() + commit_patience; !health_.stalled.empty() && net::Loop::now() < until;) {
      std::this_thread::sleep_for(commit_poll);
      const auto ids = std::views::keys(health_.stalled);
      keep_those_of(keeper::find_stalled(health_, read_again({ids.begin(), ids.end()})));
    }
  }

  Result<void> read_all(bool closely) {
    if (std::ranges::all_of(health_.oracles, [](const auto& oracle) { return oracle.silence.has_value(); }))
      return std::unexpected(*health_.oracles.front().silence);
    read_nodes();
    read_upkeep();
    if (!closely) return so_far_;
    read_services();
    if (!so_far_) return so_far_;
    read_disks();
    read_jobs();
    health_.crashes = read_crashes(admin_client_, health_);
    read_databases();
    if (auto full = full_databases(cluster_, scheduler_, static_cast<uint64_t>(health_.now) * 1000))
      health_.full_databases = *std::move(full);
    return {};
  }

  /// Nothing from the first error on, which is kept.
  env::MetaRange read(BytesView key, BytesView end = {}) {
    auto entries = so_far_ ? admin_client_.meta().range(key, end) : env::MetaRange{};
    if (!entries) so_far_ = std::unexpected(entries.error());
    return std::move(entries).value_or(env::MetaRange{});
  }
  env::MetaRange read_under(BytesView prefix) { return read(prefix, prefix_end(prefix)); }

  void read_nodes() {
    const env::MetaRange ranges = read_under(proto::range_prefix), marks = read_under(policy::drained_prefix);
    std::vector<proto::NodeInfo> nodes;
    for (const auto& entry : read_under(proto::node_prefix).entries)
      if (auto node = codec::decode<proto::NodeInfo>(entry.value)) nodes.push_back(*std::move(node));
    if (!so_far_) return;
    for (const auto& entry : ranges.entries)
      if (const auto info = codec::decode<proto::RangeInfo>(entry.value)) health_.add_mapped(info->descriptor);
    const auto drained = policy::drained_nodes(marks), retired = policy::retired_nodes(marks, ranges);
    const auto answers = admin_client_.ask(nodes, proto::NodeStatusRequest{}, keeper::answer_patience);
    for (size_t i = 0; i < nodes.size(); ++i) {
      const NodeId id = nodes[i].node;
      auto& node = health_.nodes.emplace_back(
          keeper::NodeHealth{.info = nodes[i], .drained = drained.contains(id), .retired = retired.contains(id)});
      const auto* status = answers[i] ? std::get_if<proto::NodeStatusReply>(&*answers[i]) : nullptr;
      const Error* error = answers[i] ? std::get_if<Error>(&*answers[i]) : &answers[i].error();
      if (status == nullptr || status->store != nodes[i].store) {
        node.silence = error != nullptr ? *error : Error{Code::refused, "another store has its address now", {}, {}};
        continue;
      }
      node.full = status->full;
      node.version = status->version;
      node.knows_probes = knows_probes(status->version);
      node.clock = seconds_of(status->wall_millis);
      health_.add_replicas(*status);
    }
  }

  /// DG7: only the replicas of these ranges, as they are now.
  keeper::ClusterHealth read_again(std::vector<RangeId> ranges) {
    keeper::ClusterHealth later;
    if (ranges.empty()) return later;
    std::vector<proto::NodeInfo> asked;
    for (const auto& node : health_.nodes)
      if (!node.silence) asked.push_back(node.info);
    const proto::NodeStatusRequest request{.ranges = std::move(ranges), .keys = {}};
    for (const auto& answer : admin_client_.ask(asked, request, keeper::answer_patience))
      if (const auto* status = answer ? std::get_if<proto::NodeStatusReply>(&*answer) : nullptr) later.add_replicas(*status);
    return later;
  }

  void read_upkeep() {
    for (const auto& entry : read(keeper::office_key).entries) health_.keeper = entry.value;
  }

  void read_services() {
    const auto now = so_far_ ? admin_client_.time() : std::unexpected(so_far_.error());
    if (!now) {
      so_far_ = std::unexpected(now.error());
      return;
    }
    health_.now = seconds_of(now->millis());
    const policy::Memory memory = policy::read_memory(read_under(policy::upkeep_prefix));
    if (!health_.keeper.empty()) health_.backlog = memory.backlog;
    for (keeper::NodeHealth& node : health_.nodes)
      if (const auto silent = memory.silent.find(node.info.node); node.silence && silent != memory.silent.end())
        node.silent_for = policy::time_since(silent->second.since, *now);
    read_settings();
    read_gateways();
    read_backup();
    if (!so_far_) return;
    const auto levels = client::await<proto::OracleReply>(scheduler_, [&](client::Done<proto::OracleReply> done) {
      cluster_.oracle().call(proto::LevelRequest{}, std::move(done));
    });
    // UP4: an earlier release does not know the question.
    if (const auto* known = levels ? std::get_if<proto::LevelReply>(&*levels) : nullptr) health_.levels = *known;
  }

  void read_backup() {
    const auto entries = read_under("backup/").entries;
    health_.backup_reports = keeper::read_backup_reports(entries);
    const auto last = std::ranges::find(entries, last_backup_key, &env::MetaEntry::key),
               proven = std::ranges::find(entries, backup::proven_key, &env::MetaEntry::key);
    if (last != entries.end()) health_.backup = keeper::parse_last_backup(last->value);
    if (!health_.backup || (proven != entries.end() && proven->mod_revision == last->mod_revision)) return;
    const auto grouped = backup::grouped_tables(admin_client_.meta());
    health_.backup->is_suspect = grouped && !grouped->empty();
  }

  /// One that was killed and started again is there twice, until its first lease has run out: the later one counts.
  void read_gateways() {
    std::map<std::string, std::string> versions;  // by name
    for (const auto& entry : read_under(proto::gateway_version_prefix).entries)
      versions[entry.key.substr(std::string_view{proto::gateway_version_prefix}.size())] = entry.value;
    auto entries = read_under(proto::gateway_prefix).entries;
    std::ranges::sort(entries, {}, &env::MetaEntry::create_revision);
    std::map<std::string, std::string> last;  // names by address
    for (const auto& entry : entries) {
      const std::string name = entry.key.substr(std::string_view{proto::gateway_prefix}.size());
      if (const std::string address = address_in(name); !address.empty()) last[address] = name;
    }
    for (const auto& [address, name] : last) {
      health_.gateways.push_back(address);
      health_.gateway_versions[address] = versions[name];
    }
    for (const auto& entry : read_under(gateway::ports_prefix).entries) {
      const std::string name = entry.key.substr(gateway::ports_prefix.size());
      if (last[address_in(name)] == name && knows_probes(versions[name])) gateway_ports_.push_back({name, entry.value});
    }
  }

  void read_settings() {
    const env::MetaRange settings = read_under(proto::config_prefix);
    std::vector<std::string> complaints;  // upkeep tells these
    thresholds_ = policy::read_thresholds(settings, complaints);
    health_.repair_after = thresholds_.repair_after;
    health_.replicas = thresholds_.replicas;
    health_.replica_counts = policy::ReplicaCounts::read(read(policy::replica_counts_key));
    std::vector<proto::NodeInfo> nodes;
    for (const auto& node : health_.nodes) nodes.push_back(node.info);
    health_.places = {policy::read_place_rules(read_under(policy::place_prefix)), policy::regions_of(nodes)};
  }

  void read_disks() {
    std::vector<proto::NodeInfo> asked;
    for (const auto& node : health_.nodes)
      if (!node.silence) asked.push_back(node.info);
    // Naming a range spares them the figures of all others.
    for (const auto& answer : admin_client_.ask(asked, proto::FiguresRequest{.ranges = {RangeId{1}}}, keeper::answer_patience)) {
      const auto* figures = answer ? std::get_if<proto::FiguresReply>(&*answer) : nullptr;
      for (keeper::NodeHealth& node : health_.nodes) {
        if (figures == nullptr || node.info.node != figures->node) continue;
        const bool as_df = figures->disk_used != 0;  // an earlier release only tells what it can still write
        node.disk_size = as_df ? figures->disk_used + figures->disk_available : figures->disk_size;
        node.disk_free = as_df ? figures->disk_available : figures->disk_free;
        if (as_df) node.disk_reusable = figures->disk_reusable;
        node.cramped = policy::is_cramped(*figures, thresholds_.split_bytes);
        node.resources = figures->resources;
        if (!figures->steps.empty()) node.requests = static_cast<uint64_t>(rates_of(figures->steps.front()).requests);
      }
    }
    if (!has_all_rights()) return;  // SE3: oracles tell of their stores to members alone
    for (keeper::OracleHealth& oracle : health_.oracles) {
      if (oracle.silence || oracle.id == 0) continue;
      proto::NodeInfo member;
      member.address = oracle.address;
      const auto answers = keeper::ask_status(admin_client_, {member});
      oracle.full = answers.front() && answers.front()->full;
    }
  }

  /// Asks for several databases at a time, because a cluster may have thousands.
  void read_databases() {
    constexpr size_t pending_max = 64;
    const auto databases = sql::Databases{admin_client_.meta()}.list().value_or(std::vector<sql::NamedDatabase>{});
    size_t pending = 0;
    const auto ask = [&](const Bytes& key, const Bytes& end, auto heard) {
      ++pending;
      cluster_.oracle().range(key, end, [&pending, heard](Result<env::MetaRange> found) {
        --pending;
        if (found && !found->entries.empty()) heard(*found);
      });
      loop_.run_until([&] { return pending < pending_max; });
    };
    std::map<std::string, uint64_t> migrating;  // numbers by name
    for (const sql::NamedDatabase& database : databases) {
      if (database.record.kind != sql::DatabaseKind::own) continue;
      const sql::DatabaseMeta own{admin_client_.meta(), database.record.number};
      ask(own.outside(sql::SchemaStore::access_key), {}, [&](const env::MetaRange& found) {
        const auto access = codec::decode<sql::Access>(found.entries.front().value);
        if (access && !access->roles.empty()) health_.stray_roles.push_back(database.name);
      });
      const Bytes migrations = own.outside(proto::migration_prefix);
      ask(migrations, prefix_end(migrations), [&](const env::MetaRange& found) {
        if (has_open_migration(found)) migrating[database.name] = database.record.number;
      });
    }
    loop_.run_until([&] { return pending == 0; });
    std::ranges::sort(health_.stray_roles);
    if (has_open_migration(read_under(proto::migration_prefix))) read_backfill(admin_client_.meta(), {});
    for (const auto& [name, number] : migrating) {
      sql::DatabaseMeta own{admin_client_.meta(), number};
      read_backfill(own, name);
    }
  }

  bool has_open_migration(const env::MetaRange& records) const {
    return std::ranges::any_of(records.entries, [&](const env::MetaEntry& entry) {
      const auto record = codec::decode<proto::MigrationRecord>(entry.value);
      return record && record->done_ms == 0 && std::abs(health_.now - seconds_of(record->started_ms)) >= migration_start_seconds;
    });
  }

  /// Upkeep does not take a migration over, as it does other jobs: its pace and its hours are the operator's.
  void read_backfill(env::Meta& meta, const std::string& database) {
    const auto workers = meta.range(proto::migration_work_prefix, prefix_end(proto::migration_work_prefix));
    if (!workers || !workers->entries.empty()) return;
    const auto stored = sql::SchemaStore{meta}.load();
    if (!stored) return;
    for (const sql::OpenMigration& open : stored->schema.open)
      if (!open.paused && (open.step == sql::MigrationStep::filling || open.step == sql::MigrationStep::proving))
        health_.idle_migrations.push_back({open.name, database});
  }

  /// A schema may be large, and is of use only to say what a range in trouble holds.
  void read_tables() {
    const auto is_well = [](const auto& at) {
      const keeper::RangeHealth& range = at.second;
      return range.leader && range.has_quorum() && !range.lacks_room() && !range.damaged && !range.stopped;
    };
    if (health_.stalled.empty() && std::ranges::all_of(health_.ranges, is_well)) return;
    const auto stored = sql::SchemaStore{admin_client_.meta()}.load();
    if (!stored) return;
    for (const auto& [id, table] : stored->schema.tables) {
      health_.tables.push_back({table.name, sql::table_span(table)});
      if (table.group) health_.tables.back().span = codec::stored_span(sql::row_and_index_spans(table).front());
    }
  }

  void read_jobs() {
    const auto list = sql::list_jobs(admin_client_.meta(), sql::JobSearch::recorded, static_cast<uint64_t>(health_.now) * 1000);
    if (!list) return;
    for (const sql::Job& job : list->jobs) {
      if (job.state == sql::JobState::scheduled && job.error() == nullptr) continue;
      health_.jobs.push_back({job.title(), job.state == sql::JobState::running, job.state == sql::JobState::undone,
                              job.record.last ? job.record.last->error : std::nullopt});
    }
  }

  std::vector<Server> servers() const {
    std::vector<Server> all;
    for (const auto& oracle : health_.oracles)
      if (!oracle.silence) all.push_back({"oracle " + oracle.address, oracle.address});
    for (const auto& node : health_.nodes)
      if (!node.silence) all.push_back({"node " + std::to_string(node.info.node.value), node.info.address});
    for (const auto& gateway : health_.gateways) all.push_back({"gateway " + gateway, gateway});
    return all;
  }

  const std::vector<net::Address> addresses_;
  net::Loop loop_;
  client::ClusterClient cluster_;
  client::LoopScheduler scheduler_{loop_};
  client::AdminClient admin_client_{cluster_, scheduler_};
  policy::Thresholds thresholds_;
  std::vector<gateway::GatewayPort> gateway_ports_;
  Look look_;
  keeper::ClusterHealth& health_ = look_.health;
  Result<void> so_far_;  // the first error of the metadata
};

}  // namespace

Look look(const std::vector<net::Address>& oracles) { return Looker{oracles}.run(Depth::members); }

keeper::ClusterHealth look_without_probes(const std::vector<net::Address>& oracles) {
  return Looker{oracles}.run(Depth::services).health;
}

keeper::ClusterHealth look_closely(const std::vector<net::Address>& oracles, const keeper::HealthLimits& limits) {
  keeper::ClusterHealth first = Looker{oracles}.run_closely(limits, nullptr);
  const bool may_be_electing = std::ranges::any_of(keeper::diagnose(first, limits), [](const keeper::Problem& problem) {
    return problem.topic == "leader" || problem.topic == "quorum";
  });
  const bool may_end_soon = !first.idle_migrations.empty() || !first.stalled.empty() || !first.lost_gateways.empty() ||
                            first.long_wait || std::ranges::any_of(first.faults, keeper::may_be_transient, &keeper::Fault::cause);
  if (!may_be_electing && !may_end_soon) return first;
  std::this_thread::sleep_for(may_be_electing ? election_patience : stall_patience);
  keeper::ClusterHealth second = Looker{oracles}.run_closely(limits, &first);
  second.faults = keeper::lasting_faults(first.faults, std::move(second.faults));
  // DG4: a long statement may be caught in a short wait. The remedy names the session at the root.
  if (second.long_wait && (!first.long_wait || first.long_wait->remedy != second.long_wait->remedy)) second.long_wait.reset();
  return second;
}

}  // namespace ddb::status
