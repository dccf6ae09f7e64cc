#include "pg/session/effects.hpp"

#include <algorithm>

namespace ddb::pg {

namespace {

/// An attempt is a savepoint without a name. So its end also removes those of exception blocks that a conflict or a cancel has cut short.
constexpr std::string_view attempt_savepoint;

}  // namespace

Effects::Effects(SessionState& state, SqlConnection& connection, TriggerSwitches& switches, Notifications& notifications,
                 Notices& notices)
    : state_{state}, switches_{switches}, notifications_{notifications}, notices_{notices}, restarts_{connection} {
  connection.use(*this);
}

Effects::Mark Effects::mark() const {
  return {.settings = state_.settings.mark(),
          .locks = state_.locks.mark(),
          .notifications = notifications_.mark(),
          .switches = switches_.mark(),
          .restarts = restarts_.mark(),
          .before_commit = before_commit_.size(),
          .after_commit = after_commit_.size(),
          .notices = notices_.mark()};
}

/// What a rollback and a repetition have in common.
void Effects::undo_to(const Mark& mark) {
  state_.settings.undo_to(mark.settings);
  notifications_.undo_to(mark.notifications);
  switches_.undo_to(mark.switches);
  before_commit_.resize(std::min(before_commit_.size(), mark.before_commit));
  after_commit_.resize(std::min(after_commit_.size(), mark.after_commit));
}

void Effects::release(std::string_view name) {
  if (const Mark* const then = savepoints_.roll_back_to(name)) state_.settings.release(then->settings);
  savepoints_.release(name);
}

void Effects::roll_back_to(std::string_view name) {
  const Mark* const found = savepoints_.roll_back_to(name);
  if (found == nullptr) return;
  const Mark then = *found;  // undoing a restart runs statements, whose attempts move the savepoints
  undo_to(then);
  restarts_.undo_to(then.restarts);
  (void)state_.locks.unlock_since(then.locks);
}

void Effects::unlock_since_savepoint() {
  const Mark* const last = savepoints_.last();
  (void)state_.locks.unlock_since(last != nullptr ? last->locks : AdvisoryLocks::Mark{});
}

void Effects::end_transaction(bool committed) {
  savepoints_.clear();
  before_commit_.clear();
  after_commit_.clear();
  restarts_.end_transaction(committed);
  notifications_.end_transaction(committed);  // under the locks, so that they order the notifications too
  (void)state_.locks.end_transaction();
  state_.settings.end(committed);
  switches_.end_transaction(committed);
}

bool Effects::repeat_from(const Mark& mark) {
  if (!state_.locks.count_as_at(mark.locks)) return false;
  undo_to(mark);
  notices_.take_back(mark.notices);
  return true;
}

void Effects::begin_attempt() { savepoint(attempt_savepoint); }

bool Effects::undo_attempt() {
  const Mark* const begun = savepoints_.roll_back_to(attempt_savepoint);
  return begun != nullptr && repeat_from(*begun);
}

void Effects::end_attempt() { savepoints_.release(attempt_savepoint); }

void Effects::copy_messages_to(sql::RowSink* sink) { notices_.copy_to(sink); }

}  // namespace ddb::pg
