// What queries see of partitions, whose rows are all stored in one table: tableoid, ONLY, and keys.
#pragma once

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/scope.hpp"

namespace ddb::pg::queries {

/// Returns tableoid of a source that is a table. 0A000: it is partitioned, and a definition would keep today's partitions.
Value bind_table_oid(const Binder& binder, const Source& source, Scope& scope);
/// True if a RangeVar says ONLY of a partitioned table, which has no rows of its own. `table` may be nullptr.
bool means_no_rows(const Node& relation, const sql::Table* table);
/// Returns the primary key of a table, or the one that a partition has of its own. It refers to the table.
const std::vector<sql::KeyColumn>& primary_key_of(const sql::Table& table);
/// Returns a subquery with the relation's columns, and without rows.
From emptied_source(const From& relation, const Source& source);

}  // namespace ddb::pg::queries
