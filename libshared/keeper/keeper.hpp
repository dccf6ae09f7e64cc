// Runs the rounds of upkeep: calls policy::Upkeep, and carries out its decisions.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>

#include "keeper/action_queue.hpp"
#include "keeper/gather.hpp"
#include "keeper/leader_election.hpp"
#include "keeper/survey.hpp"

namespace ddb::keeper {

/// What the program around it does. None of it ends the keeper's life.
struct Shell {
  std::function<void(std::function<void()>)> spawn;  // to run beside the others, from its first call that waits at the latest
  std::function<void()> rest;                        // until the next round, or stop()
  /// A decision that is news; `cuts` of a split that is made.
  std::function<void(const policy::Decision&, const std::vector<Bytes>& cuts, Timestamp now)> tell;
  std::function<void(const std::string&)> note;
};

struct KeeperOptions {
  bool dry_run = false;  // tell what would be done
  bool once = false;
};

class Keeper {
 public:
  /// The cluster must outlive it.
  Keeper(Cluster& cluster, const KeeperOptions& options, Shell shell)
      : cluster_{cluster}, options_{options}, shell_{std::move(shell)}, election_{cluster} {}

  /// Until stop(), or the one time. What others would wait for is done by then.
  Result<void> run() { return options_.dry_run ? watch() : serve(); }
  void stop() { stopping_ = true; }
  bool stopping() const { return stopping_; }
  /// Whether ranges have been filling fast (U5) or few copies are queued (U22), so that the next round should come early.
  bool follows_load() const { return cluster_.now() < follows_until_; }

 private:
  /// What of a decision is worth a new line if it changes.
  using Told = std::tuple<policy::Job, RangeId, bool>;
  struct Outcome {
    policy::Decision decision;
    Timestamp decided;
    Result<void> done;
  };
  static constexpr size_t changes_max = 16;  // at a time

  Result<void> watch();
  Result<void> serve();
  void keep_office();
  void finish();
  Result<void> round();
  Result<void> look();
  void report(const std::vector<policy::Decision>& decisions, const Gathered& gathered);
  void enqueue(std::vector<policy::Decision> decisions, const std::shared_ptr<const Gathered>& gathered,
               const env::MetaRange& drains);
  void drop_queued();
  void record_copies();
  void carry_out(const policy::Decision& decision, const Gathered& gathered);
  Result<void> prepare(const std::vector<Bytes>& cuts, Timestamp now);
  Result<void> prepare_move(RangeId range, Timestamp now);
  Result<void> remember();
  Result<void> take_over();
  Result<void> wait_for_turn();
  void note(const std::string& line);

  Cluster& cluster_;
  const KeeperOptions options_;
  const Shell shell_;
  LeaderElection election_;
  Survey survey_{cluster_};
  ActionQueue copies_{cluster_, shell_.spawn, ActionQueue::copies_max};
  ActionQueue changes_{cluster_, shell_.spawn, changes_max};  // that copy nothing
  std::vector<Outcome> copied_;                               // since the last round began
  policy::Upkeep upkeep_;
  policy::Memory saved_;  // as the metadata has it
  bool saving_ = false;
  std::map<Told, Timestamp> told_;
  std::set<std::string> complaints_;
  std::string noted_;
  Instant follows_until_{};
  size_t hurried_ = 0;  // running actions that a stop waits for
  bool stopping_ = false;
};

}  // namespace ddb::keeper
