// The progress display, rate limit and deadline of a migration's backfill.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "database.hpp"
#include "migrate/pace.hpp"
#include "proto/migration.hpp"
#include "shell/meter.hpp"

namespace ddb::migration {

/// The next time that it is "05:00", in seconds of Unix time, by the clock on the wall. usage: it is no time of day.
Result<int64_t> time_of_day(const std::string& text, int64_t now);

class Worker {
 public:
  struct Bounds {
    uint64_t rate = 0;                  // rows a second; zero: none
    std::optional<int64_t> until = {};  // Unix time, in seconds
    std::string condition = {};         // a command that has to succeed; empty: none
  };
  /// Watches the database's catalog from now on.
  Worker(net::Loop& loop, Database& database, client::ClusterClient& cluster, std::string who, const Bounds& bounds);
  ~Worker();
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  /// try_again: the time is up, or the condition does not hold.
  Result<void> may_work();
  /// Steps that are over, and how long each took.
  const std::vector<proto::MigrationWork>& steps();

 private:
  Result<void> went_on(const sql::WorkProgress& progress);
  void begin(const sql::WorkProgress& progress);
  void end();
  void split(const sql::WorkProgress& progress);
  void feel(const Bytes& key);
  void tell(const std::string& migration);

  net::Loop& loop_;
  Database& database_;
  gateway::Gateway& gateway_;
  client::ClusterClient& cluster_;
  const Bounds bounds_;
  migrate::Pace pace_;
  LeaseId lease_;  // of what others are told
  std::optional<shell::Meter> meter_;
  std::optional<proto::MigrationWork> now_;
  std::vector<proto::MigrationWork> over_;
  std::string who_;
  Instant began_{}, resumed_{}, told_{};
};

}  // namespace ddb::migration
