// WITH gone AS (DELETE ... RETURNING ...) SELECT ..., as several statements. queries::WithPart says which parts run first.
#pragma once

#include <functional>

#include "pg/execute/receiver.hpp"
#include "sql/write/with_parts.hpp"

namespace ddb::pg {

using RunPart = std::function<SqlResult<ChangedRows>(const sql::StatementPtr& part, sql::NextPart next)>;

/// Passes these parts to `run`, in order, and returns the remaining statement with their rows as literals. `schema` has the temporary objects.
/// 0A000: a later part reads changed rows that the statement's snapshot cannot hide (sql/read/statement_snapshot.hpp).
SqlResult<sql::StatementPtr> after_changes(const queries::Written& statement, const sql::Schema& schema, const RunPart& run);

}  // namespace ddb::pg
