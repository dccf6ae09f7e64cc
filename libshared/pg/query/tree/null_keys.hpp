// UNIQUE NULLS NOT DISTINCT. To SQLite no two NULLs are equal, so the index holds a stand-in that no value of the key's type can be:
//
//   CREATE UNIQUE INDEX i ON t (a, ifnull(b, x'') /* nulls not distinct */)
//
// A NOT NULL column stays as it is, so that queries can use the index. It must therefore stay NOT NULL.
#pragma once

#include <string_view>

#include "pg/query/tree/value.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/index_descriptor.hpp"

namespace ddb::pg::queries {

inline bool has_equal_nulls(const sql::Index& index) { return descriptor_of(index).uniqueness.equal_nulls; }

/// The key of such an index for an expression, or for a column.
Value with_equal_nulls(Value key);
Value with_equal_nulls(const sql::Column& column);

}  // namespace ddb::pg::queries
