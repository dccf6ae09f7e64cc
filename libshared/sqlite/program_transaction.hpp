// The transaction that a program believes to be open. The session may have lost it, which the program need not notice:
//
//   whole -a conflict-> broken -repeated with the same answers-> whole
//                       broken -other answers-> lost          broken, lost -ROLLBACK-> whole
#pragma once

#include <sqlite3.h>

#include <atomic>
#include <cstdint>
#include <string_view>

#include "sqlite/connection_seat.hpp"
#include "sqlite/effect.hpp"
#include "sqlite/replayer.hpp"
#include "sqlite/savepoints.hpp"

namespace ddb::sqlite {

/// What each statement gets after an administrator has ended the transaction.
sql::SqlError ended_transaction_error();

/// Any thread may call is_open() and state(). The rest is under SQLite's mutex of the connection, and uses the session only with the
/// loop lock.
class ProgramTransaction {
 public:
  explicit ProgramTransaction(const ConnectionSeat& seat) : seat_{seat} {}

  /// As of the last statement; also true while the transaction is broken or lost.
  bool is_open() const { return is_open_; }
  /// As sqlite3_txn_state().
  int state() const { return state_; }
  bool is_whole() const { return health_ == Health::whole; }
  bool is_lost() const { return health_ == Health::lost; }
  /// True if an administrator has ended it, and the program has not rolled it back yet.
  bool is_ended() const { return is_ended_; }
  Replayer& replayer() { return replayer_; }
  const Savepoints& savepoints() const { return savepoints_; }

  /// After each statement.
  void follow(std::string_view sql, Effect effect, const sql::SqlResult<sql::StatementResult>& result);
  /// It counts as a writer from now on.
  void note_write() { state_ = SQLITE_TXN_WRITE; }

  /// The session has rolled it back, so it has to be repeated.
  void note_broken() { health_ = Health::broken; }
  /// Rolls the session back and frees its rows, so that the transaction has to be repeated.
  void break_off();
  /// Before a transaction that is not whole is repeated. An error: it is lost.
  sql::SqlResult<void> check_repeatable();
  /// Takes what Replayer::repeat() has returned. After an error that may pass it stays broken, and after any other it is lost.
  sql::SqlResult<void> note_repeated(const sql::SqlResult<bool>& repeated);
  /// The session was rolled back for an administrator.
  void note_ended();
  /// The program rolls back a transaction that the session no longer has.
  void give_up();

 private:
  enum class Health : uint8_t { whole, broken, lost };

  const ConnectionSeat& seat_;
  Replayer replayer_;
  Savepoints savepoints_;
  Health health_ = Health::whole;
  bool is_ended_ = false;
  std::atomic<bool> is_open_ = false;
  std::atomic<int> state_ = SQLITE_TXN_NONE;
};

}  // namespace ddb::sqlite
