// Loads a backup under ids of its own, and then publishes all of its definitions at once (J13, J15).
#pragma once

#include <cstdint>

#include "backup/archive.hpp"
#include "backup/connection.hpp"
#include "backup/selection.hpp"

namespace ddb::backup {

struct Restored {
  Timestamp at;  // the moment of the backup that the tables are as of
  uint64_t databases = 0;
  uint64_t tables = 0;
  uint64_t added_rows = 0;  // to tables that existed
};

/// Everything goes into a cluster without tables, a database into one without, single tables beside others.
/// After an error, or a kill, no table is there, and the
/// stores clear what was loaded; databases that it has created stay, empty.
/// Errors: those of select() and of the cluster; exists: something is in the way.
Result<Restored> restore(Connection& connection, Archive& archive, const Wanted& wanted);

}  // namespace ddb::backup
