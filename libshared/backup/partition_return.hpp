// Defines the partitions that an existing root has lost, in the transaction that gives it their rows (J41).
#pragma once

#include <string>
#include <vector>

#include "backup/partition_plan.hpp"

namespace ddb::sql {
class Session;
}

namespace ddb::backup {

/// It refers to its schema and roles.
struct PartitionReturn {
  const sql::Schema& saved;        // the whole database, with rights that name the present roles
  const sql::Access& roles;        // of the cluster
  std::vector<std::string> names;  // parents first
  PlanPartition plan;

  /// Finds out what the bounds of the present siblings refuse, and changes nothing. Errors: of `plan`.
  Result<void> check(const sql::Schema& present) const;
  /// In the session's open transaction. Errors: of `plan` and of the statements; refused: the default partition has rows of a bound.
  Result<void> define(sql::Session& session) const;
};

}  // namespace ddb::backup
