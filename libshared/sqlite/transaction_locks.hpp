// Decides when a program's transaction takes the write lock, to whom it lends that, and how long it waits (WL1 to WL7 of write_lock.hpp).
#pragma once

#include <chrono>
#include <memory>
#include <string_view>

#include "sqlite/connection_seat.hpp"
#include "sqlite/counter_marks.hpp"
#include "sqlite/effect.hpp"
#include "sqlite/interrupts.hpp"
#include "sqlite/own_commits.hpp"
#include "sqlite/program_transaction.hpp"
#include "sqlite/row_log.hpp"
#include "sqlite/settings.hpp"
#include "sqlite/write_lock.hpp"

namespace ddb::sqlite {

struct TransactionLocksUses {
  const ConnectionSeat& seat_;
  const OwnCommits& commits_;
  ProgramTransaction& transaction_;
  CounterMarks& counters_;
  const RowLog& rows_;
  const Settings& settings_;
  const Interrupts& interrupts_;
};

/// Needs the loop lock.
class TransactionLocks : private TransactionLocksUses {
 public:
  explicit TransactionLocks(const TransactionLocksUses& uses) : TransactionLocksUses{uses} {}

  /// The shortest wait for a lock, also without a busy timeout: a transaction holds its locks longer here than in a file.
  static constexpr Duration least_wait = std::chrono::milliseconds{50};

  /// The write lock is there as long as the seat has a session.
  void open() { write_lock_ = std::make_unique<WriteLock>(seat_.home(), seat_.seat(), interrupts_.asked()); }
  void close() { write_lock_.reset(); }
  /// As ConnectionSeat::abandon().
  void abandon() { (void)write_lock_.release(); }
  WriteLock& write_lock() const { return *write_lock_; }

  /// Takes the write lock if the statement needs it, and returns how long the statement may wait for a row.
  sql::SqlResult<Duration> lock_for(std::string_view sql, Effect effect, const Attempts& attempts);
  /// WL1, WL5. It may break the transaction.
  sql::SqlResult<void> take_write_lock(Duration wait, std::string_view statement = {});
  /// The transaction never lends the lock from now on.
  void keep() { keeps_lock_ = true; }
  /// WL7. Once for a statement, so that two writers do not pass the lock back and forth.
  bool lends_for_row(Effect effect, const Attempts& attempts) const;
  /// WL7. After a deadlock with the row's owner (K11), this transaction gives up its rows and is repeated.
  void wait_without_lock(const Bytes& row);

  /// WL3, WL4: after a statement of a transaction that goes on, and after SessionKv::end_statement().
  void end_statement(Effect effect);
  void end_transaction();

 private:
  std::unique_ptr<WriteLock> write_lock_;
  bool keeps_lock_ = false;
};

}  // namespace ddb::sqlite
