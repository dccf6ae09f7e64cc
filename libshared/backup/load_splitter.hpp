// Splits ranges ahead of a load in key order, where upkeep does not (J25).
#pragma once

#include <cstdint>

#include "backup/connection.hpp"

namespace ddb::backup {

/// A split that fails is only noted: the load goes on.
class LoadSplitter {
 public:
  /// Reads the cluster's size of a range.
  explicit LoadSplitter(Connection& connection);

  /// Call it before so many bytes are written at `key`.
  void add(BytesView key, size_t bytes);

 private:
  Result<void> split_before(BytesView key);

  Connection& connection_;
  uint64_t bytes_max_;
  Bytes first_;  // the key at which bytes_ began to count
  uint64_t bytes_ = 0;
};

}  // namespace ddb::backup
