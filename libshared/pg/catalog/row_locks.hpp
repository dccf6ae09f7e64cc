// Who has locked which rows of the database, and who waits for that: through any gateway.
#pragma once

#include "pg/catalog/catalog.hpp"

namespace ddb::pg {

/// Those that hold the client of this process up, at a lock of any kind, each once.
std::vector<int64_t> blocking(const Environment& environment, int64_t process);

/// The part of pg_locks that is about rows.
std::vector<CatalogRow> locked_rows(const Environment& environment);
/// The same for people: names, keys, and how long.
std::vector<CatalogRow> ddb_row_locks(const Environment& environment, const sql::Schema& schema, sqlite3* db);

}  // namespace ddb::pg
