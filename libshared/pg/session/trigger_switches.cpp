#include "pg/session/trigger_switches.hpp"

#include "sql/parse/sql_error.hpp"

namespace ddb::pg {

void TriggerSwitches::set(std::string_view table, DisableTriggers disabled, bool in_transaction) {
  if (in_transaction) undo_.emplace_back(table, tables_[sql::to_lower(table)]);
  if (disabled.of_triggers) tables_[sql::to_lower(table)] = disabled;
  else tables_.erase(sql::to_lower(table));
}

void TriggerSwitches::undo_to(size_t kept) {
  for (; undo_.size() > kept; undo_.pop_back()) set(undo_.back().first, undo_.back().second, false);
}

void TriggerSwitches::end_transaction(bool committed) {
  if (committed) undo_.clear();
  undo_to(0);
}

bool TriggerSwitches::any() {
  if (version_ != state_.settings.version()) {
    version_ = state_.settings.version();
    replica_ = state_.settings.get("session_replication_role") == "replica";
  }
  return replica_ || !tables_.empty() || told_.of_keys || told_.of_triggers;
}

SqlResult<void> TriggerSwitches::mind(std::string_view table) {
  const auto found = tables_.find(sql::to_lower(table));
  const DisableTriggers wanted = replica_ ? DisableTriggers{true, true, state_.replica_by.value_or(state_.environment.role), true}
                                 : found == tables_.end() ? DisableTriggers{}
                                                          : found->second;
  return tell_session(wanted);
}

SqlResult<void> TriggerSwitches::tell_session(DisableTriggers wanted) {
  if (wanted == told_) return {};
  if (auto minded = connection_->mind(!wanted.of_keys, !wanted.of_triggers, wanted.by, wanted.as_replica); !minded)
    return std::unexpected(sql::to_sql_error(minded.error()));
  told_ = wanted;
  return {};
}

}  // namespace ddb::pg
