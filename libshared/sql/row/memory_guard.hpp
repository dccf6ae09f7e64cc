// The last defence of a gateway's memory, against work that neither spills nor reserves.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/result.hpp"

namespace ddb::sql {

/// Fails a transaction during which the process has grown to near its limit. It only measures after megabytes of work, and compares
/// two measurements, so small transactions never fail. One for each session; not thread-safe.
class MemoryGuard {
 public:
  void begin_transaction() { *this = {}; }
  /// Counts work that may have allocated about so many bytes. Errors: out_of_memory().
  Result<void> check(size_t bytes) { return (unmeasured_ += bytes) < interval_bytes ? Result<void>{} : measure(); }

 private:
  static constexpr size_t interval_bytes = 2 << 20;

  Result<void> measure();

  size_t unmeasured_ = 0;
  size_t lowest_ = SIZE_MAX;  // of the measurements in this transaction
};

/// Makes SQLite reserve its pages and larger allocations from the budget of the process. One of many megabytes fails if the budget
/// lacks it. Call it before SQLite is first used, and only in a program that does not share SQLite with an application.
void count_sqlite_memory();

}  // namespace ddb::sql
