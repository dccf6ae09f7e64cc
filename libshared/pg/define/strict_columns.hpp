// What PostgreSQL refuses of a column, and ddb only under ddb.strict. Errors are thrown, as text.hpp says.
#pragma once

#include "pg/parse/tree.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg::define {

/// Of a ColumnDef, and the type that it is declared with.
void check_new_column(const Node& column, const std::string& declared);
/// Of an AlterTableCmd, and the table as the changes before it have left it.
void check_column_change(const sql::Table& table, const Node& change);

}  // namespace ddb::pg::define
