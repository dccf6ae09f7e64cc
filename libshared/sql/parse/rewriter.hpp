// User statements turned into what runs on the stages, with every offset traceable to the user's text.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// A text made by replacing parts of another, from left to right.
class Edits {
 public:
  explicit Edits(std::string_view original) : original_{original} {}

  /// Text [begin, end) of the original gives way to `text`. Edits may be added in any order; two at one place apply
  /// in the order of adding.
  void replace(size_t begin, size_t end, std::string text);
  void insert(size_t at, std::string text) { replace(at, at, std::move(text)); }
  /// As insert(), but before all that was inserted there so far.
  void insert_first(size_t at, std::string text);
  /// As replace(), but the edits so far that lie in this text go with it, also insertions at its ends.
  void overwrite(size_t begin, size_t end, std::string text);
  bool empty() const { return edits_.empty(); }

  /// The text after all edits. They must not overlap, but for those within a text that a replacement takes away.
  std::string apply();
  /// The original's part [begin, end) after the edits that lie in it.
  std::string apply(size_t begin, size_t end);
  /// Where in the original an offset of the last apply() of the whole comes from: inside a replacement, its start.
  size_t original_offset(size_t offset) const;

 private:
  struct Edit {
    size_t begin;
    size_t end;
    std::string text;
  };
  void sort();

  std::string_view original_;
  std::vector<Edit> edits_;
  bool sorted_ = true;
};

/// The internal names that rewritten statements use, and users may not.
namespace internal {
constexpr std::string_view stage_suffix = "$w";
constexpr std::string_view unindexed_suffix = "$n";        // the read table that takes no index
constexpr std::string_view rowid_function = "\"$rowid\"";  // (table id) -> a fresh rowid
constexpr std::string_view load_function = "\"$load\"";    // (table id, key, row): pages a row in
constexpr std::string_view find_function = "\"$find\"";    // (table id, values of the row's key): the same, where a read table has no room
constexpr std::string_view claim_function = "\"$claim\"";  // (table id, rowid, values...): pages conflicting rows in
constexpr std::string_view live_function = "\"$live\"";    // () -> 1 in the real pass, 2 in the dry pass, 0 while paging in
constexpr std::string_view count_function = "\"$count\"";  // (1): a trigger's statement is over, and changes() is about it; (0): the trigger begins
constexpr std::string_view act_function = "\"$act\"";      // (): foreign keys act on what has changed so far
constexpr std::string_view keep_function = "\"$keep\"";    // (values...) -> 0: passes them to the executor (write/row_change.hpp)
constexpr std::string_view encode_function = "\"$encode\"";  // (values...) -> a row as codec/row.hpp has it
constexpr std::string_view raise_function = "\"$raise\"";  // (kind, message): RAISE() of a trigger that the executor runs (write/trigger_body.hpp)
constexpr std::string_view ahead_function = "pg_ahead";    // (value): it is computed before the query is opened
constexpr std::string_view text_function = "\"$text\"";    // (table id, is a command, rowid): see write/text_writer.hpp
constexpr std::string_view narrow_function = "$narrow";    // (hidden column, condition): see condition/token_conditions.hpp
constexpr std::string_view volatile_function = "$volatile";  // (column, flags): see condition/volatile_calls.hpp
constexpr std::string_view key_column = "$key";            // of a read table, as hidden_name() has it
constexpr std::string_view row_column = "$row";
constexpr std::string_view source_table = "\"$src\"";
constexpr std::string_view schema_table = "\"$schema\"";
constexpr std::string_view sequence_table = "\"$sequence\"";
constexpr std::string_view one_row_table = "$one_row";     // and a number: the row of a change by key
constexpr std::string_view totals_table = "$totals";       // and a number: what ranges have added up for one plan
constexpr std::string_view parents_prefix = "$parent";     // of what finds the children of many parents (constraint/parent_set.hpp)
constexpr std::string_view beyond_table = "$beyond";       // and a table's id: the table as the other schema of a migration has it
constexpr std::string_view new_values_function = "set_new";  // users may: see write/new_values.hpp
}  // namespace internal

/// t$w, where rows of `table` are changed.
std::string stage_name(std::string_view table);
/// t$w$w, where commands for the full-text table go.
std::string command_stage_name(std::string_view table);
/// A table with as many columns as SQLite takes leaves no room for others beside them.
constexpr size_t columns_max = 2000;
/// Its read table has key_column and row_column.
bool has_key_column(const Table& table);
/// The name under which SQL can give a row of the table its rowid; empty: columns hide all of them or leave no room, or there is none.
std::string rowid_name(const Table& table);
/// Error texts name the user's tables: every "$w" goes.
std::string strip_stage_names(std::string_view message);

/// What an INSERT, UPDATE or DELETE becomes.
struct RewrittenDml {
  Edits edits;        // make the text that runs on the stage
  std::string load;   // UPDATE, DELETE: SELECT that pages the rows in; else empty
};

/// Each ?N that follows the highest so far as a bare one, of the same length: SQLite looks each number up among all others, and many take for ever.
std::string unnumbered(std::string sql);

/// Names of a statement's parameters, numbered by SQLite's rules: ":a", or "" for those without a name.
std::vector<std::string> parameter_names(const ParsedStatement& s);

struct ParameterUse {
  size_t offset = 0;      // bytes
  std::string_view text;  // as it is written, within the statement's text
  size_t number = 0;      // from 1, if SQLite accepts it

  size_t end() const { return offset + text.size(); }
};
/// From left to right.
std::vector<ParameterUse> parameter_uses(const ParsedStatement& s);
/// Replaces each parameter by the text for its number. Where that is empty, the parameter stays as ?N.
std::string with_parameters(std::string_view sql, const std::function<std::string(size_t number)>& text_of);

/// Gives every parameter its number, so that all texts made from the statement share them.
void number_parameters(const ParsedStatement& s, Edits& edits);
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
