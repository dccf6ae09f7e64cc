// One gateway's statistics of the tables of a database, and the background work that keeps them fresh.
//
// Only tables that a planner has asked about are sampled. A sample is taken again when a fifth of the rows has changed, when
// columns or indexes have, and when it is old: not every writer reports its changes. Failures leave the statistics as they are.
//
// The gateway within a program may live for one web page, and cannot afford six requests for each table. It samples *on demand*: it reads
// all stored statistics at once and trusts them, and presumes other tables to be small, until a statement has examined many rows.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

#include "env/clock.hpp"
#include "env/kv.hpp"
#include "sql/parse/schema.hpp"
#include "sql/statistics/stored_statistics.hpp"

namespace ddb::sql {

/// Thread-safe. No lock is held across a request.
class Statistics {
 public:
  struct Environment {
    env::Meta& meta;
    env::Kv& kv;
    std::function<std::shared_ptr<const Schema>()> schema;  // the newest committed one
    std::function<Instant()> now;
    std::function<void(Duration)> sleep;
    std::function<void(std::function<void()>)> spawn;  // runs a job in the background; empty: only analyze() samples
  };
  explicit Statistics(Environment environment) : env_{std::move(environment)} {}

  /// nullptr: there are none yet. The first use of a table, and the first after a bulk change, wait up to a second for them, or until
  /// `interrupted` is set. If that is nullptr they do not wait.
  std::shared_ptr<const TableStatistics> of(const Table& table, const std::atomic<bool>* interrupted);
  /// A transaction has committed changes of so many rows.
  void note_changes(uint64_t table, uint64_t rows);
  /// Takes and stores a sample now, unless the table is not committed yet. Errors: of env::Kv and env::Meta; failed: interrupted.
  Result<void> analyze(uint64_t table, const std::atomic<bool>& interrupted);

  /// From now on. It then stores the samples of small tables too, which joins with large ones need.
  void sample_on_demand() { is_on_demand_ = true; }
  /// Before of(). True: a statement about these tables is to be planned without statistics. Always false unless it samples on demand.
  bool presumes_small(std::span<const Table* const> tables);
  /// A statement has ended. If it has examined many rows, the tables of the last presumes_small() are checked; this waits as of() does.
  void note_examined(uint64_t rows, const std::atomic<bool>& interrupted);

  /// Starts the work that is due, and returns at once.
  void tick();
  /// Ends the background work and reports the remaining changes. Must precede destruction.
  void close();

 private:
  struct Entry {
    std::shared_ptr<const TableStatistics> statistics;
    StatisticsHead head;               // of these
    uint64_t version = 0;              // the newest of the table that a statement has waited for
    uint64_t changes = 0;              // not reported yet
    bool used = false;                 // since the last refresh
    bool urgent = true;                // the next statement starts a refresh, and waits for it
    bool busy = false;                 // a refresh is under way
    Instant wait_until{};              // statements wait for it so long
    Instant rests_until{};             // no background refresh begins earlier
    std::optional<Instant> checked{};  // by note_examined()
  };

  void read_stored();
  bool may_be_large(const Table& table);  // under mutex_
  Duration poll_interval() const;
  void start(uint64_t table);
  Result<void> refresh(uint64_t id);
  Result<bool> is_stale(const Table& table, const StatisticsHead& head, Timestamp now);
  void publish(uint64_t table, const StatisticsHead& head, std::shared_ptr<const TableStatistics> statistics);
  void release_waiters(uint64_t table);

  const Environment env_;
  std::atomic<bool> closing_ = false;
  std::atomic<int> jobs_ = 0;
  std::atomic<bool> is_on_demand_ = false;
  std::atomic<bool> has_read_stored_ = false;
  std::mutex mutex_;  // of what follows
  std::map<uint64_t, Entry> entries_;
  std::map<uint64_t, StoredStatistics::Listed> stored_;  // of tables that no statement has needed yet
  std::vector<uint64_t> presumed_;                       // the tables of the last presumes_small()
};

}  // namespace ddb::sql
