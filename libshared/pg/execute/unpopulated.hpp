// Materialized views WITH NO DATA, which ddb.strict lets nobody read.
#pragma once

#include <string_view>

#include "pg/type/error.hpp"
#include "sql/parse/leniency.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// 55000, under ddb.strict: a statement in SQLite's words reads one, perhaps through views.
SqlResult<void> check_populated(std::string_view sql, const sql::Schema& schema, const sql::Strictness& strictness);

}  // namespace ddb::pg
