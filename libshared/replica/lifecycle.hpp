// Creates and destroys the replicas of a store (C1, C2, C3, C5).
//
//   create, replace --flush--+
//   start -------------------+--> lives --destroy, ...--> dead --flush--> nothing but a tombstone
//   create_uninitialised ----+
//
// One flush has all of a birth, and all of a death: a crash leaves the replica as it was before, or after.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "replica/checkpoint.hpp"
#include "replica/clearing.hpp"
#include "replica/outbox.hpp"
#include "replica/quiescence.hpp"
#include "replica/replicas.hpp"
#include "replica/store_turn.hpp"

namespace ddb::replica {

class Lifecycle {
 public:
  using Make = std::function<std::unique_ptr<Replica>(RangeId, ReplicaRecord, raft::Initial)>;
  using Forget = std::function<void(const Replica&)>;

  /// `forget`: the replica is about to be no more; whoever has something noted about it is to be told.
  Lifecycle(StoreTurn& turn, Replicas& replicas, Outbox& outbox, Quiescence& quiescence, env::State& state, Clearings& clearings,
            Make make, Forget forget);

  // Births.
  /// It lives from now on: `record` and `initial` are durable, or nothing that would be missed.
  void start(RangeId range, ReplicaRecord record, raft::Initial initial);
  /// The first replica of a range on the stores that the descriptor names. Does nothing where there is a trace of it (C5).
  void create(const proto::RangeDescriptor& descriptor);
  /// For a message to it. Null: it, or a later one, has been here, or rows of its range are still to go (C1, C3).
  Replica* create_uninitialised(RangeId range, ReplicaId id);
  /// Another one takes its place, with its rows (N4).
  void replace(Replica& replica, ReplicaRecord heir);
  /// Those that begin to live with the next flush.
  const std::vector<ReplicaRecord>& births() const { return births_; }

  // Deaths. The reference is of no more use then.
  void destroy(Replica& replica);
  /// Another range has its rows.
  void destroy_absorbed(Replica& replica);
  /// It was never a member, has nothing, and has promised nothing: should its id be given to it after all, it may come again.
  void destroy_unwanted(Replica& replica);
  /// The replica is about to have the descriptor `next`: the rows go that it has beyond.
  void clear_beyond(const Replica& replica, const proto::RangeDescriptor& next);
  /// The rows of `range` go, which are part of what `holder` had until now.
  void clear(const Replica& holder, const proto::RangeDescriptor& range);

  // Traces.
  /// A replica of the range is here, or has been, or will be.
  bool has_trace(RangeId range) const;
  /// This one has been here, or a later one of its range (S2).
  bool was_here(const proto::ReplicaKey& key) const;

  // Log and flush.
  /// After a start: the log may still have something of dead replicas.
  void recall(const std::vector<proto::LogBatch>& log, const std::map<RangeId, ReplicaRecord>& records);
  void synced(BatchNumber batch);
  /// Fills in all but `installed`. `out` gets the replicas' records.
  Checkpoint checkpoint(env::WriteBatch& out);
  void flushed(const Checkpoint& checkpoint);

 private:
  void end(Replica& replica, bool has_heir, ReplicaId tombstone);
  void remove(const Replica& replica);
  std::optional<ReplicaRecord> trace_of(RangeId range) const;
  bool is_being_destroyed(RangeId range) const;

  StoreTurn& turn_;
  Replicas& replicas_;
  Outbox& outbox_;
  Quiescence& quiescence_;
  env::State& state_;
  Clearings& clearings_;
  const Make make_;
  const Forget forget_;
  std::vector<ReplicaRecord> births_;
  std::map<proto::ReplicaKey, BatchNumber> dead_;  // until a flush says so of all that the log has, up to that batch
};

}  // namespace ddb::replica
