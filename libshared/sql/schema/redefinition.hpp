// Gives a table a new CREATE TABLE and leaves its rows as they are, as an edit of sqlite_schema does in SQLite.
//
// The new text may differ in defaults, foreign keys, CHECK and NOT NULL, names of constraints, types of the same affinity, comments and layout.
// As in SQLite, no row is checked against a new foreign key.
#pragma once

#include <string>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// The descriptor after ALTER TABLE ... SET DEFINITION. Errors: refused if the text would store rows otherwise, or has a new CHECK or NOT NULL;
/// SQLite's word on the text.
Result<Table> redefined(const Table& table, const std::string& create, const Schema& schema);

/// The statements that lead to this text, to be run in one transaction: they first add each new CHECK and NOT NULL, which looks at the rows.
Result<std::vector<std::string>> redefinition_steps(const Table& table, const std::string& create, const Schema& schema);

}  // namespace ddb::sql
