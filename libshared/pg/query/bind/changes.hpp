// INSERT, UPDATE and DELETE.
#pragma once

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// Leaves the parts of its WITH in Binder::commons. Other modules reach it through Binder::query().
Select bind_change(Binder& binder, const Node& node, Scope* outer);
/// Binds the INSERT of a MERGE: sets Change::columns, and returns their values. `changed`: has the table, within the scope of the source.
std::vector<Value> bind_merged_row(Binder& binder, const Node& action, Change& change, const Scope& changed);

/// Such a trigger may fill a key that is given as NULL.
bool has_trigger_before_insert(const sql::Schema& schema, const sql::Table& table);

}  // namespace ddb::pg::queries
