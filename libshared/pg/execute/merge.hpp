// Runs a MERGE by its MergePlan. Its changes are the parts of one statement (SN3), so triggers and foreign keys take them for one.
//
// At read committed another transaction may change a row between the query and the change. So the matched rows are locked first, and the
// query runs again if one is no longer as it saw it. Otherwise SET n = t.n + 1 would lose an update.
//
// The other levels get a conflict. The next attempt locks those rows before it reads, or it could lose against others every time.
#pragma once

#include "pg/execute/steps.hpp"

namespace ddb::pg {

/// Of one session. Not thread-safe.
class MergeRunner {
 public:
  /// `query`: the statement's SQL, behind the parts of its WITH that have run. Returns the number of changed rows.
  /// Throws a Refusal; 21000: two rows of the source would change the same row.
  int64_t run(const queries::Written& statement, const sql::StatementPtr& query, std::span<const sql::Parameter> parameters,
              env::Isolation isolation, const RunStep& run_step);

 private:
  std::vector<codec::Value> loser_;                   // the query and the parameters that have last got a conflict
  std::vector<std::vector<codec::Value>> contended_;  // the first rows that they had matched
};

}  // namespace ddb::pg
