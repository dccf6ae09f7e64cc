#include "sqlite/cluster_client.hpp"

#include <pthread.h>
#include <signal.h>

#include <atomic>
#include <map>
#include <mutex>

#include "cli/settings.hpp"
#include "codec/key.hpp"
#include "net/keys.hpp"

namespace ddb::sqlite {

namespace {

constexpr Duration farewell_max = std::chrono::seconds{1};

/// Of codec::system_table: keys that are locked, and never written.
constexpr uint64_t database_locks = 3;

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

ClusterClient::ClusterClient(const client::ClusterOptions& options)
    : loop_lock_{loop_}, gateway_{loop_, options}, forks_{forks} {}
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
  std::shared_ptr<ClusterClient> made{new ClusterClient{options}};
  if (auto started = made->start(); !started) {
    // Leaked on purpose: its requests may still be in flight.
    new std::shared_ptr<ClusterClient>{std::move(made)};
    started.error().message = "no answer from the cluster of " + oracles + ": " + started.error().message;
    return std::unexpected(started.error());
  }
  home = std::move(made);
  return home;
}

Result<void> ClusterClient::start() {
  const NoSignals quiet;
  const LoopGuard loop_lock{loop_lock_};
  if (auto opened = gateway_.open(); !opened) {
    loop_lock_.stop();
    return opened;
  }
  keeper_ = std::thread{[this] { loop_lock_.look_after(); }};
  pthread_setname_np(keeper_.native_handle(), "ddb-sqlite");
  return {};
}

Result<Seat> ClusterClient::open(const std::string& database, sql::SessionOptions options) {
  Seat seat;
  if (!database.empty()) {
    bool is_new = false;
    auto found = gateway_.others().find(database, is_new);
    if (!found) return std::unexpected(found.error());
    seat.database = *std::move(found);
  }
  auto session = seat.database ? gateway_.session_in(*seat.database, std::move(options)) : gateway_.session(std::move(options));
  if (!session) return std::unexpected(session.error());
  seat.session = *std::move(session);
  return seat;
}

Result<std::unique_ptr<env::KvTxn>> ClusterClient::lock_database(const std::string& database, Duration wait,
                                                                 const std::atomic<bool>& interrupted) {
  Bytes key;
  codec::append_key_prefix(key, codec::system_table, database_locks);
  codec::append_key_part(key, std::string_view{database});
  auto holder = gateway_.kv().begin({.interrupted = &interrupted});
  if (!holder) return holder;
  (*holder)->lock_timeout(wait);
  if (auto locked = (*holder)->lock({&key, 1}, env::LockMode::update); !locked) return std::unexpected(locked.error());
  return holder;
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
