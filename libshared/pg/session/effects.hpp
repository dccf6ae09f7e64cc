// The owner of what a transaction does outside of its rows. Whoever ends, undoes or repeats work tells this class, and none of its parts.
//
//   effect                                  commit          rollback, also to a savepoint   a statement is repeated
//   NOTIFY, LISTEN, work for the commit     carried out     dropped                         dropped
//   SET, set_config(), DISABLE TRIGGER      kept            undone                          undone
//   SET LOCAL                               undone          undone                          undone
//   LOCK TABLE, pg_advisory_xact_lock()     released        released                        kept, as row locks are (K13)
//   pg_advisory_lock() and its unlock       kept            kept                            counted as before
//   RESTART of a sequence                   kept            undone                          kept
//   notices that are not sent yet           kept            kept                            dropped
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "pg/session/notifications.hpp"
#include "pg/session/sequence_restarts.hpp"
#include "pg/session/trigger_switches.hpp"
#include "sql/parse/savepoints.hpp"
#include "sql/session/attempt.hpp"

namespace ddb::pg {

/// Of one session. Not thread-safe; calls may suspend the caller.
class Effects final : public sql::AttemptWatcher {
 public:
  /// How far each kind of effect had come at some point.
  struct Mark {
    Settings::Mark settings{};
    AdvisoryLocks::Mark locks{};
    Notifications::Mark notifications{};
    size_t switches = 0;
    size_t restarts = 0;
    size_t doomed = 0;
    size_t after_commit = 0;
    size_t notices = 0;
  };

  Effects(SessionState& state, SqlConnection& connection, TriggerSwitches& switches, Notifications& notifications,
          Notices& notices);

  SequenceRestarts& restarts() { return restarts_; }
  /// Notes a new temporary table with ON COMMIT DROP.
  void drop_at_commit(std::string table) { doomed_.push_back({.is = std::move(table)}); }
  /// Call it after each definition in SQLite's words, which may have renamed or dropped such a table.
  void follow_definition(std::string_view sql);
  /// Returns the present names of those tables.
  std::vector<std::string> dropped_at_commit() const;
  /// Adds an action that is to run once the commit has succeeded, before locks are released.
  void after_commit(std::function<void()> action) { after_commit_.push_back(std::move(action)); }
  std::vector<std::function<void()>> take_after_commit() { return std::exchange(after_commit_, {}); }

  // Savepoints of the client and of exception blocks. Call these after the SQL session has done the same.

  void savepoint(std::string_view name) { savepoints_.set(name, mark()); }
  void release(std::string_view name);
  void roll_back_to(std::string_view name);

  /// Releases the locks that came after the newest savepoint, or all. A failed block can only roll back, so others need not wait for that.
  void unlock_since_savepoint();
  /// Call it after every transaction, also one of a single statement. A second call does nothing.
  void end_transaction(bool committed);

  Mark mark() const;
  /// Prepares to repeat the work since `mark`, which is of the client's running statement. The transaction may have been rolled back since.
  /// False: the work must not be repeated, because it has unlocked an advisory lock that another session has taken.
  bool repeat_from(const Mark& mark);

  void begin_attempt() override;
  bool undo_attempt() override;
  void end_attempt() override;
  void copy_messages_to(sql::RowSink* sink) override;

 private:
  /// A table with ON COMMIT DROP is created, renamed or dropped. A name is empty if there is no table.
  struct NameChange {
    std::string was = {}, is = {};
  };

  void undo_to(const Mark& mark);

  SessionState& state_;
  TriggerSwitches& switches_;
  Notifications& notifications_;
  Notices& notices_;
  SequenceRestarts restarts_;
  std::vector<NameChange> doomed_;  // the oldest first, so that a rollback only has to shorten it
  std::vector<std::function<void()>> after_commit_;
  sql::Savepoints<Mark> savepoints_;
};

}  // namespace ddb::pg
