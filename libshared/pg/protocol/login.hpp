// The start of a conversation: the client names its role, database and settings, and proves who it is.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "pg/protocol/output.hpp"
#include "pg/session/monitor.hpp"

namespace ddb::pg {

/// A client that is refused gets a goodbye. Not thread-safe; calls may suspend the caller.
class Login {
 public:
  Login(SessionState& state, Monitor& monitor, Output& output) : state_{state}, monitor_{monitor}, output_{output} {}

  void start(const Startup& message);
  void prove(const PasswordMessage& message);
  bool awaits_password() const { return !welcomed_ && (scram_ || hash_answer_); }
  /// The client has logged in.
  bool welcomed() const { return welcomed_; }
  /// It has been told all but ReadyForQuery. True only once.
  bool take_ready() { return std::exchange(ready_, false); }

 private:
  void turn_away(const SqlError& error) { output_.say_goodbye(error.sqlstate, error.error.message); }
  void log_in();
  void let_in(const Result<std::string>& proof);
  void welcome(uint64_t role);
  SqlResult<void> begin_with_defaults(std::vector<std::string>& refused);
  SqlResult<bool> connect_to(const std::string& name);

  SessionState& state_;
  Monitor& monitor_;
  Output& output_;
  std::set<std::string> asked_;            // settings that the client has named, in lower case
  std::optional<sql::ScramServer> scram_;  // while the client proves itself
  MemoryReservation memory_{MemoryUse::session};
  bool scram_begun_ = false;
  std::optional<std::string> hash_answer_;  // that it has to give, if its role has an MD5 verifier
  bool welcomed_ = false;
  bool ready_ = false;
};

}  // namespace ddb::pg
