// What a statement knows of the functions that users define.
//
// A call is written as pg_call('name(types)', kinds, arguments...), which the session passes to pg/routine. `kinds` is empty, or says what
// polymorphic types and a column definition list have come to: see kinds_text(). An index or a generated column is also computed without a
// session, so there it is pg_immutable('name(types)', definitions, kinds, arguments...). An aggregate is
// pg_call_agg(), of pg/function/functions_sorted.cpp. All are a stored format.
#pragma once

#include <array>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "pg/query/tree/type_rules.hpp"

namespace ddb::pg::queries {

constexpr std::string_view immutable_call_function = "pg_immutable";

struct Callee {
  struct Column {
    std::string name;           // may be empty
    std::string type;           // in PostgreSQL's words
    std::string fallback = {};  // of DEFAULT; empty: it has to be given
  };

  /// Of CREATE AGGREGATE. Functions have their stored names.
  struct Aggregate {
    std::string step;
    std::string state;  // its type
    std::optional<std::string> initial = {};
    std::string final = {};    // empty: the state is the result
    bool final_extra = false;  // it also gets a NULL for each argument
  };

  std::string name = {};
  std::vector<Column> arguments = {};  // that are given: IN, INOUT, VARIADIC
  std::vector<Column> columns = {};    // RETURNS TABLE (...), OUT, INOUT
  std::string returns = {};            // "trigger", "integer"; empty: RETURNS TABLE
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
  std::string modes = {};  // a letter for each argument and result column, as pg_proc.proargmodes has it: i, o, b, v, t
  std::optional<Aggregate> aggregate = {};  // then `body` computes the next state from the state and the arguments
  bool restricted = false;                  // not everybody may call it
  std::vector<std::string> closure = {};    // of a call that needs no session: the definitions of all that it may run

  /// "trim_title(text)"
  std::string stored_name() const;
};

/// What the polymorphic types of one call stand for: anyelement, anycompatible, anyrange and anycompatiblerange.
using Polymorphs = std::array<Kind, 4>;

bool is_polymorphic(std::string_view type);
bool is_polymorphic_array(std::string_view type);
/// Returns the place in Polymorphs of the type's element, or with `range` of the range itself.
size_t polymorph_of(std::string_view type, bool range = false);
/// The expression that calls a function of an aggregate with $1 and so on. PostgreSQL's own for operators, such as int4pl, give way to those.
std::string aggregate_part(const std::string& function, size_t arguments);
/// Without what is true only of a table's column or of one value.
Kind variable_kind(Kind kind);
/// Kinds with their names and fields, as an array; and back.
std::string kinds_text(std::span<const NamedKind> kinds);
std::vector<NamedKind> kinds_of(std::string_view text);

}  // namespace ddb::pg::queries
