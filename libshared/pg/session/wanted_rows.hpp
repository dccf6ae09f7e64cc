// pg_wants(key...) records a row that a correlated subquery wants to lock, and is true. See LockingQuery::wanted.
#pragma once

#include <utility>
#include <vector>

#include "base/result.hpp"
#include "codec/value.hpp"

struct sqlite3;

namespace ddb::pg {

/// Of one session. Not thread-safe.
class WantedRows {
 public:
  using Key = std::vector<codec::Value>;

  /// This object must outlive the connection.
  Result<void> add_to(sqlite3* db);
  /// Returns the keys since the last call, in order, and with repetitions. Beyond 100 000 of them the function fails.
  std::vector<Key> take() { return std::exchange(keys_, {}); }

 private:
  std::vector<Key> keys_;
};

}  // namespace ddb::pg
