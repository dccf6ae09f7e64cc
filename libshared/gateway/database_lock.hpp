// A hold on the lock by which the writers of a database take turns, on all machines: a row lock (K5) on a key that nobody writes.
// It only orders transactions. Each is still validated at its commit, so a lock that is lost costs an error at worst.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string_view>

#include "client/cluster.hpp"
#include "client/scheduler.hpp"

namespace ddb::client {
class Txn;
}

namespace ddb::gateway {

/// Holds the lock as long as it lives, and asks for it again several times a second, so that a new leader learns of it (K19).
/// Belongs to one loop and its thread.
class DatabaseLock {
 public:
  struct Wait {
    std::optional<Duration> most;          // nullopt: as long as it takes
    const std::atomic<bool>& interrupted;  // outlives the lock
    uint64_t session = 0;                  // as env::TxnOptions's
  };
  /// In a fiber. The main database's name is empty. Errors: busy if the lock is not free in time; as env::KvTxn::lock().
  static Result<std::unique_ptr<DatabaseLock>> take(client::ClusterClient& cluster, client::Scheduler& scheduler,
                                                    std::string_view database, const Wait& wait);
  ~DatabaseLock();
  DatabaseLock(const DatabaseLock&) = delete;
  DatabaseLock& operator=(const DatabaseLock&) = delete;

  /// Another writer was found to have it, because this process was stopped or cut off.
  bool is_lost() const;

 private:
  struct Claim;
  DatabaseLock(client::ClusterClient& cluster, std::string_view database, const Wait& wait);
  void reclaim();

  client::ClusterClient& cluster_;
  const Bytes key_;
  const uint64_t session_;
  std::unique_ptr<client::Txn> first_;  // has the lock until the first reclaim()
  std::shared_ptr<Claim> claim_;        // from then on
  net::Timer timer_;
};

}  // namespace ddb::gateway
