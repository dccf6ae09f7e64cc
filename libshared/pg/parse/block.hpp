// The body of a function, a trigger or DO, as steps for ../routine. Its expressions and statements stay texts, because they are read only
// when they first run. Names are in lower case.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "pg/type/error.hpp"

namespace ddb::pg {

/// #variable_conflict: what a name means that is both a variable and a column.
enum class Conflicts : uint8_t { error, use_variable, use_column };

struct Block;
struct BlockStep;

/// Steps that run while a condition holds, or because it does.
struct Branch {
  std::string condition;  // empty: it does
  std::vector<BlockStep> steps;
};

struct BlockStep {
  enum class Kind : uint8_t {
    statement,  // text; dynamic: what that expression says
    perform,    // the query `text`, without its rows
    assign,     // the expression `text`
    choose,     // the first of `branches`
    loop,       // the sole branch, as long as its condition holds
    count,      // the same for each number from `text` to arguments[0] by arguments[1]; reverse: down
    rows,       // the same for each row of the query `text`; dynamic: of what it says
    elements,   // the same for each element of the array `text`, or for each part with `slice` dimensions
    leave,      // EXIT label, if the condition `text` holds
    repeat,     // CONTINUE
    raise,      // text: its format
    block,
    return_value,  // RETURN, of the expression `text` if there is one
    return_next,   // RETURN NEXT, the same
    return_query,  // RETURN QUERY, of the query `text`; dynamic: of what it says. In SQL: the last statement
    diagnose,      // GET [STACKED] DIAGNOSTICS: of `arguments`, one for each of `into`
    open,          // `cursor`, for the query `text`, or else its own with `arguments`
    fetch,         // from `cursor`, `text` rows in `direction`. Without `into`: MOVE
    close
  };
  enum class Direction : uint8_t { forward, backward, absolute, relative };
  Kind kind = Kind::statement;
  std::string text = {};
  std::vector<std::string> into = {};  // variables, "record.field"
  bool strict = false;                 // exactly one row
  bool reverse = false;
  bool dynamic = false;
  bool stacked = false;
  size_t slice = 0;
  Direction direction = Direction::forward;
  std::string cursor = {};
  std::vector<std::string> arguments = {};  // expressions: of USING, of RAISE, of a cursor
  std::vector<Branch> branches = {};
  std::string label = {};
  std::string level = {};                                         // of RAISE; empty: the error that a handler has
  std::vector<std::pair<std::string, std::string>> options = {};  // of RAISE: name and expression
  std::shared_ptr<Block> block = {};
};

/// [<<label>>] [DECLARE ...] BEGIN ... [EXCEPTION WHEN ...] END
struct Block {
  struct Variable {
    std::string name;
    std::string type = {};   // in PostgreSQL's words, "t.a%TYPE"; empty: that of its value
    std::string value = {};  // an expression; empty: NULL
    bool constant = false;
    bool not_null = false;
    std::string alias = {};                // ALIAS FOR this one
    std::string query = {};                // of a bound cursor
    std::vector<Variable> arguments = {};  // the same
  };
  struct Handler {
    std::vector<std::string> states;  // SQLSTATEs; an empty one: OTHERS
    std::vector<BlockStep> steps;
  };
  std::string label = {};
  std::vector<Variable> variables = {};
  std::vector<BlockStep> steps = {};
  std::vector<Handler> handlers = {};
  Conflicts conflicts = {};  // of the outermost one
};

struct DoCommand {
  std::shared_ptr<const Block> block;
};

/// Of PL/pgSQL. 42601 and others.
SqlResult<std::shared_ptr<const Block>> block_of(std::string_view body);
/// Of a function in SQL. `returns`: the rows of its last statement.
std::shared_ptr<const Block> block_of_statements(std::string_view body, bool returns);
/// True if the text of a step begins with CREATE, DROP or their like.
bool begins_definition(std::string_view text);

/// The SQLSTATE of a condition's name, as unique_violation; empty: there is none of this name.
std::string_view state_of(std::string_view condition);

}  // namespace ddb::pg
