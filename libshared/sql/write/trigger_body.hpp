// Triggers in SQLite's dialect, and so PostgreSQL's rules, taken apart to run statement by statement.
//
// SQLite runs a trigger within the write that fires it, where no program can write (RT2). So the executor runs those that may lead to one.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sql/parse/head.hpp"

namespace ddb::sql {

struct Schema;
struct Trigger;

/// The first argument of "$raise"(), which stands for RAISE().
enum class Raise : uint8_t { abort, ignore, fail, rollback };

/// SQLite allows no RETURNING in a trigger. So that of a rule is stored behind its change, as SELECT list FROM table WHERE <this>.
constexpr std::string_view rule_returning_guard = "'returning' IS NULL";

struct TriggerBody {
  /// OLD.column or NEW.column.
  struct Field {
    bool is_new = false;
    std::string column;
  };
  struct Step {
    StatementKind kind = StatementKind::select;
    std::string verb;           // of INSERT and UPDATE, with its conflict clause; otherwise empty
    std::string rest;           // behind that
    std::vector<Field> fields;  // of its parameters
    bool returns = false;       // the rows for the RETURNING of the statement that a rule replaces
  };

  /// `is_hidden`: a temporary table has the name of this stored one.
  TriggerBody(const Trigger& trigger, const Schema& schema, const std::function<bool(const std::string&)>& is_hidden);

  bool is_rule = false;
  bool is_temporary = false;  // no rights have been checked for it
  bool is_before = true;      // or INSTEAD OF
  bool replaces = false;      // a rule with DO INSTEAD and no condition: its last step of the same kind tells the number of rows
  std::optional<Step> condition;  // a query that has a row if WHEN holds
  std::vector<Step> steps;
};

/// The tables and views, in lower case, whose triggers in SQLite's dialect the executor has to run. It runs all of them or none, so they
/// keep their order. `with_programs`: the same of those that have programs. `bodies`: all other triggers.
std::set<std::string> relations_with_bodies(const Schema& schema, const std::set<std::string>& with_programs,
                                            const std::vector<const Trigger*>& bodies);

}  // namespace ddb::sql
