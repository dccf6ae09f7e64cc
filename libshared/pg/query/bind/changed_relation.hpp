// The table that INSERT, UPDATE or DELETE changes, also through views, and its columns.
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

/// Fills the table, target and policy of `change`, and makes the relation the first source of the scope. Returns the
/// views through which it is changed. 42P01; 55000 for a view that is not simple and has no trigger.
ChangedViews bind_changed_relation(Binder& binder, const Node& relation, Change& change, Scope& scope);

/// Returns for each column of a view whether it can be written. nullopt: the view takes no such change.
/// `with_triggers`: INSTEAD OF triggers count, and not only rules.
std::optional<std::vector<bool>> writable_columns(Binder& binder, const sql::View& view, Change::Verb verb, bool with_triggers);

/// Returns the column that stores one of that source. 0A000 if a view computes it.
const sql::Column& column_behind(const Column& column, const sql::Table& table);
/// The same by the name in a ResTarget or an IndexElem. 42703.
const sql::Column& changed_column(const sql::Table& table, const Node& target, const Scope& scope);
/// Returns the DEFAULT that a changed view has for a column of its table; nullptr: none.
const Value* view_default(const Scope& scope, const sql::Column& column);

}  // namespace ddb::pg::queries
