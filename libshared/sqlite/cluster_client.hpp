// The client of one cluster that all threads of a process share: one event loop, one gateway, and its sessions.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <thread>

#include "gateway/gateway.hpp"
#include "net/loop.hpp"
#include "sqlite/loop_lock.hpp"
#include "sqlite/session_kv.hpp"
#include "sqlite/shared_database.hpp"

namespace ddb::sqlite {

/// A session, and the database that it is in.
struct Seat {
  std::shared_ptr<gateway::OpenDatabase> database;
  std::shared_ptr<SharedDatabase> shared;
  std::unique_ptr<SessionKv> kv;
  std::unique_ptr<sql::Session> session;
};

class ClusterClient {
 public:
  /// Returns this process's client of the cluster. It is cached until exit, because programs often reopen their database. It sends
  /// nothing yet. Errors: of the addresses and keys.
  static Result<std::shared_ptr<ClusterClient>> find(const std::string& oracles);
  ~ClusterClient();
  ClusterClient(const ClusterClient&) = delete;
  ClusterClient& operator=(const ClusterClient&) = delete;

  LoopLock& loop_lock() { return loop_lock_; }
  net::Loop& loop() { return loop_; }
  env::Kv& kv() { return gateway_.kv(); }
  client::Fibers& fibers() { return gateway_.fibers(); }
  /// Needs the loop lock. Errors: not_found if there is no such database; those of the cluster, naming its addresses.
  Result<Seat> open(const std::string& database, sql::SessionOptions options);
  /// Needs the loop lock. Opens the main database, which has the roles, unless it is open.
  Result<std::shared_ptr<gateway::OpenDatabase>> main();
  /// Needs the loop lock. Errors: exists.
  Result<void> create(const std::string& database) { return gateway_.others().create(database); }
  /// Needs the loop lock. Takes the database's write lock (write_lock.hpp) until the result is destroyed. Errors: busy if it is not
  /// free within `wait`.
  Result<std::unique_ptr<gateway::DatabaseLock>> lock_database(const std::string& database, Duration wait,
                                                               const std::atomic<bool>& interrupted, uint64_t session) {
    return gateway_.lock_database(database, {wait, interrupted, session});
  }
  /// Needs the loop lock.
  gateway::ProgramSessions& listed_sessions() { return gateway_.listed_sessions(); }
  /// Needs the loop lock, and yields it to other threads meanwhile. False: the program is ending.
  bool sleep(Duration time) { return gateway_.sleep(time); }
  Result<Timestamp> now() { return gateway_.kv().now(); }

  /// Whether this is a forked child. The client then belongs to the parent, which still uses it.
  bool is_inherited() const;

  /// Stops the library's threads at exit. `given_back` means that no session is open, so leases can be released.
  static void leave_all(bool given_back);

 private:
  ClusterClient(std::string oracles, const client::ClusterOptions& options);
  Result<std::shared_ptr<gateway::OpenDatabase>> open_database(SharedDatabase& shared);
  void leave(bool given_back);

  const std::string oracles_;
  net::Loop loop_;
  LoopLock loop_lock_;
  gateway::Gateway gateway_;
  std::map<std::string, std::shared_ptr<SharedDatabase>> databases_;  // by name
  std::shared_ptr<gateway::OpenDatabase> main_;                       // the gateway owns it
  bool opens_main_ = false;
  std::thread keeper_;  // renews leases while the program computes
  const unsigned forks_;
};

}  // namespace ddb::sqlite
