// The cluster's memory of how far a feed has told its changes (J36).
#pragma once

#include <cstdint>

#include "backup/connection.hpp"

namespace ddb::backup {

/// Errors: of env::Meta.
class FeedMark {
 public:
  /// `id`: drawn by the feed, and kept in its cursor.
  FeedMark(Connection& connection, uint64_t id);

  /// Notes that the changes up to `next` are about to be told. Returns false, and notes nothing, if the cluster does not remember that
  /// those up to `told` were; zero: none were.
  Result<bool> advance(Timestamp told, Timestamp next);

  /// Removes the marks of feeds that cannot continue, because their changes are no longer kept.
  static void sweep(Connection& connection);

 private:
  Connection& connection_;
  const Bytes key_;
};

}  // namespace ddb::backup
