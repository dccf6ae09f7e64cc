// Inserts the missing rows of existing tables from a backup, to undo a DELETE or TRUNCATE (J19).
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "backup/archive.hpp"
#include "backup/connection.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::backup {

/// A table as it was saved, and as it is in the cluster.
using TablePair = std::pair<sql::Table, sql::Table>;

/// refused: the present table cannot take the saved one's rows as they are.
Result<void> check_refill(const TablePair& tables);

/// Inserts, in one transaction, each row of the moment `at` whose key its table does not have; returns their number. No other row changes,
/// and no trigger fires. The rows wait in temporary tables. `database`: the cluster's number of it.
/// Errors: those of the archive and of the cluster; those of constraints.
Result<uint64_t> refill(Connection& connection, Archive& archive, Timestamp at, uint64_t database,
                        const std::vector<TablePair>& tables);

}  // namespace ddb::backup
