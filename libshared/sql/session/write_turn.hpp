// A session's turn at the write lock of a database whose writers take turns. The session says what it is about to do.
#pragma once

#include <cstdint>
#include <functional>

#include "base/result.hpp"

namespace ddb::sql {

struct LockLimits;

/// Not thread-safe. Its destruction ends the turn.
class WriteTurn {
 public:
  enum class Need : uint8_t {
    rows,         // a statement changes or locks rows: others may write while it waits for one
    statement,    // a commit or a definition: nobody may write until it ends
    transaction,  // BEGIN IMMEDIATE: nobody may until that ends
  };

  virtual ~WriteTurn() = default;
  /// The database's writers take turns now.
  virtual bool is_required() const = 0;
  /// The transaction has taken its turn, although it may have lent the lock since.
  virtual bool is_taken() const = 0;
  /// Waits for the lock within `limits`, which outlive the turn. Calls `unlock_rows` if the holder may be waiting for this transaction.
  /// Errors: as env::KvTxn::lock().
  virtual Result<void> take(Need need, const LockLimits& limits, const std::function<void()>& unlock_rows) = 0;
  /// The statement has ended, and its transaction goes on.
  virtual void pause() = 0;
  virtual void end() = 0;
};

}  // namespace ddb::sql
