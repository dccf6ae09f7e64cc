// The answer of PRAGMA table_groups: where the rows and indexes of grouped and spread tables are, and what that costs (GR5).
#pragma once

#include <functional>

#include "sql/execute/statement.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Adds the columns, and rows for the tables that `shows` accepts.
void report_groups(const Schema& schema, const std::function<bool(const Table&)>& shows, Outcome& outcome);

}  // namespace ddb::sql
