#include "sqlite/cluster_client.hpp"

#include <pthread.h>
#include <signal.h>

#include <atomic>
#include <map>
#include <mutex>

#include "cli/settings.hpp"
#include "net/keys.hpp"
#include "sql/statistics/statistics.hpp"

namespace ddb::sqlite {

namespace {

constexpr Duration farewell_max = std::chrono::seconds{1};
constexpr Duration look_up_interval = std::chrono::seconds{1};
constexpr size_t databases_kept = 64;  // beyond, closed ones are forgotten

std::atomic<unsigned> forks = 0;

/// Never destroyed: other threads may use it while the process ends.
struct Homes {
  std::mutex mutex;
  std::map<std::string, std::shared_ptr<ClusterClient>> by_oracles;
};
Homes& homes() {
  static Homes* const all = [] {
    auto* made = new Homes;
    pthread_atfork([] { homes().mutex.lock(); }, [] { homes().mutex.unlock(); },
                   [] {
                     ++forks;
                     // The sockets and threads belong to the parent, so the child leaks these clients instead of destroying them.
                     new std::map<std::string, std::shared_ptr<ClusterClient>>{std::move(homes().by_oracles)};
                     homes().by_oracles.clear();
                     homes().mutex.unlock();
                   });
    return made;
  }();
  return *all;
}

/// Blocks signals for the library's threads, so that the program's handlers run on its own threads.
class NoSignals {
 public:
  NoSignals() {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before_);
  }
  ~NoSignals() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
  NoSignals(const NoSignals&) = delete;
  NoSignals& operator=(const NoSignals&) = delete;

 private:
  sigset_t before_{};
};

Result<void> use_keys() {
  static bool used = false;
  const auto place = cli::setting("DDB_CERTS");
  if (used || !place) return {};
  auto keys = net::Keys::open(*place);
  if (!keys) return std::unexpected(keys.error());
  (*keys)->may_be_missing();
  net::Keys::use(*std::move(keys));
  used = true;
  return {};
}

}  // namespace

ClusterClient::ClusterClient(std::string oracles, const client::ClusterOptions& options)
    : oracles_{std::move(oracles)}, loop_lock_{loop_}, gateway_{loop_, options}, forks_{forks} {
  // Each connection brings its own control. The other sessions only read, and so block nobody.
  gateway_.list_sessions({.end = [](const std::function<void()>& done) { done(); }});
  const NoSignals quiet;
  keeper_ = std::thread{[this] { loop_lock_.look_after(); }};
  pthread_setname_np(keeper_.native_handle(), "ddb-sqlite");
}
ClusterClient::~ClusterClient() = default;

Result<std::shared_ptr<ClusterClient>> ClusterClient::find(const std::string& oracles) {
  const std::lock_guard lock{homes().mutex};
  auto& home = homes().by_oracles[oracles];
  if (home) return home;
  auto addresses = net::parse_addresses(oracles);
  if (!addresses) return std::unexpected(addresses.error());
  if (auto used = use_keys(); !used) return std::unexpected(used.error());
  client::ClusterOptions options;
  options.oracles = *std::move(addresses);
  home.reset(new ClusterClient{oracles, options});
  return home;
}

Result<Seat> ClusterClient::open(const std::string& database, sql::SessionOptions options) {
  if (databases_.size() > databases_kept)
    std::erase_if(databases_, [](const auto& one) { return one.second.use_count() == 1 && one.second->open.expired(); });
  std::shared_ptr<SharedDatabase>& shared = databases_[database];
  if (!shared) shared = std::make_shared<SharedDatabase>(SharedDatabase{.name = database});
  Seat seat{.database = nullptr, .shared = shared, .kv = nullptr, .session = nullptr};
  auto opened = open_database(*seat.shared);
  if (!opened && opened.error().code == Code::unavailable)
    opened.error().message = "no answer from the cluster of " + oracles_ + ": " + opened.error().message;
  if (!opened) return std::unexpected(opened.error());
  seat.database = *std::move(opened);
  seat.kv = std::make_unique<SessionKv>(seat.database->kv());
  seat.database->catalog().statistics().sample_on_demand();
  auto session = gateway_.session_without_turns(*seat.database, *seat.kv, std::move(options));
  if (!session) return std::unexpected(session.error());
  seat.session = *std::move(session);
  seat.session->screen_comments();
  return seat;
}

/// A database is neither dropped nor renamed while this process has its lease. The gateway keeps it open for two seconds after a look-up.
Result<std::shared_ptr<gateway::OpenDatabase>> ClusterClient::open_database(SharedDatabase& shared) {
  const Instant now = net::Loop::now();
  if (auto known = shared.open.lock(); known && known->is_open() && now - shared.looked_up < look_up_interval) return known;
  auto found = shared.name.empty() ? nullptr : gateway_.open_other(shared.name);
  if (found && !*found) found = main();
  if (!found) return found;
  shared.open = *found;
  shared.looked_up = now;
  return found;
}

Result<std::shared_ptr<gateway::OpenDatabase>> ClusterClient::main() {
  while (opens_main_ && gateway_.sleep(std::chrono::milliseconds{1})) {  // another thread does
  }
  if (main_) return main_;
  opens_main_ = true;
  const auto opened = gateway_.open();
  opens_main_ = false;
  if (!opened) return std::unexpected(opened.error());
  main_.reset(&gateway_.main(), [](gateway::OpenDatabase*) {});
  return main_;
}

bool ClusterClient::is_inherited() const { return forks_ != forks; }

void ClusterClient::leave(bool given_back) {
  {
    const LoopGuard loop_lock{loop_lock_};
    net::Timer patience{loop_};
    patience.after(farewell_max, [this] { loop_lock_.stop(); });
    if (given_back) gateway_.close();
    loop_lock_.stop();
  }
  loop_.post([] {});
  if (keeper_.joinable()) keeper_.join();
}

void ClusterClient::leave_all(bool given_back) {
  const std::lock_guard lock{homes().mutex};
  for (const auto& [oracles, home] : homes().by_oracles)
    if (home) home->leave(given_back);
}

}  // namespace ddb::sqlite
