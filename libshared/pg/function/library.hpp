// PostgreSQL's functions for connections that belong to none of its clients, which evaluate the same definitions.
#pragma once

#include <memory>
#include <string_view>

#include "pg/catalog/environment.hpp"
#include "sql/row/function_library.hpp"

namespace ddb::pg {

/// As sql::FunctionLibrary: all functions except those that tell of a client or of the schema. They compute as in a session with default
/// settings, so in UTC.
void add_from_library(sqlite3* db, sql::Missed kind, std::string_view name);
std::unique_ptr<Environment> environment_without_client();

}  // namespace ddb::pg
