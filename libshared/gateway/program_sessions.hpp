// Lists the sessions of a program that runs SQL without a server, such as a script, among those of the gateways.
//
//   metadata key                           value
//   activity/program/<program>/<session>   its Activity; under the lease that the program has on the session's database
//
// PS1. A session is written only once it has lasted half a second, by a timer. So a short script sends nothing for it.
// PS2. A program has no port, and those who look must not write. So it writes again by itself: each second while a statement or a
//      transaction lasts and has changed, and otherwise once a minute at most. Shorter work is not shown, since a record of it would
//      look like long work until the next one.
// PS3. The oracle's log keeps what is written, though nobody has asked for it. So a statement loses its constants and comments, and the
//      program's arguments are left out.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "client/oracle_client.hpp"
#include "env/meta.hpp"
#include "gateway/activity.hpp"
#include "net/loop.hpp"

namespace ddb::sql {
class Session;
}

namespace ddb::gateway {

class OpenDatabase;

/// How a session obeys `ddb-route end`. Both are called on the loop, and must not suspend the caller.
struct SessionControl {
  /// Is called again each second until the session is gone, or has called `done`; then it goes on as a new one.
  std::function<void(const std::function<void()>& done)> end;
  /// Empty: sql::Session::interrupt().
  std::function<void()> cancel{};
};

/// For a tool, which has nothing else to do: it says why on stderr, and ends as SIGTERM ends it.
SessionControl ending_the_process();

/// Belongs to one loop and its thread. Nothing here waits.
class ProgramSessions {
 public:
  /// `oracle` outlives it. `control`: of sessions that get no other.
  ProgramSessions(client::OracleClient& oracle, SessionControl control);
  ~ProgramSessions();  // no session may be left
  ProgramSessions(const ProgramSessions&) = delete;
  ProgramSessions& operator=(const ProgramSessions&) = delete;

  /// Gives the session a number, and lists it as long as it lives. `database` outlives it.
  void add(sql::Session& session, const OpenDatabase& database);
  /// Of a session that was added.
  void control(const sql::Session& session, SessionControl control);

 private:
  class Member;

  void tick_later();
  void tick();
  void find_lease(uint32_t number);
  void write(uint32_t number, LeaseId lease);
  void remove_records();
  void watch(Revision from);
  void heard(BytesView question);
  Bytes key_of(uint32_t number) const;

  client::OracleClient& oracle_;
  const SessionControl control_;
  const Bytes prefix_;  // of its keys
  std::map<uint32_t, Member*> members_;
  std::set<uint32_t> gone_;  // sessions that have ended, and may have a record
  size_t requests_ = 0;      // under way; no tick begins others meanwhile, so that they cannot overtake these
  std::vector<client::OracleClient::WatchId> watches_;
  net::Timer timer_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // answers may come later than the destructor
};

/// The sessions of all programs, as they were last written. `meta` is the cluster's. Errors: of env::Meta.
Result<std::vector<Activity>> read_program_sessions(env::Meta& meta);

}  // namespace ddb::gateway
