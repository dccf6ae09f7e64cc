// What fills the disks, as plain data: the figures of `ddb-status space`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "keeper/space.hpp"

namespace ddb::status {

/// Bytes are those of keys and values in one replica. All figures are estimates from samples.
struct TableSpace {
  std::string database;  // empty: the main one
  std::string name;      // in parentheses if the schema has none, as "(table 17)"
  bool is_dropped = false;
  uint64_t rows = 0;
  uint64_t live_bytes = 0;   // of its rows
  uint64_t old_bytes = 0;    // of old versions of rows and of index entries; all that a dropped table or index has left
  uint64_t index_bytes = 0;  // of live index entries
  uint64_t ranges = 0;

  uint64_t bytes() const { return live_bytes + old_bytes + index_bytes; }
};

/// Somebody for whom old versions are kept.
struct VersionHold {
  std::string who;                 // the name of a backup's or a feed's hold, or "a transaction"
  Timestamp since;                 // what was replaced after this is kept
  std::optional<Timestamp> until;  // when a hold ends by itself; nullopt: with a transaction
  std::string remedy;
};

struct SpaceReport {
  Timestamp now;
  std::vector<TableSpace> tables;     // the largest first
  std::vector<TableSpace> databases;  // sums, without `name`; the largest first
  std::vector<keeper::MeasuredNode> nodes;
  Duration collect_age{};          // old versions are kept this long in any case
  std::vector<VersionHold> holds;  // that keep them longer, the oldest first
  uint64_t unmeasured_ranges = 0;  // no node that answered has them, so the figures of tables are too low
};

/// Reads the schemas of all databases and asks each node, which samples its state for some milliseconds: call it twice a minute at most.
/// It writes nothing. Errors: of env::Meta.
Result<SpaceReport> gather_space(keeper::Cluster& cluster);

/// Lines for people: what holds old versions back, what was not measured, and what a shrink would free, each with its remedy.
std::vector<std::string> space_notes(const SpaceReport& report);

}  // namespace ddb::status
