// What a gateway counts of its statements: totals by shape, histograms by verb, errors by class; and the log of slow ones.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/result.hpp"
#include "gateway/activity.hpp"
#include "gateway/database_loads.hpp"
#include "gateway/statement_shape.hpp"
#include "gateway/timed_fibers.hpp"
#include "net/loop.hpp"
#include "net/metrics.hpp"

namespace ddb::gateway {

/// Whose statements they are: one for each session.
struct Account {
  Account(uint32_t session, Protocol protocol, uint64_t role, std::string user, std::string database,
          std::function<bool()> waits_for_lock);

  uint32_t session;
  Protocol protocol;
  uint64_t role;
  std::string user;
  std::string database;
  std::function<bool()> waits_for_lock;
  uint64_t key;  // a hash of role, user and database
};

/// How a statement has ended.
struct Ending {
  std::string_view text;
  uint64_t rows = 0;
  std::string_view sqlstate{};  // empty: it succeeded
  uint64_t examined = 0;        // rows and index entries, by the nodes
};

/// What clients were denied through no fault of their own.
struct ServiceFaults {
  uint64_t failed = 0;      // statements, because a range or the oracle did not answer
  uint64_t overloaded = 0;  // statements that a gateway or a node refused for its load
  uint64_t refused_logins = 0;
};

/// Used on its loop's thread. A statement whose text came lately costs one hash of it and two table look-ups.
class Statements {
 public:
  static constexpr size_t totals_max = 2000;  // then the tenth with the least total time is forgotten

  struct SlowLog {
    Duration threshold;
    /// Hears key=value pairs: at most a line a second for each shape.
    std::function<void(const std::string& line)> write;
    TimedFibers& fibers;  // that statements run in
  };
  explicit Statements(net::Loop& loop, std::optional<SlowLog> slow = {});

  /// Measures one statement, within one fiber. The arguments must outlive it.
  class Run {
   public:
    Run(Statements& statements, const Account& account);
    ~Run();
    Run(const Run&) = delete;
    Run& operator=(const Run&) = delete;

    Instant since() const { return since_; }
    void end(const Ending& ending) { statements_.count(account_, ending, net::Loop::now() - since_, this); }

   private:
    friend class Statements;
    Statements& statements_;
    const Account& account_;
    const Instant since_ = net::Loop::now();
    Pauses pauses_;
    Duration locked_{};
  };
  /// For one that was measured elsewhere: its line in the log has no parts.
  void add(const Account& account, const Ending& ending, Duration time) { count(account, ending, time, nullptr); }
  /// Of every error that a client is told, also of those before a statement runs.
  void add_error(std::string_view sqlstate);
  /// Counts such an error among faults(), if it is one (DG22).
  void add_if_fault(const Error& error);
  /// A client was turned away because the gateway has no room for another session.
  void add_refusal() { ++faults_.refused_logins; }
  const ServiceFaults& faults() const { return faults_; }

  /// The id and the verb of its shape.
  std::pair<uint64_t, Verb> identify(std::string_view text, Protocol protocol);

  /// Most total time first.
  std::vector<StatementTotals> totals() const;
  const DatabaseLoads& loads() const { return loads_; }
  /// Forgets the totals. Metrics keep rising.
  void reset() { entries_.clear(); }
  /// Of all verbs, and of all classes, since the start.
  net::Histogram times() const;
  uint64_t errors() const;
  void add_to(net::Exposition& out) const;

 private:
  struct Known {
    uint64_t text = 0;  // its hash
    uint64_t shape = 0;
    Verb verb = Verb::other;
  };
  struct Entry {
    StatementTotals totals;
    std::shared_ptr<StatementLoad> load{};  // of its database
    Instant next_line{};
    uint64_t unlogged = 0;  // slow ones since its last line
  };

  void count(const Account& account, const Ending& ending, Duration time, const Run* run);
  Entry& add_entry(const Account& account, const StatementShape& shape);
  void log_slow(const Account& account, const Ending& ending, Duration time, const Run* run, Entry& entry);
  void sample_locks();

  const std::optional<SlowLog> slow_;
  std::vector<Known> known_;                     // shapes of recent texts, each at the place that its hash gives it
  std::unordered_map<uint64_t, Entry> entries_;  // by the sum of shape and account
  std::array<net::Histogram, verb_count> times_{};
  std::map<std::string, uint64_t, std::less<>> errors_;  // by the class of the SQLSTATE
  uint64_t slow_count_ = 0;
  std::set<Run*> running_;  // only with a log
  net::Timer sampler_;
  DatabaseLoads loads_;
  ServiceFaults faults_;
};

/// Adds up totals of several gateways. Most total time first.
std::vector<StatementTotals> merged(std::vector<StatementTotals> all);

}  // namespace ddb::gateway
