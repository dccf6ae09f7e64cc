// Columns of the type regclass. They store names, because a dump, a restore and a rewrite all give a relation another number.
// ../../definer/relation_values.hpp has these names follow a rename.
#pragma once

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

bool holds_relations(const sql::Column& column);

/// Whether the value is such a column, in a statement or a view.
bool is_relation_column(const Binder& binder, const Value& value);

/// False in a view and in a policy. They mean the same whatever the reader's search_path is, so their texts are the stored names.
bool follows_path(const Context& context);

/// Returns the regclass that such a column stands for. The name of a dropped relation stays, and so equals no number.
Value as_relation(const Value& column);

/// Makes regclass of such a column, or of another untyped value, that is compared with a relation.
void compare_as_relations(Binder& binder, Value& one, Value& other);

/// Returns what such a column stores for a value: a name that has its schema, unless that is public. A name that finds no relation
/// stays, because that may only be hidden from the role.
Value as_stored_relation(Binder& binder, Value value);

}  // namespace ddb::pg::queries
