// Values that meet a column of the type regclass (relation_columns.hpp), in a comparison or an assignment.
#pragma once

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// Makes regclass of such a column, or of another untyped value, that is compared with a relation.
void compare_as_relations(Binder& binder, Value& one, Value& other);

/// Returns what such a column stores for a value: a name that has its schema, unless that is public. A name that finds no relation
/// stays, because that may only be hidden from the role.
Value as_stored_relation(Binder& binder, Value value);

}  // namespace ddb::pg::queries
