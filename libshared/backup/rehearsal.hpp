// Restores a backup, and checks what was restored (J21).
#pragma once

#include <cstdint>

#include "backup/restore.hpp"

namespace ddb::backup {

struct Rehearsed {
  Restored restored;
  uint64_t rows = 0;  // of all tables
};

/// Restores everything as of `at` (zero: the last moment) into the connection's cluster, which has no tables. Then each table must have
/// the rows that the backups account for, and pass PRAGMA integrity_check. Errors: of restore(); bad_data names what is wrong.
Result<Rehearsed> rehearse(Connection& scratch, Archive& archive, Timestamp at);

}  // namespace ddb::backup
