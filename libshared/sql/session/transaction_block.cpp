#include "sql/session/transaction_block.hpp"

#include "sql/parse/sql_error.hpp"

namespace ddb::sql {

void TransactionBlock::open(Origin origin, const env::Past& as_of) {
  origin_ = origin;
  as_of_ = as_of;
  if (origin == Origin::internal) return log_.give_up();
  log_.start(settings_.options.attempts_max, counters_.values());
  log_.take_effect();
  work_.sequences().drawn().record(true);
}

void TransactionBlock::close() {
  control_.rollback();
  executor_.sequence_table().end_transaction(false);
  settings_.isolation = isolation_;
  settings_.options.unique_check = unique_check_;
  origin_.reset();
  as_of_ = {};
  log_.give_up();
  log_.truncate(0);
  work_.sequences().drawn().record(false);
  postponed_.clear();
}

SqlResult<void> TransactionBlock::check_writable() const {
  if (as_of_ || !time_.fixed_setting().empty()) return std::unexpected(only_reads());
  return settings_.is_read_only() ? std::unexpected(read_only_session()) : SqlResult<void>{};
}

SqlResult<void> TransactionBlock::change_savepoints(StatementKind kind, const std::string& name) {
  const auto changed = control_.change_savepoints(kind, name);
  if (changed && !*changed) return refuse(no_such_savepoint(name));
  if (changed) postponed_.change_savepoints(kind, name);
  if (changed) executor_.sequence_table().change_savepoints(kind, name);
  return changed ? SqlResult<void>{} : std::unexpected(to_sql_error(changed.error()));
}

void TransactionBlock::set_unique_check(UniqueCheck when) {
  unique_check_ = when;
  if (!is_open()) settings_.options.unique_check = when;
}

}  // namespace ddb::sql
