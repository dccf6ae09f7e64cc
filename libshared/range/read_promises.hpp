// A leader promises that nothing is written for a while, so that replicas and gateways can read the present (E1 to E5).
//
// This class decides when the leader makes promises and takes them back, and holds back writes until none is out.
// GrantedReadLeases keeps the account of who has which.
#pragma once

#include <cstdint>
#include <vector>

#include "base/ids.hpp"
#include "env/clock.hpp"
#include "proto/range.hpp"
#include "proto/wire.hpp"
#include "range/evaluate_commit.hpp"
#include "range/leader_floors.hpp"
#include "range/read_leases.hpp"
#include "range/task.hpp"
#include "range/task_table.hpp"
#include "regional/clock.hpp"
#include "replica/data_record.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

constexpr uint32_t level_of_promises = 2;  // proto::program_level

/// Decides a request to change how far ahead the range promises.
Verdict evaluate_ahead(const replica::MachineHost& host, const replica::DataRecord& record, const proto::AheadRequest& request);

class ReadPromises {
 public:
  ReadPromises(replica::MachineHost& host, const replica::DataRecord& record, LeaderFloors& floors)
      : host_{host}, record_{record}, floors_{floors} {}

  /// E3: holds back writes until the promises of earlier leaders have ended. `fresh` is the first timestamp of the term.
  void begin_term(Timestamp fresh);
  /// Forgets the promises and the waiting tasks when leadership is lost.
  void end_term();

  /// E4: returns true if promises may be made, because no change is under way, nor was within `calm_time`.
  bool is_calm(const TaskTable& tasks, const regional::Clock& clock, Duration calm_time) const;
  /// E1, E4: makes or renews promises if the range is `calm`, and otherwise stops making them. The oracle has just given `fresh`.
  void renew(Timestamp fresh, bool calm);
  /// E1, E5: tells the reader that other replicas can answer too, or gives its gateway a lease.
  void offer_lease(const proto::ReadRequest& request, proto::ReadReply& reply);
  /// Returns the share of the recent time in which promises were made.
  uint32_t per_1000() const { return share_.per_1000(); }

  /// Begins to take promises back if the request may write. Call it on arrival, because that takes a trip to the farthest
  /// replica.
  void prepare_change(const proto::RangeRequestBody& body);
  /// E2: call it right before a task is evaluated. Returns true if the task has to wait until take_released() returns it.
  bool awaits_answers(TaskId id, Task& task);
  /// Notes that a replica has given its promise back.
  void answered(ReplicaId from, const proto::TakenBack& answer) { given_.answered(from, answer); }
  /// Ends the promises below `fresh`.
  void pass(Timestamp fresh) { given_.pass(fresh); }
  /// Removes and returns the waiting tasks once no promise is out. Until then it repeats the question to the replicas.
  std::vector<TaskId> take_released();

 private:
  /// How much of the time something held, lately.
  struct Share {
    void note(bool yes, Instant now);
    uint32_t per_1000() const { return all > Duration{} ? static_cast<uint32_t>(1000 * of / all) : 0; }

    Instant last{};
    Duration all{};
    Duration of{};
  };

  void ask_back();

  replica::MachineHost& host_;
  const replica::DataRecord& record_;
  LeaderFloors& floors_;
  GrantedReadLeases given_;
  bool is_open_ = false;  // E4: promises are out, and none was taken back
  Share share_;
  Timestamp gateways_until_;              // E5: where leases of gateways end, while `is_open_`; zero: they get none
  std::vector<TaskId> awaiting_answers_;  // E2
  Instant changed_{};                     // when a request that may write was last seen
  Instant next_promise_{};
  Instant asked_back_{};
};

}  // namespace ddb::range
