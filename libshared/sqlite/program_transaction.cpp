#include "sqlite/program_transaction.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "sql/parse/head.hpp"
#include "sqlite/errors.hpp"

namespace ddb::sqlite {

namespace {

sql::SqlError has_changed() {
  return {{Code::conflict, "another transaction has changed what this one has read", "roll it back, and begin again", {}},
          "40001",
          std::nullopt};
}

}  // namespace

sql::SqlError ended_transaction_error() {
  return to_error({SQLITE_ABORT, "an administrator has ended this transaction: roll it back"});
}

void ProgramTransaction::follow(std::string_view sql, Effect effect, const sql::SqlResult<sql::StatementResult>& result) {
  using enum sql::StatementKind;
  const sql::StatementKind kind = result ? result->kind : empty;
  if (kind == savepoint || kind == release || kind == rollback_to) savepoints_.follow(sql::parse_statement(sql).head, is_open_);
  is_open_ = seat_.session().in_transaction() || health_ != Health::whole;
  if (!is_open_) savepoints_.end_transaction();
  const bool has_run = result || !is_passing(result.error());
  const int reached = !has_run                    ? SQLITE_TXN_NONE
                      : is_write(effect)          ? SQLITE_TXN_WRITE
                      : effect == Effect::queries ? SQLITE_TXN_READ
                                                  : SQLITE_TXN_NONE;
  state_ = is_open_ ? std::max(state_.load(), reached) : SQLITE_TXN_NONE;
}

void ProgramTransaction::break_off() {
  seat_.kv().keep_locks(false);
  seat_.session().rollback();
  health_ = Health::broken;
}

sql::SqlResult<void> ProgramTransaction::check_repeatable() {
  if (is_ended_) health_ = Health::lost;  // a query that it has cut short makes it look broken
  if (health_ == Health::lost) return std::unexpected(is_ended_ ? ended_transaction_error() : has_changed());
  return {};
}

sql::SqlResult<void> ProgramTransaction::note_repeated(const sql::SqlResult<bool>& repeated) {
  DDB_ASSERT(health_ == Health::broken);
  if (!repeated && is_passing(repeated.error())) return std::unexpected(repeated.error());
  health_ = repeated && *repeated ? Health::whole : Health::lost;
  if (health_ == Health::whole) return {};
  return std::unexpected(repeated ? has_changed() : repeated.error());
}

void ProgramTransaction::note_ended() {
  if (!is_open_) return;
  is_ended_ = true;
  health_ = Health::lost;
}

void ProgramTransaction::give_up() {
  health_ = Health::whole;
  is_ended_ = false;
  replayer_.clear();
}

}  // namespace ddb::sqlite
