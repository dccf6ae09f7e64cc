// A range's upkeep removes what nobody can read any more: old versions (H2, L3, L4), and the rows of aborted transactions (T4).
//
// The leader proposes one entry at a time, and the Collector says which. Its cookie is an id of the TaskTable that has no task.
#pragma once

#include "env/disk_wait.hpp"
#include "range/collector.hpp"
#include "range/data_command.hpp"
#include "range/data_options.hpp"
#include "range/leader_floors.hpp"
#include "range/task.hpp"
#include "range/task_table.hpp"
#include "replica/data_record.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

class RangeUpkeep {
 public:
  RangeUpkeep(replica::MachineHost& host, const DataOptions& options, const replica::DataRecord& record,
              const LeaderFloors& floors, TaskTable& tasks)
      : host_{host}, options_{options}, record_{record}, floors_{floors}, tasks_{tasks}, collector_{options.collect} {}

  /// Takes the next step, if one is due. Call it only at a leader that is not barred.
  void tick();
  /// Takes the steps that need not wait for a tick. Call it when applied entries have become visible.
  void go_on();
  /// Repeats a piece whose rows have come from the disk.
  void fetched();
  /// Forgets the sweep and the step under way when leadership is lost.
  void end_term();

  /// Returns true if the step under way has this cookie. The events of that cookie go to the three calls below.
  bool awaits(TaskId cookie) const { return cookie == cookie_; }
  /// Call it when the quorum has confirmed the leader.
  void confirmed();
  /// Call it when the cookie has its latches.
  void propose_threshold();
  /// Call it when the proposed entry is applied.
  void applied(const DataCommand& command);

  /// As Machine::is_collecting().
  bool is_collecting() const;
  bool awaits_disk() const { return disk_.is_pending(); }
  /// OV12: returns true if this is a follower that has to apply an entry of upkeep later.
  bool postpones(const CommandBody& command) const;

 private:
  bool may_propose() const;
  bool wants_step() const;
  void discard_aborted();
  void hurry_collection();
  void wake();
  void follow_collector();
  void begin_threshold();

  replica::MachineHost& host_;
  const DataOptions& options_;
  const replica::DataRecord& record_;
  const LeaderFloors& floors_;
  TaskTable& tasks_;
  Collector collector_;
  env::DiskWait disk_;
  TaskId cookie_ = 0;  // of the step under way; zero: none
};

}  // namespace ddb::range
