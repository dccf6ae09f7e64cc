// Stored functions and triggers whose bodies are programs, which a higher room interprets (pg/routine).
//
// A statement calls a function as pg_call('name(types)', ...), or as pg_call_stable() if the function is not VOLATILE. The program runs its
// own statements on the same session, nested in the calling one:
//
//   RT1. A statement does not see what its nested statements write. A nested statement sees all earlier writes, except in a stable
//        function, which sees those from before the calling statement began.
//   RT2. Nothing is written while SQLite runs another write, because SQLite can neither open a savepoint nor keep a new stage then. So a
//        change that calls functions or has BEFORE triggers runs row by row (row_change.hpp). A CHECK can call only programs that read.
//        A trigger in SQLite's dialect that may lead to a program runs between the rows too, statement by statement (trigger_body.hpp).
//   RT3. AFTER triggers run when their statement has written all rows, and its foreign keys have acted. Their WHEN is evaluated before any of them runs.
//   RT4. A session without an interpreter runs the stored text of such a trigger, which fails. So no trigger is ever skipped.
//   RT5. The schema cannot change while SQLite has a cursor open. So a query stops before a call that is marked, makes the call without
//        cursors, and starts again with the result. It does so only while it has had no effect.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sql/bind/effects.hpp"
#include "sql/parse/answer.hpp"
#include "sql/parse/schema.hpp"
#include "sql/parse/statement_options.hpp"
#include "sql/row/spill_list.hpp"

struct sqlite3;

namespace ddb::sql {

class Session;

/// SQLite always runs a trigger of a temporary table. With this before its condition it leaves the trigger to the executor where RT2 needs that.
constexpr std::string_view temporary_trigger_guard = "NOT pg_fires()";
/// (relation): false while a statement skips its rules. It begins the condition of each rule that SQLite runs.
constexpr std::string_view fires_rules_function = "\"$fires_rules\"";
/// RT5: the second argument of a marked pg_call() begins with this, a number for the call, and a blank. The number is negative if the call
/// takes columns.
constexpr std::string_view once_mark = "$once";

enum class Event : uint8_t { insert, update, erase, truncate };
/// The rows that one statement has changed in one table by one event, for REFERENCING.
struct Transitions {
  SpillList old_rows = {}, new_rows = {};  // each row by pack_values()
};

/// One run of a trigger. A row has a value for each column; it is empty if the event has none, or the trigger is for the statement.
struct Firing {
  const Trigger& trigger;
  Event event;
  std::span<const Value> old_row = {};
  std::span<Value> new_row = {};             // a BEFORE or INSTEAD OF trigger may change it
  const Transitions* transitions = nullptr;  // if its Traits ask for them
};

/// Of one session. Calls may suspend the caller, and use the session.
class Routines {
 public:
  struct Traits {
    bool each_row = true;
    bool deferrable = false;    // it runs at the commit after SET CONSTRAINTS ... DEFERRED
    bool deferred = false;      // it does so unless SET CONSTRAINTS says otherwise
    std::string function = {};  // the stored name of what it calls
    bool on_truncate = false;   // SQLite has no such event, so it is stored as a trigger ON DELETE
    bool has_transitions = false;
    bool has_condition = false;
    bool condition_calls = false;  // a user's function, which may read the rows that are written so far
  };

  virtual ~Routines() = default;
  /// Before statements are prepared on `db` for another version of the schema.
  virtual void use_schema(sqlite3* /*db*/, const Schema&) {}
  /// nullopt: SQLite runs this trigger.
  virtual std::optional<Traits> traits_of(const Trigger& trigger) = 0;
  /// Evaluates the trigger's WHEN.
  virtual SqlResult<bool> applies(const Firing& firing) = 0;
  /// Whether the new row of an UPDATE belongs to another partition than the old one. The trigger is any one for rows.
  virtual SqlResult<bool> changes_partition(const Firing&) { return false; }
  /// Returns the id of the innermost partition that a row of the trigger's table belongs to; zero: none.
  virtual SqlResult<uint64_t> partition_of(const Trigger&, std::span<const Value> /*row*/) { return 0; }
  /// Runs the trigger without regard to WHEN. False: a BEFORE or INSTEAD OF trigger skips the row.
  virtual SqlResult<bool> fire(const Firing& firing) = 0;
  /// With the arguments of pg_call().
  virtual SqlResult<Value> call(std::span<const ValueView> arguments) = 0;
};

/// Makes the interpreter of a session whose options name none. The session outlives it.
using RoutinesFactory = std::unique_ptr<Routines> (*)(Session& session);
/// For all sessions of the process, from now on. Any thread.
void use_routines(RoutinesFactory factory);
/// nullptr: there is no factory.
std::unique_ptr<Routines> make_routines(Session& session);

}  // namespace ddb::sql
