#include "serve.hpp"

#include <fmt/format.h>
#include <jemalloc/jemalloc.h>
#include <sys/random.h>

#include "cli/daemon.hpp"
#include "cli/ready.hpp"
#include "gateway/gateway.hpp"
#include "gateway/rpc_server.hpp"
#include "pg/server.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::route {

namespace {

constexpr Duration open_retry = std::chrono::seconds{1};
constexpr Duration stop_patience = std::chrono::seconds{1};  // with a cluster that does not answer

uint32_t secret() {
  uint32_t drawn = 0;
  (void)!getrandom(&drawn, sizeof drawn, 0);  // so few bytes never fail, once the kernel has any
  return drawn;
}

#pragma weak mallctl  // sanitizers bring an allocator of their own

/// What has lain free for ten seconds goes back to the system, also while nobody asks anything.
void give_memory_back() {
  bool on = true;
  if (::mallctl != nullptr) ::mallctl("background_thread", nullptr, nullptr, &on, sizeof on);
}

/// From an empty process to a serving gateway, and back.
class Daemon {
 public:
  Daemon(server::Cluster& cluster, const ServeOptions& options)
      : options_{options}, loop_{cluster.loop()}, gateway_{loop_, cluster.options(), [this](const Error& error) { log_.warning(to_string(error)); }}, patience_{loop_} {}

  Result<void> run() {
    if (!options_.log.empty()) {
      if (auto opened = log_.open(options_.log); !opened) return opened;
    }
    if (!options_.audit.empty()) {
      if (auto opened = audit_.open(options_.audit); !opened) return opened;
      loop_.on_signal({SIGHUP}, [this](int) {
        if (const auto reopened = audit_.reopen(); !reopened) log_.warning(to_string(reopened.error()));
      });
    }
    if (auto fit = cli::prepare_keys(log_, options_.insecure); !fit) return fit;
    cli::obey_signals(loop_, log_, "stopping", [this] { stop(); }, [this] { gateway_.fibers().stop(); });  // asked twice: nobody waits any more
    const auto opened = gateway_.run([this] { return open_patiently(); });
    if (!opened) return stopping_ ? Result<void>{} : opened;
    const auto served = stopping_ ? Result<void>{} : serve();
    (void)gateway_.run([this] { return gateway_.close(), Result<void>{}; });
    return served;
  }

 private:
  /// A daemon may be started before its cluster: it waits, and says so.
  Result<void> open_patiently() {
    for (;;) {
      const auto opened = gateway_.open(to_string(options_.pg.host.empty() ? options_.listen : options_.pg));
      if (opened || stopping_ || opened.error().code == Code::refused) return opened;
      log_.warning(to_string(opened.error()));
      gateway_.sleep(open_retry);
    }
  }

  static gateway::Method method_of(const std::string& name) {
    return name == "password" ? gateway::Method::password : name == "certificate" ? gateway::Method::certificate : gateway::Method::trust;
  }

  /// SE7.
  Result<gateway::Method> choose_method() const {
    if (!options_.auth.empty() && options_.auth != "trust") return method_of(options_.auth);
    const auto is_near = [](const net::Address& address) { return address.host.empty() || net::is_loopback(address); };
    const bool open = !is_near(options_.listen) || !is_near(options_.pg);
    if (!open || options_.insecure) return gateway::Method::trust;
    if (options_.auth.empty()) return gateway::Method::password;
    return fail(Code::refused, "refuses to trust every client that reaches this machine", "give --auth password or certificate, or --insecure on a network that you trust");
  }

  std::shared_ptr<const sql::Access> access() { return gateway_.schema()->access; }

  gateway::LogIns::Room room(gateway::Method method) {
    return {.door = {.method = method,
                     .access = [this] { return access(); },
                     .random = [](size_t count) {
                       Bytes drawn(count, '\0');
                       (void)!getrandom(drawn.data(), count, 0);
                       return drawn;
                     },
                     .unix_seconds = [] { return std::chrono::duration_cast<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch()).count(); }},
            .now = net::Loop::now,
            .sleep = [this](Duration time) { gateway_.sleep(time); },
            .told = [this, method](bool in, const gateway::Newcomer& who, const std::string& how) {
              if (!options_.audit.empty()) audit_.info(fmt::format("log-in {} outcome={}", named(who), in ? "ok" : "refused"));
              if (!in) log_.warning(fmt::format("log-in refused: role={} address={} reason={}", word(who.role), who.address.empty() ? "local" : who.address, how));
              else if (method != gateway::Method::trust) log_.debug(fmt::format("log-in: role={} address={} by={}", word(who.role), who.address.empty() ? "local" : who.address, how));
            },
            .audit = options_.audit.empty() ? decltype(gateway::LogIns::Room::audit){}
                                            : [this](const gateway::Newcomer& who, std::string_view tag, std::string_view object, const Error* error) {
                                                audit_.info(fmt::format("statement {} kind=\"{}\" object={} outcome={}", named(who), tag, sql::quote_name(object), error == nullptr ? "ok" : name_of(error->code)));
                                              }};
  }

  /// Whoever asks to come in chooses the name, and is not to add words of his own to the line.
  static std::string word(const std::string& role) {
    const bool plain = role.find_first_of(" \"=") == std::string::npos;
    return plain ? role : sql::quote_name(role);
  }
  static std::string named(const gateway::Newcomer& who) { return fmt::format("role={} address={}", sql::quote_name(who.role), who.address.empty() ? "local" : who.address); }

  Result<void> serve() {
    give_memory_back();
    const auto method = choose_method();
    if (!method) return std::unexpected(method.error());
    log_ins_.emplace(room(*method));
    const auto refused = [this](const std::string& line) { log_.warning(line); };
    const auto spawn = [this](std::function<void()> body) { gateway_.fibers().spawn(std::move(body)); };
    const auto sleep = [this](Duration time) { gateway_.sleep(time); };
    if (!options_.listen.host.empty()) {
      auto server = gateway::RpcServer::open(loop_, {.listen = options_.listen,
                                                     .insecure = options_.insecure,
                                                     .spawn = spawn,
                                                     .sleep = sleep,
                                                     .open_session = [this](sql::SessionOptions with) { return gateway_.session(std::move(with)); },
                                                     .now = [this] { return gateway_.kv().now(); },
                                                     .log_ins = &*log_ins_,
                                                     .refused = refused,
                                                     .figures = [this] { return gateway_.figures(); }});
      if (!server) return std::unexpected(server.error());
      rpc_ = *std::move(server);
      log_.info(fmt::format("serves on {}", net::to_string(rpc_->address())));
    }
    if (!options_.pg.host.empty()) {
      auto server = pg::Server::open(loop_, {.listen = options_.pg,
                                             .insecure = options_.insecure,
                                             .spawn = spawn,
                                             .sleep = sleep,
                                             .open_session = [this](sql::SessionOptions with) { return gateway_.session(std::move(with)); },
                                             .schema = [this] { return gateway_.schema(); },
                                             .random = secret,
                                             .locks = {&gateway_.meta(), [this] { return gateway_.catalog().gateway_name(); }, sleep, watch_in(gateway_.main()), row_locks()},
                                             .databases = databases(),
                                             .log_ins = &*log_ins_,
                                             .access = [this] { return access(); },
                                             .refused = refused,
                                             .isolation = options_.isolation});
      if (!server) return std::unexpected(server.error());
      pg_ = *std::move(server);
      log_.info(fmt::format("serves PostgreSQL clients on {}", net::to_string(pg_->address())));
    }
    cli::tell_ready();
    loop_.run_until([this] { return stopping_ && serving_ == 0; });
    return {};
  }

  static std::function<void(std::string, Revision, std::function<void(BytesView)>)> watch_in(gateway::OpenDatabase& database) {
    return [&database](const std::string& key, Revision from, std::function<void(BytesView)> heard) { database.watch(key, from, std::move(heard)); };
  }

  decltype(pg::LockRoom::row_locks) row_locks() {
    return [this](bool awaited) { return gateway_.row_locks(pg::row_locks_listed_max, awaited); };
  }

  /// Those beside the main one.
  pg::DatabaseRoom databases() {
    gateway::OtherDatabases& others = gateway_.others();
    return {.connect = [this, &others](const std::string& name) -> Result<pg::Connected> {
              pg::Connected connected;
              auto found = others.find(name, connected.is_new);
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
            }};
  }

  template <class Server>
  void stop(const std::unique_ptr<Server>& server) {
    if (!server) return;
    ++serving_;
    server->stop([this] { --serving_; });
  }

  void stop() {
    stopping_ = true;
    patience_.after(stop_patience, [this] { gateway_.fibers().stop(); });
    stop(rpc_);
    stop(pg_);
  }

  const ServeOptions& options_;
  cli::Log log_;
  cli::Log audit_;
  net::Loop& loop_;
  gateway::Gateway gateway_;
  std::optional<gateway::LogIns> log_ins_;
  std::unique_ptr<gateway::RpcServer> rpc_;
  std::unique_ptr<pg::Server> pg_;
  net::Timer patience_;
  bool stopping_ = false;
  int serving_ = 0;  // servers that are being stopped
};

}  // namespace

Result<void> serve(server::Cluster& cluster, const ServeOptions& options) {
  return Daemon{cluster, options}.run();
}

}  // namespace ddb::route
