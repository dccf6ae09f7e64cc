// One simulated run: a cluster, its clients, its misfortunes, and the verdict.
#pragma once

#include <array>
#include <cstdint>
#include <string>

namespace sim {

struct RunOptions {
  uint64_t seed = 1;
  int seconds = 20;   // of simulated time under faults; then everything is healed and must come to rest
  bool bad_disk = false;  // of one node: it loses rows now and then
  bool restful = false;  // upkeep has to come to rest, and to stay so at steady load: with so little load, chance decides now and then
  bool ahead = false;  // ranges promise ahead of time now and then (E1)
  bool feeds = false;  // feeds read while large commits take their time (J3)
  bool columns = false;  // clients scan through small column caches
  bool ruled = false;  // nodes stand in regions, and rules for ranges come and go
  bool alone = false;  // the oracle loses most of its members now and then, and the last one goes on alone
  bool busy = false;  // several rows are read so often that upkeep splits for load, and moves the parts (GR3)
  bool clocks = false;  // regional clocks are on, most of the time, and wall clocks are anywhere within their bounds
  bool false_clocks = false;  // the same, but outside of them
  bool slow_reads = false;  // some rows of nodes are not in memory, and take their time (OV6); upkeep is held back (OV12)
  bool shared_rows = false;  // clients read and write different cells of the same rows (CV1)
  bool locks = false;  // commits prove their locks, and pairs of transactions lose them (K21)
  bool guesses = false;  // some transactions prefetch rows, mostly the wrong ones (PF1)
  bool riders = false;  // ranges take riders, and lone queries read transfers between them (P18 to P22)
  bool gray = false;  // the faults of t/gray-failures.txt come and go as well
  bool images = false;  // in place of the usual faults, servers return to images of their running machines (N8)
  bool liveness = false;  // see liveness.hpp
  std::string cell{};  // see cell.hpp; empty: none
  bool trace = false; // tells faults on stderr
};

/// What a run counts.
enum Count : size_t { steps, faults, transactions, timestamps, meta_writes, merges, upkeep, regional_timestamps, tally_size };
using Tally = std::array<uint64_t, tally_size>;

struct RunResult {
  std::string violation;  // empty: none
  uint64_t digest = 0;
  Tally tally{};
  std::string figures{};  // what a cell has measured, in one line
};

RunResult run(const RunOptions& options);

}  // namespace sim
