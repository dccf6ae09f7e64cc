// Counts the leniencies that a statement's translation relies on, each time that it runs.
#pragma once

#include <span>

#include "pg/catalog/settings.hpp"
#include "pg/define/statement.hpp"
#include "pg/session/notices.hpp"

namespace ddb::pg {

/// Call it before the statement runs. 2201W, 2201X: under ddb.strict, a parameter in LIMIT or OFFSET is negative.
SqlResult<void> use_leniencies(const Statement& statement, std::span<const sql::Parameter> parameters, const Settings& settings,
                               Notices& notices);

}  // namespace ddb::pg
