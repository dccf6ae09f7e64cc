// When work that has lost a conflict runs again (K13). Each layer retries the largest unit that its client has not seen yet.
#pragma once

#include "base/result.hpp"

namespace ddb::sql {

/// Of a statement or transaction, the first one included.
constexpr int default_attempts_max = 10;

/// True if another attempt, with a newer snapshot, may succeed.
inline bool is_retryable(const Error& error) {
  return error.code == Code::conflict || error.code == Code::too_old || error.code == Code::deadlock;
}

/// Counts the attempts of one statement or transaction.
class RetryBudget {
 public:
  /// `locked_rows`: the locks that the transaction holds before the first attempt.
  explicit RetryBudget(int attempts_max = default_attempts_max, size_t locked_rows = 0)
      : attempts_max_{attempts_max}, most_locked_{locked_rows} {}

  /// The number of the running attempt, from 1.
  int attempt() const { return attempt_; }
  bool allows_retry() const { return attempt_ < attempts_max_; }
  /// Counts a failed attempt, which passes `locked_rows` locks to the next one. One that has locked more rows than any before is
  /// free, because these rows cannot conflict again. A transaction's locks are limited, so the retries still end.
  void count_failure(size_t locked_rows = 0) {
    if (locked_rows > most_locked_) most_locked_ = locked_rows;
    else ++attempt_;
  }

 private:
  int attempts_max_;
  size_t most_locked_;
  int attempt_ = 1;
};

}  // namespace ddb::sql
