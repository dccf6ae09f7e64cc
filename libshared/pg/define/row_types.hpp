// CREATE TABLE ... OF: a table whose columns follow a composite type. Errors are thrown, as text.hpp says.
#pragma once

#include <string>
#include <vector>

#include "pg/define/text.hpp"

namespace ddb::pg::define {

/// nullptr: the table is of no type.
const sql::SchemaObject* row_type_of(const sql::Schema& schema, const sql::Table& table);
/// The stored names of the tables that a change of the type has to reach. 2BP01: there are some, and it does not cascade.
std::vector<std::string> tables_of_type(const sql::Schema& schema, const std::string& type, bool cascades);
/// 42809: the table is of a type, so its columns cannot change by themselves.
void check_own_columns(const sql::Schema& schema, const std::string& table);

/// The stored name of the composite type that a TypeName means. 42704, 42809.
std::string composite_named(const Text& text, const Node& type);
/// A CREATE TABLE with the attributes of that type as its columns, each with the clauses that `elements` has for it. 42703.
std::string table_with_attributes(const Text& text, const std::string& type, const Node& elements);
/// 42804: the table has other columns than the type.
void check_fits_type(const sql::Schema& schema, const sql::Table& table, const std::string& type);

}  // namespace ddb::pg::define
