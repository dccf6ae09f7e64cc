// What one client's session is given, and the values that all of its parts share.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "gateway/all_gateways.hpp"
#include "gateway/gate.hpp"
#include "gateway/log_ins.hpp"
#include "pg/catalog/environment.hpp"
#include "pg/catalog/settings.hpp"
#include "pg/session/databases.hpp"
#include "sql/schema_text/stated_identities.hpp"

namespace ddb::pg {

/// What a conversation needs of its surroundings.
struct Surroundings {
  OpenSession open_session;
  SchemaNow schema;
  std::function<int64_t()> unix_microseconds;
  /// Copies what the client is to get, and then may suspend the caller until the client has read of it. False: it is gone.
  std::function<bool(BytesView)> send;
  std::function<void(uint32_t process, uint32_t secret)> cancel;
  /// Calls late() after so many milliseconds, instead of when it was to before; zero: never.
  std::function<void(int64_t)> alarm;
  uint32_t process = 0;
  uint32_t secret = 0;
  LockContext locks = {};
  DatabaseRoom databases = {};
  /// Has hear() called, from then on, for what is notified in this database. May suspend the caller.
  std::function<Result<void>(const LockContext& database)> listen = {};
  gateway::LogIns* log_ins = nullptr;                         // nullptr: nobody has to log in
  std::function<gateway::LoginAttempt()> login_attempt = {};  // as gateway::login_attempt_of()
  std::string isolation = {};                                 // as ServerOptions has it
  gateway::AllGateways* gateways = nullptr;                   // nullptr: it knows of no session or statement
  gateway::Statements* statements = nullptr;                  // nullptr: they are not counted
  /// The roles that there are; may be empty, and give nullptr: none.
  std::function<std::shared_ptr<const sql::Access>()> access = {};
  bool full = false;              // there are too many clients: he is told so, once he has said what he speaks
  gateway::Gate* gate = nullptr;  // nullptr: every statement runs at once
};

struct SessionState {
  explicit SessionState(Surroundings given) : surroundings{std::move(given)}, locks{surroundings.locks, surroundings.process} {}

  /// nullptr: there are none.
  std::shared_ptr<const sql::Access> roles() const { return surroundings.access ? surroundings.access() : nullptr; }

  Surroundings surroundings;
  Settings settings;
  Environment environment;  // what SQL functions see
  AdvisoryLocks locks;
  gateway::LoginAttempt login;
  uint64_t login_role = sql::everybody;  // SET ROLE changes only environment.role
  std::optional<uint64_t> replica_by;    // the role that answers for session_replication_role (SE17); nullopt: the present one
  bool timed_out = false;                // the running statement has exceeded statement_timeout
  /// Statement::identities of the running definitions, and those that their definers have added.
  sql::StatedIdentities identities = {};
};

}  // namespace ddb::pg
