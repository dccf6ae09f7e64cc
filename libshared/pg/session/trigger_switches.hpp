// ALTER TABLE ... DISABLE TRIGGER and session_replication_role, for one session. They suspend checks of foreign keys too, so that
// fixtures and pg_dump --disable-triggers load rows in any order. The SQL session allows this only to owners (SE17).
#pragma once

#include <map>
#include <optional>
#include <string_view>

#include "pg/session/sql_connection.hpp"

namespace ddb::pg {

/// Not thread-safe.
class TriggerSwitches {
 public:
  TriggerSwitches(const SessionState& state, SqlConnection& connection) : state_{state}, connection_{connection} {}

  void set(std::string_view table, DisableTriggers disabled, bool in_transaction);
  void end_transaction(bool committed);
  /// False: mind() has nothing to do.
  bool any();
  /// Tells the session what is disabled for a table, before its rows are changed.
  SqlResult<void> mind(std::string_view table);
  /// Holds until the next mind().
  SqlResult<void> tell_session(DisableTriggers wanted);
  DisableTriggers told() const { return told_; }

 private:
  const SessionState& state_;
  SqlConnection& connection_;
  std::map<std::string, DisableTriggers> tables_;                   // by name in lower case
  std::optional<std::map<std::string, DisableTriggers>> at_begin_;  // of a transaction that has changed them
  DisableTriggers told_;
  uint64_t version_ = 0;  // of the settings, as of replica_
  bool replica_ = false;
};

}  // namespace ddb::pg
