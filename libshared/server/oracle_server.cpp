#include "server/oracle_server.hpp"

#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <set>

#include "client/oracle_client.hpp"
#include "keeper/backup_health.hpp"
#include "net/entropy.hpp"
#include "net/link.hpp"
#include "server/known_level.hpp"
#include "server/member_replacement.hpp"
#include "server/oracle_host.hpp"
#include "wal/private_files.hpp"

namespace ddb::server {

namespace {

constexpr Duration waiting_interval = std::chrono::seconds{5};
constexpr Duration meeting_interval = std::chrono::milliseconds{500};
constexpr Duration seek_interval = std::chrono::seconds{1};
constexpr Duration lonely_max = std::chrono::seconds{3};  // without a leader, before a member asks whether it still is one

Result<std::vector<net::Address>> parse_list(const std::string& text) {
  return text.empty() ? std::vector<net::Address>{} : net::parse_addresses(text);
}

/// --peers as the founding wants it: written in one way, none twice.
Result<std::vector<std::string>> parse_peers(const std::string& text) {
  const auto addresses = parse_list(text);
  if (!addresses) return std::unexpected(addresses.error());
  std::vector<std::string> peers;
  for (const auto& address : *addresses) peers.push_back(net::to_string(address));
  if (std::set<std::string>(peers.begin(), peers.end()).size() != peers.size()) {
    return fail(Code::usage, "--peers names an address twice");
  }
  return peers;
}

/// Of backup/last, which ddb-backup writes as "SECONDS KIND BYTES". Zero: it is not there, or something else is.
uint64_t last_backup_seconds(const env::MetaRange& read) {
  uint64_t seconds = 0;
  for (const env::MetaEntry& entry : read.entries)
    if (entry.key == "backup/last") (void)std::from_chars(entry.value.data(), entry.value.data() + entry.value.size(), seconds);
  return seconds;
}

}  // namespace

OracleServer::OracleServer(net::Loop& loop, const OracleServerOptions& options, Events events)
    : options_{options}, events_{std::move(events)}, boot_{net::entropy()}, loop_{loop}, timer_{loop}, meeting_{loop} {}

OracleServer::~OracleServer() = default;

Result<std::unique_ptr<OracleServer>> OracleServer::open(net::Loop& loop, const OracleServerOptions& options, Events events) {
  auto peers = parse_peers(options.peers);
  if (!peers) return std::unexpected(peers.error());
  if (const auto warning = wal::open_directory_warning(options.directory); warning && !options.alone) events.warning(*warning);
  if (auto parsed = parse_list(options.join); !parsed) return std::unexpected(parsed.error());
  if (!peers->empty() && !options.join.empty()) return fail(Code::usage, "--peers founds an oracle, --join waits to be added to one: give either");
  const std::vector<net::Address> contacts = *parse_list(options.join.empty() ? options.peers : options.join);
  if (options.replace && contacts.empty()) return fail(Code::usage, "--replace needs the other members", "give --peers or --join");
  OracleHostOptions host_options;
  host_options.contacts = contacts;
  host_options.store.core.seed = net::entropy();
  if (options.alone) host_options.store.memory = MemoryPlan{MemoryBudget::of_process().limit() / 8};  // beside a node and SQL
  host_options.peers = std::move(*peers);
  host_options.join = !options.join.empty();
  host_options.advertise = options.advertise;
  host_options.replicas = options.replicas;
  host_options.insecure = options.insecure;
  host_options.disk = options.disk;
  host_options.machine.knows = host_options.store.knows = host_options.disk.knows = known_level();
  host_options.machine.alone = options.alone;
  std::unique_ptr<OracleServer> server{new OracleServer{loop, options, std::move(events)}};
  auto host = OracleHost::open(loop, options.directory, options.listen, std::move(host_options),
                               {.serving = [self = server.get()] { self->serving(); }, .failed = server->events_.failed, .refused = server->events_.warning,
                                .story = server->events_.story});
  if (!host) return std::unexpected(host.error());
  server->host_ = std::move(*host);
  if (auto served = server->serve_metrics(); !served) return std::unexpected(served.error());
  server->begin();
  if (options.replace) server->replacement_ = std::make_unique<MemberReplacement>(loop, *server->host_, contacts, server->events_);
  return server;
}

Result<void> OracleServer::serve_metrics() {
  if (options_.metrics.listen.host.empty()) return {};
  const auto figures = [this, &requests = host_->incoming().time_requests()](net::Exposition& out) {
    requests.add_to(out);
    facts_.clocks = host_->clocks();
    add_oracle_metrics(out, host_->store_host(), options_.directory, facts_);
  };
  auto server = net::MetricsServer::open(
      loop_, options_.metrics, options_.insecure,
      host_->probes().extend({.check = [this](net::MetricsServer::Checked done) { check_ready(std::move(done)); }, .figures = figures, .refused = events_.warning},
                             [this] { return connected_ ? oracle_.get() : nullptr; }));
  if (!server) return std::unexpected(server.error());
  metrics_ = *std::move(server);
  events_.info("event=metrics address=" + net::to_string(metrics_->address()));
  return {};
}

/// Reads through the leader, as a client would, and keeps what it hears for the metrics.
void OracleServer::check_ready(net::MetricsServer::Checked done) {
  facts_.status.reset();
  if (stopping_) return done(fail(Code::unavailable, "stopping"));
  if (!connected_) return done(fail(Code::unavailable, "starting: " + host_->waiting_for()));
  const Instant until = net::Loop::now() + net::readiness_timeout;
  const auto heard_status = [this, done](Result<proto::OracleReply> reply) {
    if (auto* const status = reply ? std::get_if<proto::OracleStatusReply>(&*reply) : nullptr) facts_.status = std::move(*status);
    done(host_->hears_leader() ? Result<void>{} : fail(Code::unavailable, "this member does not hear from a leader"));
  };
  const auto heard_backup = [this, done, until, heard_status](Result<proto::OracleReply> reply) {
    if (!reply) return done(std::unexpected(reply.error()));
    if (const auto* const read = std::get_if<env::MetaRange>(&*reply)) {
      facts_.backup_at = last_backup_seconds(*read);
      facts_.backups = keeper::read_backup_reports(read->entries);
      facts_.backup_problems = keeper::backup_problems(facts_.backups, static_cast<int64_t>(wall_clock_millis() / 1000)).size();
    }
    oracle_->call(proto::OracleStatusRequest{}, heard_status, std::max(until - net::Loop::now(), Duration{1}));
  };
  const auto heard_backlog = [this](const Result<proto::OracleReply>& reply) {
    if (const auto* const read = reply ? std::get_if<env::MetaRange>(&*reply) : nullptr) facts_.backlog = policy::read_backlog(*read);
  };
  oracle_->call(proto::MetaRangeRequest{policy::backlog_key, {}}, heard_backlog, net::readiness_timeout);
  oracle_->call(proto::MetaRangeRequest{"backup/last", prefix_end(proto::backup_report_prefix)}, heard_backup, net::readiness_timeout);
}

void OracleServer::begin() {
  events_.info(fmt::format("store {:016x} listens on {}", host_->identity().store.value, net::to_string(host_->address())));
  host_->begin();
  if (!options_.join.empty()) meet();
  tell_waiting();
}

const net::Address& OracleServer::address() const { return host_->address(); }

void OracleServer::stop(std::function<void()> done) {
  stopping_ = true;
  replacement_.reset();
  host_->stop(stop_patience, std::move(done));
}

void OracleServer::tell_waiting() {
  if (host_->serving() || stopping_) return;
  events_.info((options_.join.empty() ? "founding: " : "joining: ") + host_->waiting_for());
  timer_.after(waiting_interval, [this] { tell_waiting(); });
}

/// Members to be asked, by what is known here: options are of the past.
void OracleServer::connect() {
  std::set<std::string> addresses;
  // Z4: where this member was before, its original may be.
  for (const auto& member : host_->members()) addresses.insert(member.id == host_->self() ? host_->advertised() : member.address);
  for (const auto& text : {options_.join, options_.peers})
    for (const auto& address : parse_list(text).value_or(std::vector<net::Address>{})) addresses.insert(net::to_string(address));
  client::OracleClientOptions client_options;
  for (const auto& address : addresses)
    if (const auto parsed = net::parse_address(address)) client_options.addresses.push_back(*parsed);
  oracle_ = std::make_unique<client::OracleClient>(loop_, host_->net_identity(), client_options);
}

/// Until this one has been added and holds what the others do, they are its source for who they are.
void OracleServer::meet() {
  if (host_->serving()) return;
  if (!oracle_) connect();
  oracle_->call(proto::OracleStatusRequest{}, [this](Result<proto::OracleReply> reply) {
    const auto* oracle = reply ? std::get_if<proto::OracleStatusReply>(&*reply) : nullptr;
    if (oracle != nullptr && oracle->self != 0 && oracle->cluster != 0) host_->meet(*oracle);
    if (!reply && reply.error().code == Code::refused) return events_.failed(reply.error());
    meeting_.after(meeting_interval, [this] { meet(); });
  });
}

void OracleServer::serving() {
  events_.info(fmt::format("member {} of the oracle of cluster {:016x} serves", host_->self().value,
                        host_->identity().cluster));
  meeting_.after({}, [this] {  // not within a callback of the client that goes
    connect();
    connected_ = true;
    look_for_successor();
    register_member();
    look_around();
  });
}

/// Z1: the log learns where this member is, and refuses an old copy of its directory (A6), and one that was removed.
void OracleServer::register_member() {
  registering_ = true;
  const auto& self = host_->identity();
  oracle_->call(proto::RegisterMemberRequest{host_->self().value, self.store, self.incarnation, host_->advertised(), boot_, options_.locality,
                                                     known_level()},
                [this](Result<proto::OracleReply> reply) {
                  registering_ = !reply;
                  is_registered_ = is_registered_ || reply;
                  if (reply) return events_.info("registered as " + host_->advertised());
                  if (reply.error().code == Code::refused) return events_.failed(reply.error());
                  events_.warning(to_string(reply.error()));
                  timer_.after(register_retry, [this] { register_member(); });
                });
}

/// C4: nobody tells a removed member that it is out; but no leader talks to it any more, and so it asks.
void OracleServer::look_around() {
  const Instant now = net::Loop::now();
  if (host_->hears_leader() || registering_) led_ = now;
  if (now - led_ > lonely_max) {
    led_ = now;
    register_member();
  }
  if (!host_->hears_leader() && now - sought_ > seek_interval) {
    sought_ = now;
    look_for_moved();
    look_for_successor();
  }
  meeting_.after(meeting_interval, [this] { look_around(); });
}

/// N4: a member that is of another cluster now has gone on alone, and this one was given up. The refusal of a Hello names the store that has
/// said it; any other store there is a stranger (Z4).
void OracleServer::look_for_successor() {
  const auto known = oracle_->addresses();
  for (const auto& member : host_->members()) {
    const auto address = net::parse_address(member.address);
    if (member.id == host_->self() || !address || std::ranges::find(known, *address) == known.end()) continue;
    oracle_->status(*address, [this, store = std::to_string(member.store.value)](const Result<proto::OracleStatusReply>& said) {
      if (!said && net::is_of_another_cluster(said.error()) && said.error().detail == store) events_.failed(said.error());
    });
  }
}

/// The log says where members are; unless most have moved since, for then it cannot learn of that.
void OracleServer::look_for_moved() {
  for (const auto& text : {options_.join, options_.peers}) {
    for (const auto& address : parse_list(text).value_or(std::vector<net::Address>{})) {
      oracle_->status(address, [this, address](Result<proto::OracleStatusReply> said) {
        if (said && said->self != 0 && said->cluster == host_->identity().cluster) host_->found_elsewhere(ReplicaId{said->self}, net::to_string(address));
      });
    }
  }
}

}  // namespace ddb::server
