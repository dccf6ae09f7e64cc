// ddb-backup auto: follows, takes full backups, checks and prunes, in whichever process holds the lock of increments (J29).
#pragma once

#include "backup/save.hpp"

namespace ddb::backup {

struct Schedule {
  Duration full_every;  // the age at which the newest full backup gets a successor
  Duration keep;        // as for Archive::prune()
};

/// Waits while another process writes increments to `options.storage`, and while the cluster or the storage is away. Returns only with
/// an error of save() that waiting does not end.
Result<void> run_service(Connection& connection, SaveOptions options, const Schedule& schedule);

}  // namespace ddb::backup
