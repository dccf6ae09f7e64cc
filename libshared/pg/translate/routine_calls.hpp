// Calls of the functions that clients define, and casts to domains. What an expression can say (plpgsql.hpp) is expanded in the statement. Other
// functions run before it, and their results stand in it:
//
//   SELECT next_number('order'), * FROM lines_of(5)   -->   SELECT ($1::int) AS next_number, * FROM (SELECT ... $2 ...) AS lines_of
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/translate/reading.hpp"
#include "pg/translate/routine.hpp"
#include "sql/parse/rewriter.hpp"

namespace ddb::pg {

struct RoutineCall {
  /// Where it stands, and what becomes of it there.
  enum class Place : uint8_t {
    value,   // an expression, or a part of one
    column,  // a result column of its own
    rows,    // the sole result of a query without FROM, of a function that returns rows
    source   // in FROM
  };
  Routine routine;
  std::vector<std::string> arguments;  // expressions of the statement's, one for each of the function's
  Place place = Place::value;
  std::string name = {};                      // of the column, or of the source
  std::vector<Routine::Column> columns = {};  // of a record, as the statement says them: AS x(a int)
  std::string from = {};                      // the sources before it, whose sole row has the columns that it takes
  bool each_row = false;                      // it takes columns of the query
  size_t offset = 0;                          // in the statement: what gives way
  size_t size = 0;
};

/// A query or a change that calls such functions, or CALL.
struct CallsCommand {
  std::string text;        // PostgreSQL's
  bool procedure = false;  // CALL
};

/// Those that run before a query or a change, in the order in which they stand. 0A000: one would have to run for each row; 42725, 42883.
SqlResult<std::vector<RoutineCall>> routine_calls(const Node& root, const Reading& reading);
/// None if the grammar refuses the text.
SqlResult<std::vector<RoutineCall>> routine_calls(std::string_view statement, const sql::Schema& schema,
                                                  const std::optional<std::vector<std::string>>& path = {});

/// Edits of the text that put expressions in place of the outermost calls and casts; others may be within these. nullopt: there is none.
/// 0A000: no expression says what a function does; 42725, 42883, 42P13.
SqlResult<std::optional<sql::Edits>> expanded(const Node& root, const Reading& reading);
/// nullopt also if the grammar refuses the text.
SqlResult<std::optional<sql::Edits>> expanded(std::string_view statement, const sql::Schema& schema,
                                              const std::optional<std::vector<std::string>>& path = {});

/// What a function returns: its columns' names, and their types in PostgreSQL's words.
std::vector<Routine::Column> columns_of(const RoutineCall& call, const sql::Schema& schema);
/// The text in place of a call whose result is parameter `number`: a value, or rows as JSON, an array each. Zero: there is none yet.
std::string stands_for(const RoutineCall& call, const std::vector<Routine::Column>& columns, size_t number);

}  // namespace ddb::pg
