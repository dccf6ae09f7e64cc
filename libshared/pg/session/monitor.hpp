// What other sessions see of this one, and what it sees of them: pg_stat_activity and pg_stat_statements.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "pg/session/transaction.hpp"

namespace ddb::pg {

/// Not thread-safe.
class Monitor {
 public:
  /// Gives the environment its views of all gateways.
  Monitor(SessionState& state, const SqlConnection& connection, const Transaction& transaction, Notices& notices);

  /// The client has logged in.
  void open_account();
  gateway::Account& account() { return *account_; }
  void begin_statement(const Statement& statement);
  const std::string& last_statement() const { return last_statement_; }
  /// `active`: a statement runs.
  Activity activity(bool active) const;

 private:
  Awaits awaits() const;
  void show_gateways();
  const keeper::MeasuredSpace& space_of(const std::string& database);
  void warn_of_silence(const Result<void>& asked, const std::vector<std::string>& silent);

  SessionState& state_;
  const SqlConnection& connection_;
  const Transaction& transaction_;
  Notices& notices_;
  std::optional<gateway::Account> account_;
  int64_t connected_at_ = 0;  // microseconds since 1970
  int64_t statement_at_ = 0;
  std::string last_statement_;
  std::optional<std::vector<Activity>> all_clients_;                            // as the running statement has seen them
  std::optional<std::vector<gateway::StatementTotals>> all_statements_;         // likewise
  std::map<std::string, std::shared_ptr<const keeper::MeasuredSpace>> spaces_;  // likewise, by database
};

}  // namespace ddb::pg
