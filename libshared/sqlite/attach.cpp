#include <cstdlib>

#include "sqlite/call.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

#define DDB_SQLITE_OWN(result, name, parameters, arguments) .name = ::name,
Calls own{DDB_SQLITE_CALLS(DDB_SQLITE_OWN)};
#undef DDB_SQLITE_OWN

namespace {

bool has_foreign_keys(Connection& connection) {
  Answer answer;
  return connection.run("PRAGMA foreign_keys", {}, answer) && answer.rows() == 1 && std::get<int64_t>(answer.at(0, 0)) != 0;
}

bool configure(sqlite3* db, int option, int on, int* now) {
  auto* const connection = Connection::find(db);
  if (connection == nullptr) return false;
  if (option == SQLITE_DBCONFIG_ENABLE_FKEY) {
    Answer none;
    if (on >= 0) (void)connection->run(on != 0 ? "PRAGMA foreign_keys = ON" : "PRAGMA foreign_keys = OFF", {}, none);
    if (now != nullptr) *now = has_foreign_keys(*connection) ? 1 : 0;
    return true;
  }
  if (on < 0) return false;
  if (option == SQLITE_DBCONFIG_ENABLE_TRIGGER) {
    const bool keys = has_foreign_keys(*connection);
    (void)connection->with_session([&](sql::Session& session) { return session.mind(keys, on != 0); });
  } else if (option == SQLITE_DBCONFIG_DQS_DML || option == SQLITE_DBCONFIG_ENABLE_VIEW ||
             option == SQLITE_DBCONFIG_WRITABLE_SCHEMA) {
    (void)connection->with_inner([&](sqlite3* inner) { ::sqlite3_db_config(inner, option, on, nullptr); });
  }
  return false;
}

}  // namespace

const Calls* attach(const Calls& own_calls) {
  own = own_calls;
  pthread_atfork(hold_handles, release_handles, release_handles);
  (void)std::atexit([] { ClusterClient::leave_all(leave_connections()); });
#define DDB_SQLITE_CALL(result, name, parameters, arguments) .name = call::name,
  static const Calls calls{DDB_SQLITE_CALLS(DDB_SQLITE_CALL).configure = configure};
#undef DDB_SQLITE_CALL
  return &calls;
}

}  // namespace ddb::sqlite
