// A schema as SQLite lists it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// One row of sqlite_schema.
struct SchemaRow {
  std::string type;
  std::string name;
  std::string tbl_name;
  uint64_t id = 0;                 // shown as rootpage; zero for views, triggers and full-text tables
  std::optional<std::string> sql;  // nullopt: an automatic index
};

/// All rows, in order of creation.
std::vector<SchemaRow> schema_rows(const Schema& schema);

}  // namespace ddb::sql
