// Converts any of SQLite's values to the type of a column. A text is read as COPY reads it, in UTC; a number is assigned as by INSERT.
#pragma once

#include "pg/type/types.hpp"
#include "sql/row/column_types.hpp"

namespace ddb::pg {

/// For sql::use_column_types().
extern const sql::ColumnTypes column_types;

/// Whether all values of a type are the same in another.
bool keeps_values(const DeclaredType& from, const DeclaredType& to);

}  // namespace ddb::pg
