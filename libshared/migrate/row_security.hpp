// Refuses a migration that would silently change which rows a role sees.
#pragma once

#include "base/result.hpp"
#include "migrate/trace.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::migrate {

/// `after` is the trace's schema with the ids of `before`. A table keeps its grants if the files rebuild it, so it must keep its policies too.
/// And a policy is a text in PostgreSQL's dialect, whose names must keep their meanings.
Result<void> check_row_security(const sql::Schema& before, const sql::Schema& after, const Trace& trace);

}  // namespace ddb::migrate
