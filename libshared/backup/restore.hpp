// Loads a backup under ids of its own, and then publishes all of its definitions at once (J13, J15).
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "backup/archive.hpp"
#include "backup/connection.hpp"
#include "backup/selection.hpp"

namespace ddb::backup {

struct RestoreOptions {
  uint64_t rate = 0;            // bytes of keys and values a second; zero: unlimited
  bool splits = false;          // J25
  bool has_same_roles = false;  // the saved rights name the present roles of this cluster by their ids
};

struct Restored {
  Timestamp at;  // the moment of the backup that the tables are as of
  uint64_t databases = 0;
  uint64_t tables = 0;
  uint64_t added_rows = 0;  // to tables that existed
};

/// Everything goes into a cluster without tables, a database into one without, single tables beside others.
/// After an error, or a kill, no table is there; databases that it has created stay, empty. The same restore continues what a kill or
/// an outage has ended (J24); otherwise the stores clear what was loaded.
/// Errors: those of select() and of the cluster; exists: something is in the way; busy: the same restore is running.
Result<Restored> restore(Connection& connection, Archive& archive, const Wanted& wanted, const RestoreOptions& options = {});

/// The keys that a restore loads.
struct KeySource {
  using Visit = std::function<Result<void>(Record& record, bool is_first)>;
  using Pause = std::function<Result<void>(const Position&)>;

  std::string name;                                              // for ddb-status events
  std::function<Result<void>(const Visit&, const Pause&)> walk;  // as Archive::walk_keys()
};

/// As restore() of the one database in `selected`, with keys from any source.
Result<void> restore_database(Connection& connection, const Selected& selected, const KeySource& keys,
                              const RestoreOptions& options);

}  // namespace ddb::backup
