// The rows of pg_depend by which pg_dump and a parallel pg_restore order the parts of relations.
#pragma once

#include "pg/catalog/values.hpp"

namespace ddb::pg {

/// Indexes, keys, foreign keys, triggers and policies depend on their tables, so that they are restored after the rows.
/// A foreign key also depends on the index that it refers to, and the index of a key on its constraint.
void add_part_dependencies(catalog::Rows& out, const sql::Schema& schema);

/// The rule of a view depends on each primary key that stands for its table's other columns in GROUP BY.
/// `rule`: its oid in pg_rewrite.
void add_grouped_keys(catalog::Rows& out, const sql::Schema& schema, const sql::View& view, int64_t rule);

}  // namespace ddb::pg
