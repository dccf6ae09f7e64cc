// What the passes for stages need to know of tables, changes and triggers. stage_change.hpp and stage_trigger.hpp have the passes.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/internal_names.hpp"
#include "sql/parse/parameters.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// A table with as many columns as SQLite takes leaves no room for others beside them.
constexpr size_t columns_max = 2000;
/// Its read table has key_column and row_column.
bool has_key_column(const Table& table);
/// The name under which SQL can give a row of the table its rowid; empty: columns hide all of them or leave no room, or there is none.
std::string rowid_name(const Table& table);

/// False of a text in an expression, which FROM would take for a name.
bool may_name_object(const ParsedStatement& s, size_t token);
/// The first name that only rewritten statements may use.
std::optional<Token> internal_name(const ParsedStatement& s, const Schema& schema);

/// What the conflicting rows of an INSERT or UPDATE do needs them in the stage before SQLite checks.
bool needs_claims(const DmlHead& head, const Table& table);

/// A statement in a trigger's body: SELECT set_new('column', value), ... . Whoever writes the row has done it before (write/new_values.hpp).
bool sets_new_values(const ParsedStatement& s, TokenSpan statement);

/// The parts of CREATE TRIGGER.
struct TriggerHead {
  bool is_before = false, is_after = false;  // it says so
  StatementKind event = StatementKind::insert;
  std::vector<std::string> columns;  // of UPDATE OF
  TokenSpan instead_of;              // these two words
  TokenSpan table;                   // behind ON
  TokenSpan when;                    // behind WHEN
  size_t begin = 0;                  // BEGIN
  std::vector<TokenSpan> body;       // its statements
};
TriggerHead parse_trigger(const ParsedStatement& s);

/// The literal that `part` is. nullopt: an expression, or one that SQLite must judge. `real`: how to read a real number.
std::optional<codec::Value> literal(const ParsedStatement& s, TokenSpan part,
                                    const std::function<double(std::string_view)>& real);

/// An INSERT whose values are all literals: one statement with parameters for all of its rows.
struct LiteralInsert {
  std::string text;
  size_t columns = 0;
  std::vector<codec::Value> values;  // row by row
};
/// nullopt: it is not of that kind. `real`: SQLite's own reading of a real number.
std::optional<LiteralInsert> lift_literals(const ParsedStatement& s, const std::function<double(std::string_view)>& real);

}  // namespace ddb::sql
