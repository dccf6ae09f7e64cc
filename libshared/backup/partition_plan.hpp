// The definitions that give a saved partition back to a root that exists (J41). A higher layer plans them, because only it reads bounds.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/restatement.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::backup {

/// Its parts run in this order, in one transaction. Statements are in SQLite's dialect.
struct PartitionPlan {
  std::string taken_rows;  // a condition that no row of the root may meet, for the default partition would lose it; may be empty
  std::vector<std::string> drops;
  std::vector<sql::Restatement> texts;
  std::vector<std::string> creates;
};

/// Plans one partition of `saved` with its constraints, indexes, triggers and policies, but without those below it, rows and rights.
/// refused: its parent in `present` is missing, has another key, or has given the bound to another partition.
using PlanPartition =
    std::function<Result<PartitionPlan>(const sql::Schema& saved, const sql::Schema& present, const std::string& name)>;

}  // namespace ddb::backup
