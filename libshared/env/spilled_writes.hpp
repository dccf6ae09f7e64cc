// The writes of a commit that do not fit in memory.
#pragma once

#include <functional>
#include <vector>

#include "env/kv.hpp"

namespace ddb::env {

/// Batches of about one request each, with keys as ranges store them. No key occurs twice.
struct SpilledWrites {
  struct Batch {
    Bytes first_key;
    Timestamp since{};  // the oldest Write::since in it; zero: there is none
  };

  std::vector<Batch> batches{};
  /// Returns the writes of a batch, at least one, in key order. It may be called until the locks are resolved, which is after the
  /// commit has returned. Errors: io.
  std::function<Result<std::vector<Write>>(size_t batch)> read{};
  size_t value_bytes_max = 0;
  bool makes_room = false;  // A11, of the whole transaction
};

}  // namespace ddb::env
