// Installs the rows of snapshots (I3) and deletes orphaned rows (C3), in bounded pieces. Both use memory until they are flushed,
// so the work between two flushes is limited.
#pragma once

#include <set>
#include <vector>

#include "env/snapshot_files.hpp"
#include "replica/clearing.hpp"
#include "replica/outbox.hpp"
#include "replica/replicas.hpp"
#include "replica/store_turn.hpp"

namespace ddb::replica {

class BulkRows {
 public:
  static constexpr size_t bytes_per_flush = 32 << 20;

  BulkRows(StoreTurn& turn, Replicas& replicas, Outbox& outbox, env::SnapshotFiles& files, Clearings& clearings,
           size_t budget_max = bytes_per_flush)
      : turn_{turn}, replicas_{replicas}, outbox_{outbox}, files_{files}, clearings_{clearings}, budget_max_{budget_max} {}

  /// Whether it is being put in place may have changed.
  void look_at(const Replica& replica);
  void forget(const Replica& replica);
  bool any_installing() const { return !installing_.empty(); }
  bool idle() const { return installing_.empty() && clearings_.empty(); }

  /// The next pieces; then others have their turn. Where a file cannot be read the store has failed.
  void step();
  /// Asks leaders for the rows that the disk has lost, until a snapshot is on its way.
  void tick();

  /// Snapshot files that are needless once the next flush is durable.
  std::vector<uint64_t> take_installed() { return std::exchange(installed_, {}); }
  void flushed() { budget_ = budget_max_; }

 private:
  void install(Replica& replica);
  void clear();

  StoreTurn& turn_;
  Replicas& replicas_;
  Outbox& outbox_;
  env::SnapshotFiles& files_;
  Clearings& clearings_;
  std::set<RangeId> installing_;
  std::vector<uint64_t> installed_;
  const size_t budget_max_;
  size_t budget_ = budget_max_;  // until the next flush
  Instant asked_{};
};

}  // namespace ddb::replica
