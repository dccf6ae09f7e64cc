// The state of a store's replicas, other than rows, that one flush makes durable.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "proto/log.hpp"
#include "replica/record.hpp"

namespace ddb::replica {

/// Given back to the store when it is durable.
struct Checkpoint {
  std::vector<std::pair<RangeId, ReplicaRecord>> records;  // that may have changed since the last one
  std::vector<ReplicaRecord> births;                       // replicas that begin to live once this is durable
  std::vector<proto::ReplicaKey> dead;                     // that the log may still have something of
  BatchNumber synced;                                      // when it was taken
  std::vector<uint64_t> installed;                         // snapshot files of no more use then

  /// The flush of `earlier` was taken back, and this one has its rows, too (A9). Births and deaths are in each one until a flush has them.
  void include(const Checkpoint& earlier) {
    std::map<RangeId, ReplicaRecord> newest{records.begin(), records.end()};
    newest.insert(earlier.records.begin(), earlier.records.end());
    records.assign(newest.begin(), newest.end());
    installed.insert(installed.end(), earlier.installed.begin(), earlier.installed.end());
  }

  /// In the terms of the log's release rule (W7).
  std::vector<proto::FlushedReplica> for_log() const {
    std::vector<proto::FlushedReplica> out;
    for (const auto& [range, record] : records) {
      if (record.replica) out.push_back({{range, record.replica}, record.base.index, false});
    }
    for (const auto& key : dead) out.push_back({key, {}, true});
    return out;
  }
};

}  // namespace ddb::replica
