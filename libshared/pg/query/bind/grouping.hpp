// GROUP BY, its grouping sets, and what a grouped query may read.
#pragma once

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/scope.hpp"

namespace ddb::pg::queries {

/// True if the SelectStmt has GROUPING SETS, ROLLUP, CUBE or ().
bool has_grouping_sets(const Node& node);
/// Fills Select::group and Select::sets. Call it after the results, which keys may name. 42803, 42P10, 54001.
void bind_group_by(Binder& binder, const Node& node, Select& select, Scope& scope);
/// Binds GROUPING(a, b).
Value bind_grouping(Binder& binder, const Node& node, Scope& scope);
/// 42803 if an argument of GROUPING is no key. Under ddb.strict also for a column that is neither grouped nor aggregated, for
/// which SQLite takes the value of some row. A grouped primary key stands for all columns of its table.
void check_groups(const Binder& binder, const Select& select, const Scope& scope);

}  // namespace ddb::pg::queries
