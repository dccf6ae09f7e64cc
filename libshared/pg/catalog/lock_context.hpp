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

/// They are entries in the metadata store, under the lease by which the gateway itself is known there, and end with it. One that is cut
/// off from the store, or stands still, for so long that its lease runs out loses them.
struct LockContext {
  env::Meta* meta = nullptr;             // nullptr: there are none
  std::function<std::string()> gateway;  // its name, see sql::Catalog::gateway_name()
  std::function<void(Duration)> sleep;   // suspends the caller
  /// Has the values heard that are put under a key from a revision on, while the gateway serves. For NOTIFY.
  std::function<void(std::string key, Revision from, std::function<void(BytesView value)> heard)> watch = {};
  /// The row locks of the cluster; `awaited`: only of rows that somebody waits for. May be empty.
  std::function<Result<std::vector<proto::RowLock>>(bool awaited)> row_locks = {};

  sql::WaitContext waits() const { return {meta, gateway, row_locks}; }
  /// unavailable: the store does not know the gateway just now.
  Result<LeaseId> lease() const { return waits().lease(); }
};

}  // namespace ddb::pg
