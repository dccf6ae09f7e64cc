// Takes backups: full, incremental, or one increment after the other (J11, J12).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "backup/connection.hpp"
#include "backup/directory.hpp"

namespace ddb::backup {

struct SaveOptions {
  std::string path;                // a directory, which is made; "-": standard output
  std::optional<Duration> hold{};  // for the next increment (J5); nullopt: hold_usual, and a full backup only renews one
  uint64_t rate = 0;               // bytes of keys and values a second; zero: unlimited
  Duration every = std::chrono::seconds{2};  // between the increments of Kind::follow
};

/// An increment that has nothing to follow, or whose changes are gone, becomes a full backup, and a note says so. Kind::follow returns
/// with an error only, and waits while the cluster is away or the disk is full.
/// Errors: busy: another process saves there; refused: the directory is another cluster's; those of files and of the cluster.
Result<void> save(Connection& connection, Kind kind, const SaveOptions& options);

}  // namespace ddb::backup
