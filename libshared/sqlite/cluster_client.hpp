// The client of one cluster that all threads of a process share: one event loop, one gateway, and its sessions.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <thread>

#include "gateway/gateway.hpp"
#include "net/loop.hpp"
#include "sqlite/loop_lock.hpp"

namespace ddb::sqlite {

/// A session, and the database that it is in.
struct Seat {
  std::shared_ptr<gateway::OpenDatabase> database;  // nullptr: the main one
  std::unique_ptr<sql::Session> session;
};

class ClusterClient {
 public:
  /// That of this process, for as long as it runs: a program opens its database again and again. Errors: unavailable and others, with the addresses.
  static Result<std::shared_ptr<ClusterClient>> find(const std::string& oracles);
  ~ClusterClient();
  ClusterClient(const ClusterClient&) = delete;
  ClusterClient& operator=(const ClusterClient&) = delete;

  LoopLock& loop_lock() { return loop_lock_; }
  /// With the loop lock. Errors: not_found, no such database; of the cluster.
  Result<Seat> open(const std::string& database, sql::SessionOptions options);
  /// With the loop lock. exists: it is there.
  Result<void> create(const std::string& database) { return gateway_.others().create(database); }
  /// With the loop lock. The lock that BEGIN IMMEDIATE takes, one for each database, held until the result is destroyed. It only orders
  /// transactions: each is still validated at its commit. busy: another one has held it for all of `wait`.
  Result<std::unique_ptr<env::KvTxn>> lock_database(const std::string& database, Duration wait,
                                                    const std::atomic<bool>& interrupted);
  /// With the loop lock: so long it gives way to others.
  void sleep(Duration time) { gateway_.sleep(time); }
  Result<Timestamp> now() { return gateway_.kv().now(); }

  /// The process has forked since: all here is the parent's, and it goes on with it.
  bool is_inherited() const;

  /// The program ends: no thread of the library's is left. `given_back`: no session is, either, and leases can go back.
  static void leave_all(bool given_back);

 private:
  explicit ClusterClient(const client::ClusterOptions& options);
  Result<void> start();
  void leave(bool given_back);

  net::Loop loop_;
  LoopLock loop_lock_;
  gateway::Gateway gateway_;
  std::thread keeper_;  // renews leases while the program computes
  const unsigned forks_;
};

}  // namespace ddb::sqlite
