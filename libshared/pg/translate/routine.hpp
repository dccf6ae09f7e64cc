// Functions that clients define. Like a type (enumeration.hpp) one is a view to SQL, called "trim_title(text)", that holds its definition.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "pg/parse/tree.hpp"
#include "pg/type/error.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

struct Routine {
  struct Column {
    std::string name;           // may be empty
    std::string type;           // in PostgreSQL's words
    std::string fallback = {};  // of DEFAULT; empty: it has to be given
  };

  std::string name = {};
  std::vector<Column> arguments = {};  // that are given: IN, INOUT, VARIADIC
  std::vector<Column> columns = {};    // RETURNS TABLE (...), OUT, INOUT
  std::string shown = {};              // all arguments as PostgreSQL shows them: a integer, OUT c integer
  bool table = false;                  // RETURNS TABLE
  std::string returns = {};            // "trigger", "integer"
  bool rows = false;                   // SETOF, or TABLE
  bool procedure = false;
  bool variadic = false;      // the last argument takes all that follow, as an array
  std::string language = {};  // sql, plpgsql
  std::string body = {};
  std::string definition = {};                                     // the whole CREATE FUNCTION
  std::vector<std::pair<std::string, std::string>> settings = {};  // that its calls run with, of SET clauses: name and value
  bool strict = false;                                             // it returns NULL, or no rows, if an argument is NULL
  char volatility = 'v';                                           // as pg_proc has it: i, s or v
  bool definer = false;                                            // SECURITY DEFINER
  std::vector<Column> declared = {};                               // all arguments and result columns
  std::string modes = {};  // a letter for each of these, as pg_proc.proargmodes has it: i, o, b, v, t
  bool numbered = false;   // `body` refers to arguments only as $1, $2...

  /// Of CREATE FUNCTION or PROCEDURE, whose names are the stored ones. 42601, 42P13, 0A000.
  static SqlResult<Routine> read(std::string definition);

  /// "trim_title(text)"
  std::string stored_name() const;
  std::string create_text() const;
  /// "integer, text": the same for all spellings of its arguments' types.
  std::string signature() const;
  /// Some of its settings may change what it answers, so that it has to run by itself.
  bool minds_settings() const;

  static std::optional<Routine> of(const sql::View& view);
  /// That may be given so many arguments, those that only their types tell apart too. One in SQL is `numbered` if a name in it is not what it seems.
  static std::vector<Routine> all(const sql::Schema& schema, std::string_view name, size_t arguments);
  /// The first of them; nullopt: there is none.
  static std::optional<Routine> find(const sql::Schema& schema, std::string_view name, size_t arguments);
};

/// The stored name of the function that a list of names means, whether there is one or not. `path`: as Reading has it.
std::string routine_name(const Node& names, const sql::Schema& schema, const std::optional<std::vector<std::string>>& path);
/// It changes rows, or does something else that must happen as often as it is called.
bool has_effects(const Routine& routine);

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
  };
  std::string tag;  // DROP FUNCTION, PROCEDURE or ROUTINE
  std::vector<Name> names;
  bool if_exists = false;
  bool cascades = false;
};
/// CREATE TRIGGER ... EXECUTE FUNCTION
struct TriggerCommand {
  std::string name;
  std::string table;
  std::string timing;                    // BEFORE, AFTER, INSTEAD OF
  std::vector<std::string> events = {};  // of "INSERT", "DELETE" and "UPDATE OF a, b", in this order
  std::string condition = {};            // of WHEN; empty: none
  std::string function;
  std::vector<std::string> arguments = {};  // TG_ARGV
  std::string definition;
  bool replaces = false;
  bool each_row = true;  // false: FOR EACH STATEMENT

  /// As Routine::read().
  static SqlResult<TriggerCommand> read(std::string definition);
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
  bool instead = false;
  bool replaces = false;
};
/// DROP RULE [IF EXISTS] name ON table
struct DropRuleCommand {
  std::string name;
  std::string table;
  bool if_exists = false;
};

/// What CREATE TRIGGER said, which the trigger holds; nullopt: it calls no function.
std::optional<TriggerCommand> trigger_command(const sql::Trigger& trigger);

using RoutineCommand =
    std::variant<FunctionCommand, DropFunctionCommand, TriggerCommand, DropTriggerCommand, RuleCommand, DropRuleCommand>;

/// Of a body. Read without the types of the arguments, coalesce($1, $2) is a text, so the type of its result says nothing.
bool has_numbered_parameter(std::string_view statement);

}  // namespace ddb::pg
