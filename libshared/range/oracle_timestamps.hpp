// This class asks for a leader's timestamps, and knows how far the oracle has got.
//
// A request may name no timestamp that the oracle has yet to give (R1). With regional clocks, a fresh timestamp must also be
// above all that the range has used (RC2, RC6, RC10 in ../regional/README.md).
#pragma once

#include <chrono>
#include <cstdint>
#include <map>

#include "base/ids.hpp"
#include "proto/range.hpp"
#include "range/leader_floors.hpp"
#include "range/task.hpp"
#include "regional/clock.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

class OracleTimestamps {
 public:
  /// `slack` is DataOptions::timestamp_slack. Call load() before anything else.
  OracleTimestamps(replica::MachineHost& host, LeaderFloors& floors, std::chrono::milliseconds slack)
      : host_{host}, floors_{floors}, slack_{slack} {}

  void load() { clock_ = &host_.regional_clock(); }
  const regional::Clock& clock() const { return *clock_; }

  /// Returns the highest timestamp that the oracle is known to have given.
  Timestamp heard() const { return heard_; }
  /// Returns the highest timestamp that a request may name once `heard` is known to be given.
  Timestamp highest_possible(Timestamp heard) const;
  /// R1, L2: returns true if the task names no timestamp that the oracle may yet give, and does not write before the term's
  /// floor.
  bool is_known(const Task& task) const;
  /// As is_known(), for a task that has just arrived. It also takes into account what the store has heard.
  bool admits(const Task& task);
  /// RC7: returns true if a read as of now has found a version that this leader would not accept as a timestamp.
  bool is_news(Timestamp version) const;
  /// R3: returns true if a timestamp would settle keys that were read as of now since the last call. Call it at each tick.
  bool take_staleness();
  /// Notes a timestamp that the store has got for its own purposes.
  void overhear(Timestamp fresh);

  /// Asks the oracle. The host passes the answer to Machine::timestamp(), with this cookie.
  void want_timestamp(TaskId cookie);
  /// As want_timestamp(), for one task. The regional clock may answer in place of the oracle (RC6).
  void want_fresh(TaskId id, const Task& task);
  /// Notes an answer, and settles the floors that waited for it.
  void answered(TaskId cookie, Timestamp ts);
  /// Makes the answer to want_fresh() the task's fresh timestamp.
  void give(Task& task, Timestamp ts);
  /// No answers come once leadership is lost.
  void forget_questions() { questions_.clear(); }

  /// RC6: notes the timestamps that the task names.
  void note_use(const Task& task);
  /// As Machine::highest_used() and Machine::split_above().
  Timestamp highest_used() const;
  void split_above(Timestamp used) { split_above_ = used; }
  /// RC2, RC10: returns the floor of a new leader whose first timestamp is `fresh`.
  Timestamp first_floor(Timestamp fresh);

 private:
  bool hears_from_store(const Task& task);

  replica::MachineHost& host_;
  LeaderFloors& floors_;
  const std::chrono::milliseconds slack_;
  const regional::Clock* clock_ = nullptr;
  Timestamp heard_;
  Timestamp used_;                        // RC6: the highest timestamp of any request, while regional clocks are on
  Timestamp split_above_;                 // RC10; zero: it is not known
  bool heard_lately_ = false;             // a task has needed `heard_` since the last tick
  std::map<TaskId, uint64_t> questions_;  // by cookie: their numbers as the floors of keys have them
};

}  // namespace ddb::range
