// Functions, procedures, aggregates and triggers that clients define, read from their stored sources.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "pg/parse/tree.hpp"
#include "pg/query/tree/callee.hpp"
#include "pg/type/error.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

struct Routine : queries::Callee {
  std::string shown;             // all arguments as PostgreSQL shows them: a integer, OUT c integer
  bool table = false;            // RETURNS TABLE
  std::vector<Column> declared;  // all arguments and result columns, as `modes` has them

  /// For PostgreSQL's planner. They mean nothing here, but catalogs and dumps show them.
  /// LEAKPROOF is left out: any role may write it here, and in PostgreSQL it lets a function see rows that policies hide.
  struct Hints {
    double cost = 100;
    double rows = 1000;   // if it returns a set
    char parallel = 'u';  // as pg_proc has it: s, r or u
  };
  Hints hints = {};

  /// Of CREATE FUNCTION, PROCEDURE or AGGREGATE, whose names are the stored ones. 42601, 42P13, 0A000.
  static SqlResult<Routine> read(std::string definition);

  /// FUNCTION, PROCEDURE or AGGREGATE.
  std::string kind() const { return aggregate ? "AGGREGATE" : procedure ? "PROCEDURE" : "FUNCTION"; }
  /// Of an aggregate: the function that takes the state and the arguments, and returns the next state.
  Routine transition() const;
  sql::RoutineDescriptor descriptor() const { return {definition, definer}; }
  /// "integer, text": the same for all spellings of its arguments' types.
  std::string signature() const;

  static std::optional<Routine> of(const sql::SchemaObject& view);
  /// The one of this name that takes no arguments, as a trigger's does; nullopt: there is none.
  static std::optional<Routine> find(const sql::Schema& schema, std::string_view name);
};

/// The stored name of the function that a list of names means, whether there is one or not. `path`: as Reading has it.
std::string routine_name(const Node& names, const sql::Schema& schema, const std::optional<std::vector<std::string>>& path);
/// All that have that name.
std::vector<queries::Callee> routines_named(const Node& names, const sql::Schema& schema,
                                            const std::optional<std::vector<std::string>>& path);

/// a integer, b text
std::string shown_columns(const std::vector<Routine::Column>& columns);

/// CREATE [OR REPLACE] FUNCTION.
struct FunctionCommand {
  Routine routine;
  bool replaces = false;
};
/// DROP FUNCTION [IF EXISTS] f, g(int) [CASCADE]
struct DropFunctionCommand {
  struct Name {
    std::string name;
    std::optional<std::string> types;  // as Routine::signature(); nullopt: the only one of that name

    /// The names of the views that hold such functions.
    std::vector<std::string> views_in(const sql::Schema& schema) const;
  };
  std::string tag;  // DROP FUNCTION, PROCEDURE, ROUTINE or AGGREGATE
  std::vector<Name> names;
  bool if_exists = false;
  bool cascades = false;
};
/// CREATE TRIGGER ... EXECUTE FUNCTION
struct TriggerCommand {
  std::string name;
  std::string table;
  std::string timing;                    // BEFORE, AFTER, INSTEAD OF
  std::vector<std::string> events = {};  // of "INSERT", "DELETE", "UPDATE OF a, b" and "TRUNCATE", in this order
  std::string condition = {};            // of WHEN; empty: none
  std::string function;
  std::vector<std::string> arguments = {};  // TG_ARGV
  std::string definition;
  bool replaces = false;
  bool each_row = true;  // false: FOR EACH STATEMENT
  bool deferrable = false;
  bool deferred = false;
  std::string old_table = {}, new_table = {};  // of REFERENCING; empty: none
  bool condition_calls = false;                // a function that is not built in
  std::vector<std::string> columns = {};       // of UPDATE OF

  struct RowField {
    bool is_new = false;
    std::string column = {};  // "*": the whole row
  };
  std::vector<RowField> row_fields = {};  // that the condition reads; this and `columns` have the names of `definition`

  bool has_transitions() const { return !old_table.empty() || !new_table.empty(); }

  /// As Routine::read().
  static SqlResult<TriggerCommand> read(std::string definition);
  /// The trigger of SQLite's that stands for one of its events. It holds the definition, and fails if SQLite runs it (RT4).
  std::string create_text(const std::string& event, bool temporary) const;
  /// create_text() for the event and state of this stored trigger.
  std::string text_in_place_of(const sql::Trigger& trigger) const;
  /// Returns the condition with this number for NEW.tableoid and OLD.tableoid, which the rows lack as variables.
  std::string condition_with(int64_t tableoid) const;
};
/// DROP TRIGGER [IF EXISTS] name ON table
struct DropTriggerCommand {
  std::string name;
  std::string table;
  bool if_exists = false;
};

/// CREATE RULE: a trigger of SQLite's, whose steps are the rule's statements.
struct RuleCommand {
  std::string name;
  std::string table;
  std::string event;      // INSERT, UPDATE, DELETE
  std::string condition;  // of WHERE; empty: none
  std::vector<std::string> statements;
  std::vector<std::string> actions;  // the same as the client has written them, with NOTIFY and RETURNING
  bool instead = false;
  bool replaces = false;
};
/// DROP RULE [IF EXISTS] name ON table
struct DropRuleCommand {
  std::string name;
  std::string table;
  bool if_exists = false;
};

/// What CREATE TRIGGER said, which the trigger holds, with the present names of the columns in its condition; nullopt: it calls no function.
std::optional<TriggerCommand> trigger_command(const sql::Trigger& trigger);

/// One of PostgreSQL's own trigger functions, written in PL/pgSQL. nullopt: the trigger names none of them, or gives too few arguments.
std::optional<Routine> built_in_trigger(const TriggerCommand& trigger);

using RoutineCommand =
    std::variant<FunctionCommand, DropFunctionCommand, TriggerCommand, DropTriggerCommand, RuleCommand, DropRuleCommand>;

}  // namespace ddb::pg
