// Tracks writing statements from their first step to their end. SQLITE_INTERRUPT undoes one together with its transaction.
//
//   running --it has rows--> undoable --its transaction commits--> final
//   running --it has none--> final
//
// An undoable statement outside a transaction is *held* in one of its own. That commits after its last row or at its reset, as in SQLite,
// or else before the next statement. A final one is not interrupted any more.
#pragma once

#include <atomic>
#include <optional>
#include <vector>

#include "sql/parse/answer.hpp"
#include "sqlite/answer.hpp"

struct sqlite3_stmt;

namespace ddb::sqlite {

class Connection;
struct Statement;

/// Of one connection, under its mutex.
class OpenChanges {
 public:
  explicit OpenChanges(Connection& connection) : connection_{connection} {}

  /// sqlite3_step() of a statement that does more than read.
  int step(Statement& statement, sqlite3_stmt* stmt);
  /// When SQLite begins to read the rows of any statement. `answer` must stay until its end().
  sql::SqlResult<sql::StatementResult> run(Statement& statement, Answer& answer);
  /// The program has had this many rows, and asks for the next one. The commit may replace the rows that it has not had.
  sql::SqlResult<void> advance(const Statement& statement, size_t rows);
  /// Before a statement is reset or finalized. An error: it is undone.
  sql::SqlResult<void> end(const Statement& statement);
  /// Before the session runs something else: commits the held statement, which learns of an error at its next step or its end.
  void settle();
  /// A change was interrupted, here or in an attached database: its transaction ends.
  void roll_back();

  /// The open transaction is a held statement's, so the program does not know of it. From any thread.
  bool holds() const { return held_ != nullptr; }
  /// An interrupt that was asked for still counts, although the session begins another statement.
  bool is_stepping() const { return stepping_ != nullptr; }
  /// The statement in step() is final.
  bool is_final() const { return stepping_ != nullptr && is_final_; }
  /// An interrupt was asked for, and may still end the running statement.
  bool is_interrupted() const;

 private:
  struct Open {
    const Statement* statement = nullptr;
    Answer* answer = nullptr;
    size_t rows_shown = 1;
    bool is_final = false;  // then it defers interrupts
    std::optional<sql::SqlError> failure{};
  };

  std::vector<Open>::iterator find(const Statement& statement);
  void make_final(Open& open);
  /// As roll_back(), but also of a transaction that an administrator has ended.
  void undo();
  void forget(const Statement& statement);
  sql::SqlResult<sql::StatementResult> hold(const Statement& statement, Answer& answer);
  sql::SqlResult<sql::StatementResult> begin_with(const Statement& statement, Answer& answer);
  sql::SqlResult<void> commit(const Statement& statement, Answer& answer, size_t rows_shown);
  sql::SqlResult<sql::StatementResult> control(std::string_view sql);

  Connection& connection_;
  std::vector<Open> open_;  // those with rows left
  std::atomic<const Statement*> held_ = nullptr;
  const Statement* stepping_ = nullptr;  // the program's; those of modules run within it
  bool is_final_ = false;
  bool was_interrupted_ = false;  // in the session: a statement of sqlite3_prepare() only says SQLITE_ERROR
};

}  // namespace ddb::sqlite
