// A simulated cluster with the programs' own options and timeouts, for runs that judge progress.
#pragma once

#include "gray_faults.hpp"
#include "prober.hpp"
#include "run.hpp"
#include "workloads.hpp"

namespace sim {

/// A Raft group: the oracle, or a range.
struct Group {
  ddb::proto::RangeDescriptor descriptor;  // the newest that a replica has
  Host* leader = nullptr;                  // of the highest term; null: none
  ddb::Term term;                          // of that leader
};

/// The oracle's place among the groups. Its own id is that of the first range.
constexpr ddb::RangeId oracle_group{};

class Cluster {
 public:
  explicit Cluster(const RunOptions& options);

  /// Starts the processes, and waits until they have founded the first range.
  void start(size_t oracles, size_t nodes, size_t gateways);
  /// Gives each gateway more clients whose histories are checked. Clients must be there before the faults of their gateway.
  void add_load(const Habits& habits);
  /// Returns a prober for each gateway, not yet started, whose key is right after `start`.
  std::vector<Prober*> add_probers(const ddb::Bytes& start);
  Endpoint new_endpoint() { return next_endpoint_++; }
  void run_for(Duration length) { world.run_until(world.now() + length); }

  /// Returns the groups by their ids, as running processes know them.
  std::map<ddb::RangeId, Group> groups();
  /// Returns null if the store's directory was lost.
  Host* host_of(ddb::StoreId store);
  /// Returns the highest number of elections that one group has had from `since` on.
  size_t elections(Instant since) const;
  ddb::Timestamp highest_timestamp() const { return timestamps_.highest; }

  /// Runs `scenario`, which throws a Violation if it fails, and checks the histories.
  RunResult judge(const std::function<void()>& scenario);

  World world;
  Network network{world};
  Directory directory;
  Processes processes;
  Hosts hosts;  // oracles, nodes, gateways
  GrayFaults faults;

 private:
  void add_process(ProcessOptions options);
  std::unique_ptr<Client> make_client(Host& gateway);
  void watch_leaders();

  const bool trace_;
  Observer range_observer_{world, "range"};
  Observer oracle_observer_{world, "oracle"};
  Record record_;
  TimestampHistory timestamps_;
  std::vector<std::unique_ptr<Workload>> workloads_;
  std::map<ddb::RangeId, std::map<ddb::Term, Instant>> elected_;
  Endpoint next_endpoint_ = 1;
};

}  // namespace sim
