// Whether what a store holds at rest fits together: records, rows and log, as its next start would find them.
//
//   Examiner(records), row()..., rows_done(), log()       every row of tables data, lock and txn: table by table, in order
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "env/state.hpp"
#include "proto/log.hpp"
#include "replica/record.hpp"

namespace ddb::replica {

struct Finding {
  bool damage = true;  // false: worth knowing, and the next start sees to it
  RangeId range;       // zero: it is about none
  Bytes key;           // user key of a row; empty: it is about none
  std::string what;    // one line, no trailing stop
  std::string remedy;  // what to do about it; may be empty
};
using Report = std::function<void(const Finding&)>;

/// What the rows of a replica came to.
struct ExaminedReplica {
  proto::RangeDescriptor descriptor;
  ReplicaId replica;
  uint64_t rows = 0;
  uint64_t damaged = 0;
  /// H1: what its rows sum up to, less the sum of their changes: equal on all replicas of the range, whenever they stopped.
  /// nullopt: its rows are being replaced, or nobody knows what they should come to.
  std::optional<uint64_t> rest;
  uint64_t span_erasures = 0;  // each changes `rest` (H6)
};

class Examiner {
 public:
  using Unseal = std::optional<BytesView> (*)(BytesView key, BytesView sealed);

  /// `records`: table `range`. `unseal`: how rows carry their checksum. `summed`: replicas keep sums of their rows (H1).
  Examiner(const std::map<Bytes, Bytes, std::less<>>& records, Unseal unseal, bool summed, Report report);

  void row(env::Table table, BytesView key, BytesView value);
  void rows_done();
  /// All that the log holds (W5, W6).
  void log(std::vector<proto::LogBatch> batches);

  const std::vector<ExaminedReplica>& replicas() const { return replicas_; }  // by first key
  const std::map<RangeId, ReplicaRecord>& records() const { return records_; }

 private:
  /// Where rows may be: of a replica, or waiting to be cleared.
  struct Place {
    env::KeySpan rows;  // stored keys
    RangeId range;
    ExaminedReplica* replica = nullptr;  // null: to be cleared
    uint64_t hash = 0;
  };

  void read(BytesView key, BytesView value);
  void place_replicas();
  void look_at(const ReplicaRecord& record);
  Place* place_of(env::Table table, BytesView key);
  void end_stray();
  void compare_sum(const Place& place);

  const Unseal unseal_;
  const bool summed_;
  const Report report_;
  std::map<RangeId, ReplicaRecord> records_;
  std::map<RangeId, Bytes> sums_;  // DataRecord of each range, encoded
  std::vector<Place> places_;      // by first key
  std::vector<ExaminedReplica> replicas_;
  env::Table table_ = env::Table::range;  // that the last row was of
  size_t at_ = 0;                         // place that it was in, or the next one
  uint64_t stray_ = 0;                    // rows since the last one that was in a place
  Bytes first_stray_;
};

/// H1, offline: replicas of the same ranges from several stores. The odd one is named.
void compare(const std::vector<ExaminedReplica>& replicas, const Report& report);

}  // namespace ddb::replica
