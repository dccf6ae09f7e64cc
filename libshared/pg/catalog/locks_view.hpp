// pg_locks: who holds and who waits for locks of rows, of LOCK TABLE, and advisory ones, through any gateway.
#pragma once

#include "pg/catalog/catalog.hpp"

namespace ddb::pg {

std::vector<CatalogRow> pg_locks(const Environment& environment, const sql::Schema& schema, sqlite3* db);

}  // namespace ddb::pg
