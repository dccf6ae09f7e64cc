// session_replication_role, and DISABLE TRIGGER where the schema cannot store it: for temporary tables, and during an upgrade. They suspend
// checks of foreign keys too, so that fixtures load rows in any order. The SQL session allows this only to owners (SE17).
#pragma once

#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "pg/session/sql_connection.hpp"

namespace ddb::pg {

/// Not thread-safe.
class TriggerSwitches {
 public:
  TriggerSwitches(const SessionState& state, SqlConnection& connection) : state_{state}, connection_{connection} {}

  void set(std::string_view table, DisableTriggers disabled, bool in_transaction);
  size_t mark() const { return undo_.size(); }
  /// Undoes each set() since mark() returned `kept`.
  void undo_to(size_t kept);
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
  std::map<std::string, DisableTriggers> tables_;              // by name in lower case
  std::vector<std::pair<std::string, DisableTriggers>> undo_;  // what each set() of the transaction has replaced
  DisableTriggers told_;
  uint64_t version_ = 0;  // of the settings, as of replica_
  bool replica_ = false;
};

}  // namespace ddb::pg
