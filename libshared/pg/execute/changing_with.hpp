// WITH gone AS (DELETE ... RETURNING ...) SELECT ..., as several statements. queries::WithPart says which parts run first.
#pragma once

#include <functional>
#include <string>

#include "pg/execute/receiver.hpp"

namespace ddb::pg {

/// Passes these parts to `run`, in order, and returns the remaining statement with their rows as literals.
/// 0A000: a later part reads a table in which rows were changed, which PostgreSQL would show unchanged.
SqlResult<std::string> after_changes(const queries::Written& statement,
                                     const std::function<SqlResult<ChangedRows>(const std::string&)>& run);

}  // namespace ddb::pg
