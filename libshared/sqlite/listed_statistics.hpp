// sqlite_stat1, from the statistics that the cluster has stored.
#pragma once

struct sqlite3;

namespace ddb::sql {
class Catalog;
}

namespace ddb::sqlite {

/// Registers the read-only table on a session's connection, which must not outlive the catalog. It has no rows for a table that is empty or
/// was never sampled, nor for a partial index.
void list_statistics(sqlite3* inner, sql::Catalog& catalog);

}  // namespace ddb::sqlite
