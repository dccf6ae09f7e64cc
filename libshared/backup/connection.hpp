// A connection to a cluster, for a program that runs one long job.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "client/fiber.hpp"
#include "client/kv_client.hpp"
#include "gateway/open_database.hpp"
#include "server/worker.hpp"
#include "sql/catalog/journal.hpp"

namespace ddb::sql {
class Session;
}

namespace ddb::backup {

/// Whether a call that has failed so may succeed later.
bool may_pass(Code code);

/// Belongs to one loop and its thread. All but run(), spawn(), is_busy(), stop() and note() is for the job, which is a fiber.
class Connection {
 public:
  Connection(net::Loop& loop, const client::ClusterOptions& options);

  /// Runs the loop until the job is done. unavailable: no oracle answers, and the job has not begun.
  Result<void> run(const std::function<Result<void>()>& job);

  /// Whether a fiber of spawn() is left. None may be when the connection is destroyed.
  bool is_busy() const { return fibers_.count() > 0; }
  /// Makes every wait of its fibers fail, so that they end.
  void stop() { fibers_.stop(); }

  env::Kv& kv() { return kv_; }
  env::Meta& meta() { return meta_; }
  client::ClusterClient& client() { return client_; }
  client::Scheduler& scheduler() { return fibers_; }
  uint64_t cluster() { return client_.oracle().identity().cluster; }
  /// Reads the map of ranges, unless client() has it. Errors: of env::Meta.
  Result<void> load_ranges();

  /// F16: from now on, pins and holds keep only the versions of this database.
  void confine_to(uint64_t database) { kv_.confine_to(database); }
  /// Nullopt: it is not confined.
  std::optional<uint64_t> confinement() const { return kv_.confinement(); }

  /// For SQL sessions in that database; zero is the main one. The caller closes it. Errors: of env::Meta.
  Result<std::unique_ptr<gateway::OpenDatabase>> open_database(uint64_t number);
  /// Runs `work` in a session of that database, with all rights. `is_strict`: as with ddb.strict. Errors: those of `work` and of open_database().
  Result<void> with_session(uint64_t number, const std::function<Result<void>(sql::Session&)>& work, bool is_strict = false);
  sql::CatalogOptions catalog_options();

  /// Tells the user what is no error.
  void note(const std::string& line) const;
  void sleep(Duration time);
  void spawn(std::function<void()> body) { fibers_.spawn(std::move(body)); }
  /// Runs what may block for long, as a write to a pipe, on a thread: meanwhile the loop renews leases.
  Result<void> aside(const std::function<Result<void>()>& blocking);
  /// As long as the result lives, and the process, no version that is visible at `ts` or later is removed (H2).
  Result<std::unique_ptr<env::KvTxn>> pin(Timestamp ts) { return kv_.begin({.read_ts = ts}); }

  /// From now on persist() never gives up: for programs that run until they are stopped.
  void outwait_trouble() { patient_ = true; }
  /// Repeats a call that does no harm twice while it fails for a reason that may pass, a few times.
  template <class Call>
  auto persist(const Call& call) {
    for (int failures = 1;; ++failures) {
      auto result = call();
      if (result || !pause_after(result.error(), failures)) return result;
    }
  }

 private:
  friend class Aside;

  Result<void> reach_cluster();
  bool pause_after(const Error& error, int failures);

  client::ClusterClient client_;
  client::Fibers fibers_;
  client::KvClient kv_;
  client::MetaClient oracle_meta_;
  sql::JournaledMeta meta_;
  bool patient_ = false;
};

/// Runs one call at a time on a thread, while the job goes on. What a call uses must outlive this.
class Aside {
 public:
  explicit Aside(Connection& connection) : connection_{connection} {}

  /// Waits for the call before. If that has failed, this is its error, and nothing is started.
  Result<void> start(std::function<Result<void>()> blocking);
  /// For the call under way, if there is one; its result.
  Result<void> wait();

 private:
  Connection& connection_;
  std::shared_ptr<client::Scheduler::Parking> over_;  // of the call under way; null: there is none
  Result<void> result_;                               // the thread's until then
  server::Worker thread_;
};

}  // namespace ddb::backup
