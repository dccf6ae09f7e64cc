// What the views between a change and its table add to it: conditions, defaults, CHECK OPTIONs, and the rights to check.
#pragma once

#include <optional>
#include <vector>

#include "pg/query/bind/binder.hpp"
#include "pg/query/bind/scope.hpp"
#include "pg/query/tree/change.hpp"

namespace ddb::pg::queries {

/// Its values are computed from the columns of the changed table.
struct ChangedView {
  const sql::View* view = nullptr;
  std::vector<Column> columns = {};
  std::optional<Value> condition = {};
};
/// The one that the statement names comes first.
using ChangedViews = std::vector<ChangedView>;

/// Completes a change whose own clauses are bound. `rows`: its first source.
void apply_views(Binder& binder, const ChangedViews& views, const Source& rows, Change& change, Select& statement);

/// Returns an expression of a view in which subqueries have the rights of that view.
Value with_rights_of(Binder& binder, const sql::View& view, const Value& value);
/// Returns a changed view's columns for the row that an upsert could not insert.
Source as_excluded(Source rows);
/// Returns the DEFAULT that a changed view has for a column of its table; nullptr: none.
const Value* view_default(const Scope& scope, const sql::Column& column);

}  // namespace ddb::pg::queries
