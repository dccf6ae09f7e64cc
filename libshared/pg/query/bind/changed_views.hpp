// What the views between a change and its table add to it: conditions, defaults, CHECK OPTIONs, and the rights to check.
#pragma once

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/changed_relation.hpp"
#include "pg/query/bind/scope.hpp"
#include "pg/query/tree/change.hpp"

namespace ddb::pg::queries {

/// Completes a change whose own clauses are bound. `rows`: its first source.
void apply_views(Binder& binder, const ChangedViews& views, const Source& rows, Change& change, Select& statement);

/// Returns a changed view's columns for the row that an upsert could not insert.
Source as_excluded(Source rows);

}  // namespace ddb::pg::queries
