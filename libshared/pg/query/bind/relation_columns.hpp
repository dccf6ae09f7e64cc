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

}  // namespace ddb::pg::queries
