#include "serve.hpp"

#include <fmt/format.h>
#include <jemalloc/jemalloc.h>
#include <set>
#include <sys/random.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>

#include "backup/database_copy.hpp"
#include "base/assert.hpp"
#include "cli/daemon.hpp"
#include "cli/ready.hpp"
#include "cli/tool.hpp"
#include "client/oracle_check.hpp"
#include "client/pushdown_suspensions.hpp"
#include "codec/archive.hpp"
#include "crash_file.hpp"
#include "gateway_threads.hpp"
#include "gateway/all_gateways.hpp"
#include "gateway/audit_line.hpp"
#include "gateway/database_lock.hpp"
#include "gateway/default_limits.hpp"
#include "gateway/fragment_server.hpp"
#include "gateway/gateway.hpp"
#include "gateway/gateway_metrics.hpp"
#include "gateway/rpc_server.hpp"
#include "gateway/serving_record.hpp"
#include "jobs/scheduler.hpp"
#include "net/advertise.hpp"
#include "net/log_pairs.hpp"
#include "net/metrics_server.hpp"
#include "net/shared_port.hpp"
#include "own_node.hpp"
#include "pg/function/fragment_context.hpp"
#include "pg/server.hpp"
#include "policy/locality.hpp"
#include "server/probe_host.hpp"
#include "sql/parse/leniency.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::route {

namespace {

constexpr Duration open_retry = std::chrono::seconds{1};
constexpr Duration jobs_interval = std::chrono::seconds{5};
constexpr Duration decay_interval = std::chrono::seconds{1};
constexpr Duration stop_patience = std::chrono::seconds{1};  // with a cluster that does not answer

uint32_t secret() {
  uint32_t drawn = 0;
  (void)!getrandom(&drawn, sizeof drawn, 0);  // so few bytes never fail, once the kernel has any
  return drawn;
}

Bytes random_bytes(size_t count) {
  Bytes drawn(count, '\0');
  DDB_ASSERT(getrandom(drawn.data(), count, 0) == static_cast<ssize_t>(count));
  return drawn;
}

/// For people. All gateways of a cluster may listen on 0.0.0.0: then it has the name of the machine.
std::string shown_address(net::Address address) {
  char name[256] = {};
  if (net::is_wildcard(address) && gethostname(name, sizeof name - 1) == 0) address.host = name;
  return net::to_string(address);
}

#pragma weak mallctl  // sanitizers bring an allocator of their own

/// What has lain free for ten seconds goes back to the system, also while nobody asks anything. The allocator's own thread for this would
/// make every mutex and shared pointer of the process use atomic instructions.
void give_memory_back(net::Timer& timer) {
  if (::mallctl == nullptr) return;
  ::mallctl(("arena." + std::to_string(MALLCTL_ARENAS_ALL) + ".decay").c_str(), nullptr, nullptr, nullptr, 0);
  timer.after(decay_interval, [&timer] { give_memory_back(timer); });
}

client::Figures sum_of(const client::Figures& one, const client::Figures& other) {
  using Counters = std::array<uint64_t, sizeof(client::Figures) / sizeof(uint64_t)>;
  auto sums = std::bit_cast<Counters>(one);
  std::ranges::transform(sums, std::bit_cast<Counters>(other), sums.begin(), std::plus{});
  return std::bit_cast<client::Figures>(sums);
}

/// From an empty process to a serving gateway, and back. With --threads each further thread has one too, which is another gateway to the
/// cluster, and serves a share of the clients of PostgreSQL and HTTP.
class Daemon {
 public:
  /// `first`: that of the first thread; null: this is it.
  Daemon(net::Loop& loop, const client::ClusterOptions& cluster, const ServeOptions& options, cli::Log& log, Daemon* first = nullptr)
      : options_{options}, cluster_{cluster}, log_{log}, first_{first != nullptr ? *first : *this}, number_{++first_.threads_}, loop_{loop},
        gateway_{loop_, cluster, [this](const Error& error) { tell_trouble(error); }}, patience_{loop_} {}

  Result<void> run() {
    if (!options_.log.empty()) {
      if (auto opened = log_.open(options_.log); !opened) return opened;
    }
    if (!options_.audit.empty()) {
      if (auto opened = audit_.open(options_.audit); !opened) return opened;
      loop_.on_signal({SIGHUP}, [this](int) {
        if (const auto reopened = audit_.reopen(); !reopened) tell_trouble(reopened.error());
      });
    }
    if (auto fit = cli::prepare_keys(log_, options_.insecure); !fit) return fit;
    cli::obey_signals(loop_, log_, keys_.emplace(loop_, log_), "stopping", [this] { drain(); }, [this] { stop_now(); });
    if (auto served = serve_metrics(); !served) return served;
    const auto served = options_.node.directory.empty() ? open_and_serve() : serve_beside_node();
    if (served) log_.info("event=stopped");
    return served;
  }

 private:
  Result<void> open_and_serve() {
    loop_.set_spin(options_.spin);
    gateway_.use_fragments();
    gateway_.share_row_ids(first_.row_ids_);
    const auto opened = gateway_.run([this, name = registered_address()] { return open_patiently(name); });
    if (!opened) return stopping_ ? Result<void>{} : opened;
    if (is_first() && options_.node.directory.empty()) take_over_crash_file(gateway_.oracle(), registered_address());
    const auto served = stopping_ ? Result<void>{} : serve();
    (void)gateway_.run([this] { return gateway_.close(), Result<void>{}; });
    loop_.run_until([this] { return crew_.has_ended(); });
    if (!crew_.has_ended()) crew_.tell(&Daemon::stop_now);  // a server on this loop has failed
    return served;
  }

  bool is_first() const { return &first_ == this; }

  /// Until all serve, or have given up: clients that came before would all be the first thread's.
  void start_threads() {
    crew_.start(options_.threads - 1, [this](net::Loop& loop) { return std::make_unique<Daemon>(loop, cluster_, options_, log_, this); },
                [](Daemon& other) {
                  const auto served = other.open_and_serve();
                  if (!served) other.tell_trouble(served.error());
                  if (!other.serves_) other.report_to_first();
                });
    loop_.run_until([this] { return reported_ == crew_.size() || stopping_; });
  }

  void report_to_first() {
    first_.loop_.post([&first = first_] { ++first.reported_; });
  }

  /// The request has come on a connection of its own, and so to any thread.
  void cancel_everywhere(uint32_t process, uint32_t secret) {
    const auto cancel = [process, secret](Daemon& one) {
      if (one.pg_) one.pg_->cancel(process, secret);
    };
    first_.loop_.post([&first = first_, cancel] { cancel(first), first.crew_.tell(cancel); });
  }

  client::Figures figures() {
    client::Figures all = gateway_.figures();
    crew_.visit([&](Daemon& other) { all = sum_of(all, other.gateway_.figures()); });
    return all;
  }

  /// The node starts first and stops last: the gateway may need it for both.
  Result<void> serve_beside_node() {
    server::NodeServerOptions options = options_.node;
    options.oracles = cluster_.oracles;
    options.insecure = options_.insecure;
    options.metrics.program = "ddb-node";
    options.metrics.version = cli::version;
    options.has_gateway = true;
    cli::record_crashes_in(options.directory + "/events");
    OwnNode node{loop_, std::move(options), log_};
    try {
      if (auto started = node.start(); !started) return started;
      auto served = open_and_serve();
      node.stop();
      return served;
    } catch (const server::Failure& failure) {
      node.end_process(failure.error);
    }
  }

  void tell_trouble(const Error& error) { log_.warning(cli::as_event("trouble", to_string(error))); }

  /// Scripts wait for these words, and take the port from the end of the line.
  void tell_serving(std::string_view words, const net::Address& address) {
    const std::string at = net::to_string(address);
    log_.info(fmt::format("event=serving text={} address={}", net::log_value(fmt::format("{} {}", words, at)), net::log_value(at)));
  }

  /// ddb-status tells gateways apart by it, so it is no wildcard.
  std::string registered_address() const {
    const net::Address& listen = !options_.pg.host.empty() ? options_.pg : !options_.listen.host.empty() ? options_.listen : options_.http;
    const auto routed = net::advertised_address(listen, {}, cluster_.oracles);
    return shown_address(routed && !net::is_loopback(*routed) ? *routed : listen);
  }

  /// A daemon may be started before its cluster: it waits, and says so.
  Result<void> open_patiently(const std::string& name) {
    for (;;) {
      const auto opened = gateway_.open(name);
      if (opened || stopping_ || opened.error().code == Code::refused) return opened;
      tell_trouble(opened.error());
      gateway_.sleep(open_retry);
    }
  }

  static gateway::Method method_of(const std::string& name) {
    return name == "password" ? gateway::Method::password : name == "certificate" ? gateway::Method::certificate : gateway::Method::trust;
  }

  bool serves_other_machines() const {
    const auto is_near = [](const net::Address& address) { return address.host.empty() || net::is_loopback(address); };
    return !is_near(options_.listen) || !is_near(options_.pg) || !is_near(options_.http);
  }

  /// SE7: the file `required` ends the trust that nobody has asked for by name. It may appear while the gateway runs.
  std::function<bool()> end_of_trust() const {
    if (!options_.auth.empty() || !net::Keys::in_use()) return {};
    return [keys = net::Keys::in_use()] { return keys->is_required(); };
  }

  /// SE7.
  Result<gateway::Method> choose_method() const {
    if (!options_.auth.empty() && options_.auth != "trust") return method_of(options_.auth);
    if (!serves_other_machines() || options_.insecure) return gateway::Method::trust;
    if (options_.auth.empty()) return gateway::Method::password;
    return fail(Code::refused, "refuses to trust every client that reaches this machine", "give --auth password or certificate, or --insecure on a network that you trust");
  }

  std::shared_ptr<const sql::Access> access() { return gateway_.schema()->access; }

  gateway::LogIns::Room room(gateway::Method method) {
    return {.door = {.method = method,
                     .access = [this] { return access(); },
                     .random = random_bytes,
                     .unix_seconds = [] { return std::chrono::duration_cast<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch()).count(); },
                     .trust_has_ended = end_of_trust()},
            .now = net::Loop::now,
            .sleep = [this](Duration time) { gateway_.sleep(time); },
            .told = [this](bool in, const gateway::LoginAttempt& who, const std::string& how) {
              if (!options_.audit.empty()) first_.audit_.info(fmt::format("log-in {} outcome={}", named(who), in ? "ok" : "refused"));
              const auto pairs = [&] { return fmt::format("role={} address={}", net::log_value(who.role), who.address.empty() ? "local" : who.address); };
              if (!in) log_.warning(fmt::format("event=log_in_refused {} reason={}", pairs(), net::log_value(how)));
              else if (log_ins_->method() != gateway::Method::trust) log_.debug(fmt::format("event=log_in {} by={}", pairs(), net::log_value(how)));
            },
            .audit = options_.audit.empty() ? decltype(gateway::LogIns::Room::audit){}
                                            : [this](const gateway::LoginAttempt& who, std::string_view database, std::string_view tag, std::string_view object, const Error* error) {
                                                first_.audit_.info(fmt::format("statement {} {}", named(who), gateway::audited_statement(database, tag, object, error)));
                                              },
            .sessions = &sessions_,
            .limits = &limits_};
  }

  /// Whoever asks to come in chooses the name, and is not to add words of his own to the line.
  static std::string named(const gateway::LoginAttempt& who) { return fmt::format("role={} address={}", sql::quote_name(who.role), who.address.empty() ? "local" : who.address); }

  Result<void> serve() {
    if (is_first()) give_memory_back(decay_);
    const auto method = choose_method();
    if (!method) return std::unexpected(method.error());
    log_ins_.emplace(room(*method), [this] { statements_.add_refusal(); });
    if (is_first() && serves_other_machines() && log_ins_->method() == gateway::Method::trust)
      log_.warning(cli::as_event("trust", "every client that reaches this machine has all rights: give --auth password"));
    const auto refused = [this](const std::string& line) { ++refused_, log_.warning(line); };
    const auto spawn = [this](std::function<void()> body) { gateway_.fibers().spawn(std::move(body)); };
    const auto sleep = [this](Duration time) { gateway_.sleep(time); };
    if (is_first() && !options_.listen.host.empty()) {
      auto server = gateway::RpcServer::open(loop_, {.listen = options_.listen,
                                                     .insecure = options_.insecure,
                                                     .spawn = spawn,
                                                     .sleep = sleep,
                                                     .open_session = [this](sql::SessionOptions with) { return gateway_.session(std::move(with)); },
                                                     .sessions = sessions_,
                                                     .statements = statements_,
                                                     .now = [this] { return gateway_.kv().now(); },
                                                     .log_ins = &*log_ins_,
                                                     .refused = refused,
                                                     .figures = [this] { return figures(); },
                                                     .gate = &gate_,
                                                     .open_database = [this](const std::string& name) { return sessions_in(name); }});
      if (!server) return std::unexpected(server.error());
      rpc_ = *std::move(server);
      tell_serving("serves on", rpc_->address());
    }
    if (!options_.pg.host.empty()) {
      auto server = pg::Server::open(loop_, {.listen = options_.pg,
                                             .insecure = options_.insecure,
                                             .spawn = spawn,
                                             .sleep = sleep,
                                             .open_session = [this](sql::SessionOptions with) { return gateway_.session(std::move(with)); },
                                             .schema = [this] { return gateway_.schema(); },
                                             .random = secret,
                                             .sessions = sessions_,
                                             .statements = &statements_,
                                             .gateways = &gateways_,
                                             .locks = {&gateway_.meta(), [this] { return gateway_.catalog().gateway_name(); }, sleep, watch_in(gateway_.main()), row_locks()},
                                             .databases = databases(),
                                             .log_ins = &*log_ins_,
                                             .access = [this] { return access(); },
                                             .refused = refused,
                                             .isolation = options_.isolation,
                                             .shared_port = first_.port_,
                                             .cancel_elsewhere = [this](uint32_t process, uint32_t key) { cancel_everywhere(process, key); },
                                             .gate = &gate_});
      if (!server) return std::unexpected(server.error());
      pg_ = *std::move(server);
    }
    if (!options_.http.host.empty()) {
      auto server = hrana::Server::open({.listen = options_.http,
                                         .insecure = options_.insecure,
                                         .idle_timeout = options_.http_idle,
                                         .context = {loop_, sleep, statements_, &*log_ins_, &gate_},
                                         .sessions = sessions_,
                                         .spawn = spawn,
                                         .random = random_bytes,
                                         .find_database = [this](const std::string& name) { return find_database(name); },
                                         .refused = refused,
                                         .group = first_.http_group_});
      if (!server) return std::unexpected(server.error());
      http_ = *std::move(server);
    }
    serves_ = true;
    sessions_.rename(shown_address(pg_ ? pg_->address() : rpc_ ? rpc_->address() : http_->address()));
    gateways_.serve({gateway_.catalog().gateway_name(), sessions_, statements_, spawn, watch_in(gateway_.main())});
    if (auto opened = open_activity_port(); !opened) tell_trouble(opened.error());
    if (is_first()) {
      start_threads();
      record_serving();
      if (pg_) tell_serving("serves PostgreSQL clients on", pg_->address());
      if (http_) tell_serving("serves HTTP clients on", http_->address());
      cli::tell_started(log_);
      cli::tell_ready();
    } else {
      report_to_first();
    }
    loop_.run_until([this] { return stopping_ && leaving_.empty(); });
    lose_patience();
    gateways_.stop([this] { answering_ = false; });
    fragments_.stop();
    loop_.run_until([this] { return !answering_ && fragments_.running() == 0; });
    return {};
  }

  /// Nobody watches over a database in a directory.
  void record_serving() {
    if (stopping_ || std::ranges::all_of(cluster_.oracles, &net::Address::is_local)) return;
    const std::string address = registered_address();
    if (auto done = gateway_.run([&] { return gateway::record_serving(gateway_.meta(), address); }); !done) tell_trouble(done.error());
    recorded_address_ = address;
    if (stopping_) record_stopping();
  }

  void record_stopping() {
    if (!recorded_address_.empty()) gateway::record_stopping(gateway_.oracle(), std::exchange(recorded_address_, {}));
  }

  /// On the network by which the gateway reaches the oracle, whatever its clients use. A database in a directory gets none: the
  /// directory's permissions protect it, and would not protect a port. Its threads reach each other by sockets beside the oracle's.
  Result<void> open_activity_port() {
    const auto fragments = std::bind_front(&gateway::FragmentServer::answer, &fragments_);
    if (std::ranges::all_of(cluster_.oracles, &net::Address::is_local)) {
      const net::Address socket{fmt::format("{}.thread-{}", cluster_.oracles.front().host, number_)};
      // Another gateway may have these names, and then runs the fragments of both.
      if (options_.threads > 1 && socket.host.size() <= net::local_path_max) (void)gateways_.open_port(socket, false, fragments);
      return {};
    }
    const auto port = static_cast<uint16_t>(options_.activity_port == 0 ? 0 : options_.activity_port + number_ - 1);
    const auto probes = std::bind_front(&Daemon::answer_probe, this);
    const bool v6 = std::ranges::any_of(cluster_.oracles, [](const net::Address& oracle) { return oracle.host.contains(':'); });
    const auto address = net::advertised_address({v6 ? "::" : "0.0.0.0", port}, {}, cluster_.oracles);
    const auto opened = address ? gateways_.open_port(*address, options_.insecure, fragments, probes) : std::unexpected(address.error());
    if (opened) return {};
    return fail(opened.error().code, "ddb-console cannot ask this gateway: " + opened.error().message, "see --activity-port in ddb-gateway(7)");
  }

  static std::function<void(std::string, Revision, std::function<void(BytesView)>)> watch_in(gateway::OpenDatabase& database) {
    return [&database](const std::string& key, Revision from, std::function<void(BytesView)> heard) { database.watch(key, from, std::move(heard)); };
  }

  decltype(pg::LockContext::row_locks) row_locks() {
    return [this](bool awaited) { return gateway_.row_locks(pg::row_locks_listed_max, awaited); };
  }

  Result<gateway::SessionOpener> sessions_in(const std::string& name) {
    const auto database = name.empty() ? nullptr : gateway_.others().find_listed(name);
    if (!database) return std::unexpected(database.error());
    return [this, other = *database](sql::SessionOptions with) { return gateway_.session_in(other ? *other : gateway_.main(), std::move(with)); };
  }

  /// Those beside the main one.
  pg::DatabaseRoom databases() {
    gateway::OtherDatabases& others = gateway_.others();
    return {.connect = [this, &others](const std::string& name, sql::UnknownName unknown) -> Result<pg::Connected> {
              pg::Connected connected;
              auto found = others.find(name, connected.is_new, unknown);
              if (!found) return std::unexpected(found.error());
              if (const std::shared_ptr<gateway::OpenDatabase> database = *std::move(found)) {
                connected.open_session = [this, database](sql::SessionOptions with) { return gateway_.session_in(*database, std::move(with)); };
                connected.schema = [database] { return database->catalog().schema(); };
                connected.locks = {&database->meta(), [database] { return database->catalog().gateway_name(); },
                                   [this](Duration time) { gateway_.sleep(time); }, watch_in(*database), row_locks()};
              }
              return connected;
            },
            .create = [&others](const std::string& name) { return others.create(name); },
            .drop = [&others](const std::string& name) { return others.drop(name); },
            .names = [&others]() -> Result<std::vector<std::string>> {
              const auto all = others.list();
              if (!all) return std::unexpected(all.error());
              std::vector<std::string> names;
              for (const auto& database : *all) names.push_back(database.name);
              return names;
            },
            .space = [this](const std::string& name) { return gateway_.space(name); },
            .copy = [this](const std::string& from, const std::string& to, const std::function<Result<void>()>& check_cancel) {
              return backup::copy_database(loop_, cluster_, gateway_.fibers(), {from, to, check_cancel});
            },
            .has = [&others](const std::string& name) { return others.has(name); }};
  }

  /// Unlike a client of PostgreSQL, one of HTTP cannot make a new name mean the main database (DB1).
  Result<hrana::Database> find_database(const std::string& name) {
    const auto database = name.empty() ? nullptr : gateway_.others().find_listed(name);
    if (!database) return std::unexpected(database.error());
    return hrana::Database{.open_session = [this, other = *database](sql::SessionOptions with) {
                             gateway::OpenDatabase& opened = other ? *other : gateway_.main();
                             return gateway_.session_without_turns(opened, opened.kv(), std::move(with));
                           },
                           .lock = [this, key = *database ? name : ""](const gateway::DatabaseLock::Wait& wait) {
                             return gateway_.lock_database(key, wait);
                           },
                           .open = *database ? database->get() : &gateway_.main(),
                           .kv = &gateway_.kv()};
  }

  // --- Probes and metrics ---

  server::ProbeHost::Subject probe_subject() {
    client::RangeCache& ranges = gateway_.router().cache();
    if (serves_ && !ranges.loaded()) ranges.load([](const Result<void>&) {});
    std::set<std::string> nodes;
    for (const auto& route : ranges.map().routes())
      for (const proto::ReplicaInfo& replica : route.descriptor.replicas)
        if (const std::string* address = ranges.map().address(replica.node)) nodes.insert(*address);
    return {.oracle = &gateway_.oracle(), .peers = {nodes.begin(), nodes.end()}, .link_faults = gateway_.router().link_faults()};
  }

  void answer_probe(BytesView body, const gateway::ActivityPort::Reply& reply) {
    const auto request = codec::decode<proto::ProbeRequest>(body);
    if (!request) return reply(std::unexpected(request.error()));
    probes_.run(*request, [reply](const Result<proto::ProbeReply>& probe) {
      reply(probe ? Result<Bytes>{codec::encode(*probe)} : std::unexpected(probe.error()));
    });
  }

  Result<void> serve_metrics() {
    if (options_.metrics.host.empty()) return {};
    const net::MetricsServer::Source source{.check = [this](net::MetricsServer::Checked done) { check_ready(std::move(done)); },
                                            .figures = [this](net::Exposition& out) { add_all_metrics(out); },
                                            .refused = [this](const std::string& line) { log_.warning(line); }};
    auto server = net::MetricsServer::open(loop_, {options_.metrics, "ddb-route", cli::version}, options_.insecure,
                                           probes_.extend(source, [this] { return serves_ ? &gateway_.oracle() : nullptr; }));
    if (!server) return std::unexpected(server.error());
    metrics_ = *std::move(server);
    log_.info("event=metrics address=" + net::to_string(metrics_->address()));
    return {};
  }

  void check_ready(net::MetricsServer::Checked done) {
    if (stopping_) return done(fail(Code::unavailable, "stopping"));
    if (!serves_) return done(fail(Code::unavailable, "starting: waiting for the cluster"));
    if (probes_.has_heard_oracle()) return done({});  // DG6
    client::check_oracle(gateway_.oracle(), net::readiness_timeout, std::move(done));
  }

  void add_all_metrics(net::Exposition& out) {
    add_metrics(out);
    crew_.visit([&](Daemon& other) { other.add_metrics(out); });
    out.label_samples({}, {});
    const auto& suspensions = client::PushdownSuspensions::of_process();
    out.counter("ddb_pushdown_suspensions_total", "Times that pushdown was suspended after the loss of a node.", suspensions.begun());
    out.counter("ddb_pushdown_withheld_total", "Reads that were sent without their pushdown.", suspensions.withheld());
    out.family(net::Exposition::Type::counter, "ddb_leniencies_total", "Uses of what ddb.strict would refuse or do otherwise.");
    for (const sql::LeniencyRow& row : sql::leniency_table())
      out.sample({{"leniency", row.name}}, static_cast<double>(sql::uses_of(row.leniency)));
  }

  void add_metrics(net::Exposition& out) {
    if (options_.threads > 1) out.label_samples("thread", std::to_string(number_));
    statements_.add_to(out);
    gate_.add_to(out);
    gateway::add_session_metrics(out, sessions_);
    gateway::add_cluster_metrics(out, gateway_.figures());
    out.counter("ddb_batch_queries_total", "Queries that have run in batches.", gateway_.batch_counts().finished);
    out.counter("ddb_batch_declines_total", "Queries that began in batches, and had to run without them.", gateway_.batch_counts().declined);
    out.counter("ddb_fragments_total", "Fragments of queries and indexes that this gateway has computed.", fragments_.finished());
    out.gauge("ddb_fragments_running", "Fragments that it is computing.", static_cast<double>(fragments_.running()));
    out.counter("ddb_connections_refused_total", "Connections that were refused before a log-in.", refused_);
    out.counter("ddb_log_ins_failed_total", "Log-ins that failed.", log_ins_ ? log_ins_->failed() : 0);
  }

  std::optional<gateway::Statements::SlowLog> slow_log() {
    if (options_.slow == Duration::zero()) return std::nullopt;
    return gateway::Statements::SlowLog{options_.slow, [this](const std::string& line) { log_.warning(line); }, gateway_.fibers()};
  }

  // --- Stopping ---

  /// `how`: drain() or stop() of the server.
  template <class Server>
  void dismiss(const std::unique_ptr<Server>& server, void (Server::*how)(std::function<void()>)) {
    if (!server) return;
    leaving_.insert(server.get());
    (*server.*how)([this, key = server.get()] { leaving_.erase(key); });
  }

  void drain() {
    stopping_ = true;
    record_stopping();
    crew_.tell(&Daemon::drain);
    dismiss(rpc_, &gateway::RpcServer::drain);
    dismiss(pg_, &pg::Server::drain);
    dismiss(http_, &hrana::Server::drain);
    if (leaving_.empty()) return lose_patience();
    patience_.after(options_.drain, [this] {
      log_.warning(fmt::format("event=drain_timeout sessions={}", sessions_.list().size()));
      stop();
    });
  }

  void stop() {
    dismiss(rpc_, &gateway::RpcServer::stop);
    dismiss(pg_, &pg::Server::stop);
    dismiss(http_, &hrana::Server::stop);
    lose_patience();
  }

  /// Asked twice: nobody waits any more.
  void stop_now() {
    stopping_ = true;
    crew_.tell(&Daemon::stop_now);
    stop();
    gateway_.fibers().stop();
  }

  void lose_patience() {
    patience_.after(stop_patience, [this] { gateway_.fibers().stop(); });
  }

  const ServeOptions& options_;
  const client::ClusterOptions& cluster_;
  cli::Log& log_;
  // Of the first thread, for all.
  cli::Log audit_;
  std::optional<cli::KeyWatch> keys_;
  const std::shared_ptr<net::SharedPort> port_ = options_.threads > 1 ? std::make_shared<net::SharedPort>() : nullptr;
  const std::shared_ptr<hrana::ServerGroup> http_group_ = hrana::make_server_group();
  sql::RowIds::Shared row_ids_;
  uint32_t threads_ = 0;  // made so far
  size_t reported_ = 0;   // of the others: they serve, or have given up

  Daemon& first_;
  const uint32_t number_;  // of its thread, from 1
  net::Loop& loop_;
  gateway::Gateway gateway_;
  gateway::Sessions sessions_{secret()};
  gateway::Statements statements_{loop_, slow_log()};
  gateway::Gate gate_{loop_, gateway_.fibers(), statements_};
  gateway::FragmentServer fragments_{loop_, gateway_, policy::region_of(cluster_.locality), pg::make_restored_context};
  gateway::AllGateways gateways_{{.meta = gateway_.meta(), .loop = loop_, .scheduler = gateway_.fibers(), .sleep = [this](Duration time) { gateway_.sleep(time); }}};
  gateway::DefaultLimits limits_{gateway_.meta(), [this](std::function<void()> changed) {
                                   gateway_.main().watch(sql::session_defaults_key, {}, [changed](BytesView) { changed(); });
                                 }};
  server::ProbeHost probes_{loop_, [this] { return probe_subject(); }};
  std::optional<gateway::LogIns> log_ins_;
  std::unique_ptr<gateway::RpcServer> rpc_;
  std::unique_ptr<pg::Server> pg_;
  std::unique_ptr<hrana::Server> http_;
  std::unique_ptr<net::MetricsServer> metrics_;
  net::Timer patience_;
  net::Timer decay_{loop_};
  std::string recorded_address_;  // of its serving record; empty: it has none
  uint64_t refused_ = 0;  // connections
  bool answering_ = true;  // other gateways
  bool serves_ = false;
  bool stopping_ = false;
  std::set<const void*> leaving_;  // servers that are being stopped
  GatewayThreads<Daemon> crew_{loop_};       // the first thread's; it goes first, because the others use what is above
};

}  // namespace

Result<void> serve(server::Cluster& cluster, const ServeOptions& options, cli::Log& log) {
  jobs::Scheduler upkeep{cluster.loop(), cluster.options(), log, {.copies_schemas = false}};
  if (options.runs_jobs) upkeep.repeat(jobs_interval);
  client::ClusterOptions serving = cluster.options();
  serving.is_server = true;
  Daemon daemon{cluster.loop(), serving, options, log};
  auto served = cli::report_crashes(log, [&] { return daemon.run(); });
  upkeep.stop();
  return served;
}

}  // namespace ddb::route
