// Finds the parts of CREATE TABLE and CREATE INDEX.
#pragma once

#include <string_view>

#include "sql/parse/head.hpp"

namespace ddb::sql {

/// What stands within the first parentheses: columns and constraints, or keys. Empty: there are none.
TokenSpan element_list(const ParsedStatement& create);
/// Whether an element of CREATE TABLE is a constraint, and no column.
bool is_table_constraint(const ParsedStatement& create, TokenSpan element);
/// A column's definition in CREATE TABLE, from its name on; empty: there is none.
TokenSpan column_definition(const ParsedStatement& create, std::string_view column);

}  // namespace ddb::sql
