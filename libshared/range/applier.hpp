// The applier changes a replica's state by the commands of its log, and keeps up to date what the replica derives from that
// state.
//
// It runs on every replica. A command whose rows are not in memory changes nothing, and is applied again once they are (OV6).
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "base/prefetch.hpp"
#include "env/disk_wait.hpp"
#include "env/state.hpp"
#include "mvcc/column_cache.hpp"
#include "range/change_tracker.hpp"
#include "range/data_command.hpp"
#include "range/data_state.hpp"
#include "range/growth.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

/// Returns the descriptor that the range has after the command.
proto::RangeDescriptor raised(proto::RangeDescriptor range, const RaiseCommand& command);

class Applier {
 public:
  Applier(replica::MachineHost& host, std::shared_ptr<mvcc::ColumnCache> columns) : host_{host}, columns_{std::move(columns)} {}

  /// The reference stays valid as long as the applier.
  const replica::DataRecord& record() const { return state_.record(); }
  mvcc::RangeColumns& columns() { return columns_; }
  proto::RangeChange change_since(Timestamp since) const { return changes_.change_since(since, record()); }
  void prefetch() const { prefetch_memory(&state_, sizeof state_); }

  /// Reads the record from the store, after a start or a snapshot.
  void load();
  /// Returns true while the disk reads what the last command has missed.
  bool awaits_disk() const { return disk_.is_pending(); }
  /// M2: returns true if the command absorbs a neighbour whose replica on this store is not frozen yet.
  bool awaits_neighbour(const DataCommand& command);
  /// Returns what DataState::apply() does, or nullopt if the command has missed and changed nothing.
  std::optional<bool> apply(const proto::Base& at, const DataCommand& command, env::WriteBatch& out);
  /// Call it for each rider of a command that has taken effect, and then for its body. It tells the host of a split or merge.
  void note_applied(const CommandBody& command);
  /// Call it when the members of the range have changed (H1).
  void forget_absent(env::WriteBatch& out) { state_.forget_absent(host_.descriptor(), out); }

 private:
  std::optional<bool> change_state(const proto::Base& at, const DataCommand& command, env::WriteBatch& out);
  void read_ahead_in_log();
  void note_growth(const CommandBody& command);
  void reshape(const CommandBody& done);

  replica::MachineHost& host_;
  DataState state_;
  mvcc::RangeColumns columns_;
  ChangeTracker changes_;
  Growth growth_;
  env::DiskWait disk_;
};

}  // namespace ddb::range
