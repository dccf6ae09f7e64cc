// Runs the fragment of another gateway's query in a session of this one.
#pragma once

#include "sql/execute/executor.hpp"
#include "sql/fragment/fragment.hpp"

namespace ddb::sql {

/// The session must have no transaction. Errors: the query's; refused: it would mean something else here (FR3).
Result<FragmentSummary> run_query_fragment(Executor& executor, const QueryFragment& fragment, Timestamp read_ts,
                                           FragmentSink& sink);

}  // namespace ddb::sql
