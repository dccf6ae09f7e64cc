// Statements about the planner: ANALYZE, and the PRAGMAs statistics, disabled_mechanisms and batches.
#pragma once

#include "sql/execute/executor.hpp"

namespace ddb::sql {

/// Samples the tables that a valid ANALYZE names, as far as the role owns them. A read-only session samples none.
Result<void> analyze_tables(const ParsedStatement& s, Executor& executor, Statistics& statistics);

/// A row for each sampled column of one table. Leaves out those that the role may not read in every row.
SqlResult<Outcome> pragma_statistics(const ParsedStatement& s, Executor& executor, Statistics& statistics);

/// Shows or sets the names of the session's disabled mechanisms, with commas between them. usage: a name is unknown.
SqlResult<Outcome> pragma_mechanisms(const ParsedStatement& s, Executor& executor);

/// Shows or sets the session's BatchMode. usage: the name is unknown.
SqlResult<Outcome> pragma_batches(const ParsedStatement& s, Executor& executor);

}  // namespace ddb::sql
