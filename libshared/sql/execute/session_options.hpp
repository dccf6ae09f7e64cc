// What the program that opens a session decides for it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "sql/execute/retry_policy.hpp"
#include "sql/parse/access.hpp"
#include "sql/parse/answer.hpp"
#include "sql/parse/statement_options.hpp"
#include "sql/row/batch_mode.hpp"

struct sqlite3;

namespace ddb::sql {

class Catalog;
class FragmentContext;
class PolicyReader;
class Routines;
class RowWatcher;
struct Column;
struct StatedIdentity;
struct Table;

/// When a key that an INSERT believes absent turns out to exist.
enum class UniqueCheck : uint8_t {
  at_statement,  // the statement fails, as in SQLite: one request per INSERT inside an explicit transaction
  at_commit,     // COMMIT fails: no request before it; for loads that stop at the first error anyway
};

/// What triggers run for, as a statement changes rows.
enum class TriggerPass : uint8_t {
  begins,   // the statement begins, maybe once more: what they have said so far is void
  dry,      // only to learn which rows the statement needs
  changes,  // for good
  ends      // the statement is over; those of a nested one come between its begins and this
};

struct SessionOptions {
  bool foreign_keys = true;
  UniqueCheck unique_check = UniqueCheck::at_statement;  // autocommit statements need no extra request in either
  int attempts_max = default_attempts_max;               // of a transaction that meets conflicts, the first included
  size_t transaction_bytes_max = size_t{4} << 30;  // of keys and values; tables that the transaction has created do not count
  /// Called every millisecond or so of a statement's computing; may suspend the caller, so that others run, and signals
  /// and cancels are heard.
  std::function<void()> yield = {};
  /// Adds functions and read-only tables to the session's own connection; once.
  std::function<Result<void>(sqlite3*)> extend = {};
  /// A table's CREATE TABLE, as this session's DEFAULTs are to be computed: in words of SQLite's and of `extend`.
  std::function<std::string(const Table& table, std::string_view create)> table_text = {};
  /// Returns the SQL that converts a parent's new value for its child's column. If it is set, ON UPDATE CASCADE also follows a key that
  /// only gets another spelling, as in PostgreSQL.
  std::function<std::string(const std::string& value, const Column& from, const Column& to)> assign_cascaded = {};
  /// As `extend`, for what one text alone needs; as often as it is asked.
  std::function<void(sqlite3*, std::string_view sql)> extend_for = {};
  /// Registers an eponymous virtual table in the place of a stand-in (read/virtual_table.hpp), by its name. Empty: stand-ins are views.
  std::function<void(sqlite3*, const std::string& name)> provide_table = {};
  /// Hears of each statement that defines or grants something, or uses a table that asks for it (SE12): its kind and what it is about.
  /// `error`: nullptr if it met none.
  std::function<void(std::string_view tag, std::string_view object, const Error* error)> audit = {};
  /// Foreign keys of temporary tables are kept, and refer to temporary tables alone; else nobody looks at them.
  bool temporary_keys = false;
  /// Only temporary objects can be changed, whatever PRAGMA query_only says.
  bool read_only = false;
  /// True while the client's transaction is READ ONLY, so that nextval() and setval() fail wherever they are called.
  std::function<bool()> in_read_only_transaction = {};
  /// Returns the protocol's own setting, which decides while PRAGMA batches is auto.
  std::function<BatchMode()> batch_mode = {};
  /// Statements say themselves how decimal numbers compare; else see rewrite/decimal_results.hpp.
  bool tells_decimals = false;
  /// Statements convert the values that they store themselves; else see write/typed_values.hpp.
  bool converts_values = false;
  /// A deadlock in an explicit transaction is an error of the statement, as in PostgreSQL; otherwise it is treated as a conflict.
  bool tells_deadlocks = false;
  /// A statement does not see its own changes, as in PostgreSQL (read/statement_snapshot.hpp).
  bool statement_snapshots = false;
  /// TRUNCATE waits for open writers. False: the caller does, with Session::open_writers().
  bool awaits_writers = true;
  /// Told before each pass.
  std::function<void(TriggerPass)> triggers_run = {};
  uint64_t role = everybody;  // whose rights statements have; everybody: all that there are
  Catalog* roles = nullptr;   // of the main database, which has them, if this is another; outlives the session
  /// In place of `roles`: opens the main database when a statement first needs a role. May suspend the caller.
  std::function<Result<Catalog*>()> open_roles = {};
  /// Opens a database by its name, for GRANT ... ON DATABASE. May suspend the caller. nullptr: every name means this one.
  std::function<Result<std::shared_ptr<Catalog>>(const std::string& name)> open_database = {};
  /// True while the client wants PostgreSQL's refusals of what earlier releases have allowed (ddb.strict).
  std::function<bool()> is_strict = {};
  /// Those of the objects that the running statement creates or renames; outlives the session. nullptr: stored names imply them.
  const std::vector<StatedIdentity>* identities = nullptr;
  /// The database was a SQLite file, so PRAGMA foreign_keys needs no rights (SE17).
  bool is_adopted = false;
  RowWatcher* watcher = nullptr;     // outlives the session
  Routines* routines = nullptr;      // the same; nullptr: as make_routines() says
  PolicyReader* policies = nullptr;  // the same; nullptr: statements that row-level security applies to are refused (SE13)
  const FragmentContext* fragment_context = nullptr;  // the same; nullptr: `extend` replaces no function of SQLite
};

}  // namespace ddb::sql
