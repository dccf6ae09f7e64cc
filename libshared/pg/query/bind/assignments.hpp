// The values that a change gives to columns, and SET.
#pragma once

#include <vector>

#include "pg/query/bind/binder.hpp"
#include "pg/query/tree/change.hpp"

namespace ddb::pg::queries {

Kind stored_kind(const sql::Table& table, const sql::Column& column);
/// Returns the first column that is not generated.
const sql::Column& first_stored_column(const sql::Table& table);
/// Converts a value for its column. 42804.
Value value_for(Binder& binder, Value value, const sql::Table& table, const sql::Column& column);
/// Binds DEFAULT where the column cannot be left out. 0A000 for a generated column.
Value default_for(const sql::Table& table, const sql::Column& column, Change::Verb verb, size_t offset);
/// Binds the SET of an UPDATE or an upsert. Of two values for one column the last counts, as in SQLite.
std::vector<Assignment> bind_assignments(Binder& binder, const Node& list, const sql::Table& table, Scope& scope);

}  // namespace ddb::pg::queries
