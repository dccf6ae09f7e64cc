// What PostgreSQL's functions and catalogs say about the session that asks.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "env/meta.hpp"
#include "gateway/activity.hpp"
#include "pg/catalog/advisory_locks.hpp"
#include "pg/catalog/settings.hpp"
#include "proto/range.hpp"
#include "sql/parse/answer.hpp"
#include "sql/parse/schema.hpp"
#include "sql/write/routines.hpp"

struct sqlite3;

namespace ddb::keeper {
struct MeasuredSpace;
}

namespace ddb::sql {
struct SessionDefaults;
}

namespace ddb::pg {

struct Cursor {
  std::string name;
  std::string statement;
  bool hold = false;
  bool binary = false;
  bool scrolls = false;
};

/// A prepared statement of the client's.
struct Prepared {
  std::string name;
  std::string statement;
  std::vector<uint32_t> parameter_types;
  bool by_sql = false;  // PREPARE, and not the protocol
};

using gateway::Activity;
using gateway::Awaits;

struct Environment {
  Settings* settings = nullptr;
  std::function<std::shared_ptr<const sql::Schema>()> schema;  // as far as the client may know of it (SE9)
  std::function<std::shared_ptr<const sql::Schema>()> whole_schema;
  std::string user;
  std::string login = {};  // who he was before SET ROLE; empty: the same
  std::string database;
  uint32_t process = 0;
  int64_t transaction_microseconds = 0;  // since 1970: now(), one for a transaction
  int64_t statement_microseconds = 0;    // the same for the client's statement; zero: that of the transaction
  std::function<int64_t()> unix_microseconds;
  AdvisoryLocks* locks = nullptr;
  std::function<sql::SqlResult<void>(std::string channel, std::string payload)> notify = {};
  std::function<Result<std::vector<std::string>>()> databases = {};  // names that clients can ask for; nullptr: all mean the same
  env::Meta* cluster = nullptr;                          // where session_defaults.hpp has what it keeps; nullptr: nowhere
  std::function<std::vector<Cursor>()> cursors = {};     // that are open
  std::function<std::vector<Prepared>()> prepared = {};  // with names
  uint64_t role = sql::everybody;                        // whose rights the client has; everybody: all
  std::function<std::vector<Activity>()> activity = {};  // of all clients of all gateways
  std::function<Result<std::vector<proto::RowLock>>(bool awaited)> row_locks = {};  // as LockContext's
  std::function<void()> note_lock = [] {};                                          // the statement has taken an advisory lock
  std::function<void()> note_effect = [] {};                                        // as sql::Session's
  std::function<Result<Timestamp>()> snapshot = {};                                 // as sql::Session's
  /// Interrupts what one of them runs, or ends its connection. False: there is none of this process.
  std::function<bool(uint32_t process, bool ends)> signal = {};
  std::function<std::shared_ptr<const sql::Access>()> access = {};  // the roles; may be empty, and give nullptr: there are none
  /// Of all gateways, added up; and a call that has them forget it.
  std::function<std::vector<gateway::StatementTotals>()> statements = {};
  std::function<void()> reset_statements = [] {};
  sql::Routines* routines = nullptr;                        // calls users' functions
  bool is_dry_pass = false;                                 // sql::TriggerPass::dry
  std::function<std::string()> query = {};                  // the text of the client's statement
  std::function<std::vector<std::string>()> channels = {};  // that the client listens to
  std::function<int64_t()> trigger_depth = [] { return 0; };
  /// Of a database, or of all without a name; measured once for a statement.
  std::function<const keeper::MeasuredSpace&(const std::string& database)> space = {};
  /// The committed schema of a database, or of this one without a name; nullptr: it cannot be opened. May suspend the caller.
  std::function<std::shared_ptr<const sql::Schema>(const std::string& database)> committed_schema = {};
  /// Applies the ALTER ROLE and ALTER DATABASE ... SET of the open transaction to the committed settings.
  std::function<void(std::vector<sql::SessionDefaults>&)> edit_defaults = {};
  /// For WHERE CURRENT OF: a part of the key of the row of this table that the cursor is on. 34000, 24000.
  std::function<sql::SqlResult<codec::Value>(const std::string& cursor, const std::string& table, size_t part)> current_key = {};
};

/// Adds version(), now() and their like to a connection. `environment` must outlive it.
Result<void> add_functions(sqlite3* db, Environment* environment);
/// Whether one of them only converts its argument, the same way throughout a statement.
bool is_steady_cast(std::string_view function);
/// Adds pg_class and the other catalogs that clients read. `has_present_schema` is as sql::Session's, and is given only for the connection that
/// runs the client's statements.
Result<void> add_catalogs(sqlite3* db, Environment* environment, std::function<bool()> has_present_schema = {});

}  // namespace ddb::pg
