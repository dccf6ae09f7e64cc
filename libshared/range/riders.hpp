// The commands that clear up after committed transactions, from their evaluation until the entry that carries them is applied (P18).
//
// While transactions A, B and C update k one after the other, each costs this range one entry:
//
//   lock k for A
//   resolve A, lock k for B
//   resolve B, forget A, lock k for C
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "env/clock.hpp"
#include "mvcc/lock.hpp"
#include "range/data_command.hpp"

namespace ddb::range {

/// Of a leader, for one term.
class Riders {
 public:
  using TaskId = uint64_t;

  struct Rider {
    TaskId task = 0;      // is answered when the command is applied
    CommandBody command;  // a DecideCommand or ResolveCommand with a commit timestamp
    uint64_t split = 0;   // the split version at which it was evaluated (D2)
    TaskId carrier = 0;   // the cookie of its entry; zero: it waits for one
  };

  /// Whether the command may wait. If its attempt has a rider already it may not, because an entry does not see its own writes.
  bool admits(const proto::RangeRequestBody& request, const CommandBody& command) const;
  /// Returns the commit timestamp.
  Timestamp add(Rider rider, Instant due);
  /// A hint: it is dropped if too many wait.
  void forget(const proto::ForgetRequest& request);

  bool any_waiting() const { return !riders_.empty() && riders_.back().carrier == 0; }
  bool any_to_forget() const { return !forgotten_.empty(); }
  bool was_used() const { return was_used_; }
  bool has(const proto::Attempt& attempt) const;
  /// Whether something has waited long enough for an entry of its own.
  bool is_due(Instant now) const;

  /// The commands that wait, except for forgetting.
  std::vector<CommandBody> waiting() const;
  /// The records of `range` that are to be forgotten. Those beyond a split change by another log, or replicas would differ (H1).
  ForgetCommand forgetting(const env::KeySpan& range) const;
  /// Notes that waiting() and forgetting() were proposed with this cookie.
  void board(TaskId carrier, Instant now);
  /// Removes and returns the riders of that entry.
  std::vector<Rider> take(TaskId carrier);
  /// Removes and returns the riders of other split versions, whose entries are void.
  std::vector<Rider> take_outdated(uint64_t split);

  /// The timestamp of the version that a rider makes of this lock; zero: none does, or the lock inserts or deletes a row.
  Timestamp commit_of(BytesView key, const mvcc::Lock& lock) const;
  struct Update {
    Timestamp ts;
    std::optional<Bytes> row;
  };
  /// The version that commit_of() promises for the key; nullopt also if its lock cannot be read.
  std::optional<Update> update_of(env::State& state, const Bytes& key) const;

 private:
  std::vector<Rider> riders_;  // in the order of their entries, and then those that wait
  Instant due_{};              // of the first that waits
  bool was_used_ = false;
  std::vector<ForgetCommand::Name> forgotten_;
  size_t forgotten_bytes_ = 0;
  Instant forgetting_due_{};
};

/// Whether the lock counts as a version at or below `read_ts`. `riders` may be null.
bool is_visible(const Riders* riders, const mvcc::LockAt& lock, Timestamp read_ts);

}  // namespace ddb::range
