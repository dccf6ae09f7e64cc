// A system relation as a virtual table of SQLite's, whose rows come from the RowCache or are written on demand.
#pragma once

#include <functional>

#include "pg/catalog/environment.hpp"

namespace ddb::pg {

/// Registers all of system_relations(), and returns a code of SQLite's. The arguments are those of add_catalogs().
int add_system_tables(sqlite3* db, const Environment& environment, std::function<bool()> has_present_schema);

}  // namespace ddb::pg
