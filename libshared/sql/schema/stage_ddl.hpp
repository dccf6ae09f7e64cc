// The text of stage tables, cut from the user's own DDL.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Statements that create the stage of `table`: CREATE TABLE "name$w" with
/// generated columns STORED, with rowids where SQLite's hook needs them, then its UNIQUE indexes.
Result<std::vector<std::string>> stage_ddl(const Table& table);

/// CREATE TABLE with every generated column STORED.
std::string store_generated(std::string_view create_table);

}  // namespace ddb::sql
