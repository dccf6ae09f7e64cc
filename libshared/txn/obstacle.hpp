// When a caller gives up on a request, its error says what has kept the answer away.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "proto/range.hpp"

namespace ddb::txn {

/// A lock of another transaction that is being committed.
struct Obstacle {
  Timestamp holder;
  Bytes key;

  explicit Obstacle(const proto::Locked& locked)
      : holder{locked.attempt.id}, key{locked.keys.empty() ? locked.anchor : locked.keys.front()} {}
  Error as_error() const;
};

/// Returns the error for a request that has done nothing. `trouble` is the last that it has met, or empty.
Error unanswered(const Error& trouble);

}  // namespace ddb::txn
