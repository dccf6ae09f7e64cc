// The services of a gateway that cluster-wide locks need.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "env/clock.hpp"
#include "env/meta.hpp"
#include "proto/range.hpp"
#include "sql/catalog/deadlock_detector.hpp"

namespace ddb::pg {

constexpr uint32_t row_locks_listed_max = 20'000;  // by one call of LockContext::row_locks

/// Locks are metadata entries under the gateway's lease. A gateway loses them if it is disconnected or paused until the lease
/// expires.
struct LockContext {
  env::Meta* meta = nullptr;             // nullptr: locks are not available
  std::function<std::string()> gateway;  // its name, see sql::Catalog::gateway_name()
  std::function<void(Duration)> sleep;   // suspends the caller
  /// Calls `heard` with each value written to `key` from revision `from` on, while the gateway serves. Used for NOTIFY.
  std::function<void(std::string key, Revision from, std::function<void(BytesView value)> heard)> watch = {};
  /// Lists the cluster's row locks; with `awaited`, only those of rows with waiters. May be unset.
  std::function<Result<std::vector<proto::RowLock>>(bool awaited)> row_locks = {};

  sql::WaitContext waits() const { return {meta, gateway, row_locks}; }
  /// unavailable: the store does not know the gateway just now.
  Result<LeaseId> lease() const { return waits().lease(); }
};

}  // namespace ddb::pg
