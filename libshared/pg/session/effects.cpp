#include "pg/session/effects.hpp"

#include <algorithm>

#include "sql/parse/head.hpp"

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

void Effects::follow_definition(std::string_view sql) {
  if (doomed_.empty()) return;
  const sql::ParsedStatement s = sql::parse_statement(sql);
  if (s.head.object.empty()) return;
  const size_t verb = s.head.name.last;
  if (s.head.tag == "DROP TABLE") doomed_.push_back({.was = s.head.object.back()});
  if (s.head.tag == "ALTER TABLE" && s.is(verb, "RENAME") && s.is(verb + 1, "TO"))
    doomed_.push_back({s.head.object.back(), s.name(verb + 2)});
}

std::vector<std::string> Effects::dropped_at_commit() const {
  std::vector<std::string> tables;
  for (const NameChange& change : doomed_) {
    const auto is_it = [&](const std::string& table) { return sql::equal_nocase(table, change.was); };
    if ((change.was.empty() || std::erase_if(tables, is_it) > 0) && !change.is.empty()) tables.push_back(change.is);
  }
  return tables;
}

Effects::Mark Effects::mark() const {
  return {.settings = state_.settings.mark(),
          .locks = state_.locks.mark(),
          .notifications = notifications_.mark(),
          .switches = switches_.mark(),
          .restarts = restarts_.mark(),
          .doomed = doomed_.size(),
          .after_commit = after_commit_.size(),
          .notices = notices_.mark()};
}

/// What a rollback and a repetition have in common.
void Effects::undo_to(const Mark& mark) {
  state_.settings.undo_to(mark.settings);
  notifications_.undo_to(mark.notifications);
  switches_.undo_to(mark.switches);
  doomed_.resize(std::min(doomed_.size(), mark.doomed));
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
  doomed_.clear();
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
