// User statements turned into what runs on the stages, with every offset traceable to the user's text.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/edits.hpp"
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

/// What an INSERT, UPDATE or DELETE becomes.
struct RewrittenDml {
  Edits edits;        // make the text that runs on the stage
  std::string load;   // UPDATE, DELETE: SELECT that pages the rows in; else empty
};

/// sqlite_schema and sqlite_master become "$schema"; INDEXED BY an index that exists goes: read tables choose themselves.
void replace_names(const ParsedStatement& s, const Schema& schema, Edits& edits);
/// "t NOT INDEXED" in a query becomes the read table of t that takes no index, under t's name.
void replace_not_indexed(const ParsedStatement& s, const Schema& schema, Edits& edits);
/// The first name that only rewritten statements may use.
std::optional<Token> internal_name(const ParsedStatement& s, const Schema& schema);

/// Where the statement stands: a trigger's body has no aliases and no WITH.
enum class Place : uint8_t { top, trigger };

/// The parts of an UPDATE or DELETE that only its load evaluates (ST4).
struct LoadedOnce {
  struct CommonTable {
    std::string name;
    TokenSpan body;
    size_t width = 0;
  };

  bool rows = false;
  bool values = false;                   // those of SET too, even without FROM
  std::vector<CommonTable> tables = {};  // and these, which RETURNING reads
};

/// `edits`: what number_parameters() and replace_names() did, and in a trigger its statements so far.
RewrittenDml rewrite_dml(const ParsedStatement& s, const Head& head, const Table& table, Edits edits, Place place,
                         const LoadedOnce& once = {});

/// SELECT that pages in the rows of a table that fulfil a condition.
std::string load_rows(const Table& table, const std::string& where);

/// The same with the target renamed and nothing else: for SQLite's own words about a statement that it refuses.
Edits rename_target(const ParsedStatement& s, const DmlHead& head, const Table& table);

/// What the conflicting rows of an INSERT or UPDATE do needs them in the stage before SQLite checks.
bool needs_claims(const DmlHead& head, const Table& table);

/// A statement in a trigger's body: SELECT set_new('column', value), ... . Whoever writes the row has done it before (write/new_values.hpp).
bool sets_new_values(const ParsedStatement& s, TokenSpan statement);

/// The parts of CREATE TRIGGER.
struct TriggerHead {
  bool is_before = false, is_after = false;  // it says so
  StatementKind event = StatementKind::insert;
  std::vector<std::string> columns;  // of UPDATE OF
  TokenSpan instead_of;        // these two words
  TokenSpan table;             // behind ON
  TokenSpan when;              // behind WHEN
  size_t begin = 0;            // BEGIN
  std::vector<TokenSpan> body;  // its statements
};
TriggerHead parse_trigger(const ParsedStatement& s);

/// CREATE TRIGGER as it is installed on a stage, or on a view.
struct RewrittenTrigger {
  std::string text;
  std::vector<uint64_t> writes;  // ids of the tables whose stages its body changes
  std::vector<uint64_t> claims;  // those among them that need_claims()
  std::vector<std::string> views;  // that its body changes
};
RewrittenTrigger rewrite_trigger(std::string_view sql, const Schema& schema);
/// `once`: is asked about each statement of the body.
RewrittenTrigger rewrite_trigger(const ParsedStatement& s, const Schema& schema, const std::function<LoadedOnce(const DmlHead&)>& once);

/// The literal that `part` is. nullopt: an expression, or one that SQLite must judge. `real`: how to read a real number.
std::optional<codec::Value> literal(const ParsedStatement& s, TokenSpan part, const std::function<double(std::string_view)>& real);

/// An INSERT whose values are all literals: one statement with parameters for all of its rows.
struct LiteralInsert {
  std::string text;
  size_t columns = 0;
  std::vector<codec::Value> values;  // row by row
};
/// nullopt: it is not of that kind. `real`: SQLite's own reading of a real number.
std::optional<LiteralInsert> lift_literals(const ParsedStatement& s, const std::function<double(std::string_view)>& real);

}  // namespace ddb::sql
