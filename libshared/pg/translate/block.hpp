// PL/pgSQL as a program, one step after the other: what DO holds, and functions and triggers that no expression says (plpgsql.hpp).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/type/error.hpp"

namespace ddb::pg {

struct BlockStep;

/// Steps that run while a condition holds, or because it does.
struct Branch {
  std::string condition;  // empty: it does
  std::vector<BlockStep> steps;
};

/// [<<label>>] [DECLARE ...] BEGIN ... [EXCEPTION WHEN ...] END
struct Block {
  struct Variable {
    std::string name;
    std::string type;   // in PostgreSQL's words, "t.a%TYPE"; empty: a record
    std::string value;  // an expression; empty: NULL
  };
  struct Handler {
    std::vector<std::string> states;  // SQLSTATEs; empty: all but a cancelled statement
    std::vector<BlockStep> steps;
  };
  std::string label;
  std::vector<Variable> variables;
  std::vector<BlockStep> steps;
  std::vector<Handler> handlers;
  /// #variable_conflict, of the outermost one: what a name means that is both a variable and a column.
  enum class Conflicts : uint8_t { error, use_variable, use_column };
  Conflicts conflicts = Conflicts::error;
};

struct BlockStep {
  enum class Kind : uint8_t {
    statement,  // text
    execute,    // what the expression `text` says
    assign,     // the expression `text`
    choose,     // the first of `branches`
    loop,       // the sole branch, as long as its condition holds
    count,      // the same for each number from `text` to arguments[0] by arguments[1]; reverse: down
    rows,       // the same for each row of the query `text`; dynamic: of what it says
    elements,   // the same for each element of the array `text`
    leave,      // EXIT label, if the condition `text` holds
    repeat,     // CONTINUE
    raise,      // text: its format
    block,
    finish,    // RETURN, of the expression `text` if there is one
    give,      // RETURN NEXT, the same
    give_all,  // RETURN QUERY, of the query `text`; dynamic: of what it says
    diagnose   // GET [STACKED] DIAGNOSTICS: of `arguments`, one for each of `into`
  };
  Kind kind = Kind::statement;
  std::string text = {};
  std::vector<std::string> into = {};  // variables, "record.field"
  bool strict = false;                 // exactly one row
  bool reverse = false;
  bool dynamic = false;
  std::vector<std::string> arguments = {};  // expressions: of USING, and of RAISE
  std::vector<Branch> branches = {};
  std::string label = {};
  std::string level = {};     // of RAISE, in lower case; empty: the error that a handler has
  std::string sqlstate = {};  // the same
  std::string hint = {};      // an expression
  std::string detail = {};    // an expression
  std::shared_ptr<Block> block = {};
};

struct DoCommand {
  std::shared_ptr<const Block> block;
};

/// A function's body. 42601.
SqlResult<std::shared_ptr<const Block>> block_of(std::string_view body);

/// The SQLSTATE of a condition's name, as unique_violation; empty: there is none of this name.
std::string_view state_of(std::string_view condition);

/// A text in which variables are written as `value` says them; nullopt: the name is no variable's. `field` is empty, or stands behind it;
/// "*": all of them, "{}": the same with AS and their names, "?" and "!": whether a record IS NULL, and IS NOT NULL. Parameters are variables
/// called "$1". `offset`: of the name in the text.
using VariableText = std::function<std::optional<std::string>(const std::string& name, const std::string& field, size_t offset)>;
std::string with_variables(std::string_view text, const VariableText& value);

}  // namespace ddb::pg
