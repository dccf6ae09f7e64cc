// Objects that are stored as views, but are no relations: types, routines, schemas, extensions, collations, and the queries of
// materialized views. SQLite's dialect defines and dumps them by their stored names, so rights keep other roles from them (SE21).
#pragma once

#include <cstdint>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

bool is_hidden_object(const SchemaObject& object);

/// Returns the query of a materialized view; nullptr: the table is none.
const View* materialized_query_of(const Schema& schema, const Table& table);

/// Returns the rights that a grant on this object can give. Releases before 0.6.0 have stored others on hidden objects.
Rightset effective_rights(const Schema& schema, uint64_t object);

}  // namespace ddb::sql
