// Plans how a partition of a backup returns to its root, as ATTACH PARTITION would add it. ddb-backup runs such plans.
#pragma once

#include "backup/partition_plan.hpp"

namespace ddb::pg::depend {

/// As backup::PlanPartition.
Result<backup::PartitionPlan> returned_partition(const sql::Schema& saved, const sql::Schema& present, const std::string& name);

}  // namespace ddb::pg::depend
