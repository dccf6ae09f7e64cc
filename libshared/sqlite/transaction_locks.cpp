#include "sqlite/transaction_locks.hpp"

#include <algorithm>

#include "sql/parse/sql_error.hpp"

namespace ddb::sqlite {

sql::SqlResult<Duration> TransactionLocks::lock_for(std::string_view sql, Effect effect, const Attempts& attempts) {
  const auto wait = [&](Duration least) {
    return std::max(attempts.patience_left(settings_.patience), attempts.waits == 0 ? least : least_wait);
  };
  WriteLock& lock = *write_lock_;
  if (transaction_.is_lost() || effect == Effect::rolls_back) return wait(least_wait);
  if (lock.is_held() || lock.is_lent()) {
    if (auto taken = take_write_lock(wait(lock.least_wait_of_writer())); !taken) return std::unexpected(taken.error());
    if (lends_for_row(effect, attempts)) return least_wait;
    return wait(lock.writers() == Writers::turns ? lock.least_wait_of_writer() : least_wait);
  }
  if (effect == Effect::queries && transaction_.is_open() && transaction_.state() == SQLITE_TXN_NONE && !settings_.read_only &&
      !settings_.query_only)
    lock.take_early(sql);
  if (!needs_write_lock(effect)) return wait(least_wait);
  if (lock.writers() == Writers::concurrent && effect != Effect::locks) return wait(least_wait);
  const bool may_be_lent = lock.writers() == Writers::turns;
  if (auto taken = take_write_lock(wait(may_be_lent ? WriteLock::least_wait : least_wait), sql); !taken)
    return std::unexpected(taken.error());
  return may_be_lent && effect == Effect::changes ? least_wait : wait(least_wait);  // WL5
}

sql::SqlResult<void> TransactionLocks::take_write_lock(Duration wait, std::string_view statement) {
  WriteLock& lock = *write_lock_;
  if (lock.is_held()) return {};
  const sql::Session& session = seat_.session();
  const bool is_current = lock.is_early();
  const bool may_give_way = wait > WriteLock::least_wait && session.has_locks() && transaction_.replayer().is_whole();
  auto taken = lock.take(may_give_way ? WriteLock::least_wait : wait, statement);
  if (!taken && may_give_way && taken.error().code == Code::busy) {
    transaction_.break_off();
    taken = lock.take(wait - WriteLock::least_wait, statement);
  }
  if (!taken) return std::unexpected(sql::to_sql_error(taken.error()));
  counters_.begin_turn(write_lock_->writers() != Writers::concurrent);
  if (is_current || !seat_.kv().snapshot()) return {};
  const bool has_old_schema =
      !commits_.has_definitions() && session.present_schema()->version != seat_.catalog().schema()->version;
  if ((has_old_schema && transaction_.replayer().is_whole()) || !seat_.kv().move_to_present()) transaction_.break_off();
  return {};
}

bool TransactionLocks::lends_for_row(Effect effect, const Attempts& attempts) const {
  return effect == Effect::changes && attempts.failed == 0 && !keeps_lock_ && write_lock_->lends_for_row();
}

void TransactionLocks::wait_without_lock(const Bytes& row) {
  if (row.empty() || !transaction_.is_whole() || rows_.drew_autoincrement()) return;
  const Duration wait = write_lock_->least_wait_of_writer();
  write_lock_->lend();
  seat_.session().lock_timeout(wait);
  const auto locked = seat_.session().lock_rows({&row, 1}, env::LockMode::update, true);
  if (!locked && (locked.error().code == Code::deadlock || locked.error().code == Code::conflict)) transaction_.break_off();
}

void TransactionLocks::end_statement(Effect effect) {
  const SessionKv& kv = seat_.kv();
  keeps_lock_ = keeps_lock_ || (effect > Effect::changes && write_lock_->is_held());
  using enum WriteLock::Lending;
  const Writers writers = write_lock_->writers();
  const bool is_exposed = keeps_lock_ || kv.exposure() == SessionKv::Exposure::rows;
  const bool keeps =
      writers == Writers::single || transaction_.replayer().is_immediate() || (writers == Writers::concurrent && is_exposed);
  const bool is_safe = kv.exposure() == SessionKv::Exposure::none && !rows_.drew_autoincrement();
  write_lock_->end_statement(keeps ? never : is_exposed ? when_stalled : is_safe ? when_idle : within_thread);
}

void TransactionLocks::end_transaction() {
  write_lock_->end_transaction();
  keeps_lock_ = false;
}

}  // namespace ddb::sqlite
