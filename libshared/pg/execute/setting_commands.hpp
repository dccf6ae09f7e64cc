// SET, RESET and SHOW.
#pragma once

#include <string>

#include "pg/execute/receiver.hpp"
#include "pg/session/transaction.hpp"

namespace ddb::pg {

/// The column name of SHOW: PostgreSQL's spelling of the setting.
std::string shown_setting(const Settings& settings, const std::string& name);

/// Of one session. Not thread-safe. Errors may also be thrown (define/refusals.hpp).
class SettingCommands {
 public:
  SettingCommands(Settings& settings, SqlConnection& connection, Transaction& transaction, Notices& notices)
      : settings_{settings}, connection_{connection}, transaction_{transaction}, notices_{notices} {}

  Tag set(const SetCommand& command, bool alone);
  Tag set_transaction(const SetTransactionCommand& command);
  Tag set_constraints(const ConstraintsCommand& command);
  Tag reset(const ResetCommand& command, bool alone);
  Tag show(const ShowCommand& command, Receiver& rows);

 private:
  Settings& settings_;
  SqlConnection& connection_;
  Transaction& transaction_;
  Notices& notices_;
};

}  // namespace ddb::pg
