// Takes backups: full, incremental, or one increment after the other (J11, J12).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "backup/connection.hpp"
#include "backup/storage.hpp"

namespace ddb::backup {

struct SaveOptions {
  std::shared_ptr<Storage> storage;  // null: standard output
  PublicKeys recipients{};           // none: the backup is not encrypted
  std::optional<Duration> hold{};    // for the next increment (J5); nullopt: hold_usual, and a full backup only renews one
  uint64_t rate = 0;                 // bytes of keys and values a second; zero: unlimited
  Duration every = std::chrono::seconds{2};  // between the increments of Kind::follow
  /// Of `auto`: called after each of them. If it returns false, or an increment fails, a standby may take the lock (J35).
  std::function<bool(Timeline)> service{};
};

/// An increment that has nothing to follow, or whose changes are gone, becomes a full backup, and a note says so. Kind::follow returns
/// with an error only, and waits while the cluster or the bucket is away or the disk is full.
/// Errors: busy: another process saves there; refused: the backups there are another cluster's, or encrypted while this one is not;
/// those of Storage and of the cluster.
Result<void> save(Connection& connection, Kind kind, const SaveOptions& options);

}  // namespace ddb::backup
