// Makes the WorkWatch of a long step of a schema change: it keeps the job claimed, saves checkpoints, and tells the progress.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "sql/catalog/gateway_schema.hpp"
#include "sql/change/backfill.hpp"

namespace ddb::sql {

struct WorkWatchesUses {
  env::Kv& kv_;
  GatewaySchema& gateway_;
  const CatalogOptions& options_;
};

/// Thread-safe. It must outlive its watches.
class WorkWatches : private WorkWatchesUses {
 public:
  explicit WorkWatches(const WorkWatchesUses& uses) : WorkWatchesUses{uses} {}

  /// The watch for a `step` that goes through the table's rows `passes` times: it asks `guard`, keeps the job claimed, and tells the progress.
  Result<WorkWatch> watched(std::string step, const Table& table, uint64_t passes, std::function<Result<void>()> guard,
                            const Table* copy = nullptr) const;
  /// As watched(), for a backfill of `target` that counts while that has this `version`. It goes on from the job's checkpoint (JB6).
  Result<WorkWatch> resumed(std::string step, const Table& table, uint64_t passes, std::function<Result<void>()> guard,
                            uint64_t target, uint64_t version) const;
};

}  // namespace ddb::sql
