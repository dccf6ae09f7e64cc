// Spares SQLite's window most rows of DISTINCT ON, and of row_number() = 1.
//
// For PARTITION BY a ORDER BY b DESC, an anti join drops the rows whose b is below the max(b) of their a. Ties and NULLs stay.
#pragma once

#include "sql/report/scope.hpp"

namespace ddb::sql::report {

/// Adds that join to a bound scope without groups, if the SELECT has such a window.
void drop_later_ranks(Scope& scope);

}  // namespace ddb::sql::report
