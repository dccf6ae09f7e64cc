// The comments by which stored definitions say what SQLite's grammar cannot. All are a stored format, and only this folder includes
// them (t/0002-layers.t). A name that ends in _begin is followed by a text and `mark_end`.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"

namespace ddb::sql {

constexpr std::string_view mark_end = " */";

// Of tables and columns.
constexpr std::string_view comment_begin = "/* comment: ";  // also of an index
constexpr std::string_view typed_mark = "/* pg types */";
constexpr std::string_view row_type_begin = "/* of type: ", populated_begin = "/* populated: ";
constexpr std::string_view domain_begin = "/* domain ";
constexpr std::string_view key_sequence_begin = "/* sequence: ", key_sequence_comment_begin = "/* sequence comment: ";
constexpr std::string_view key_sequence_mode_begin = "/* sequence mode: ";
constexpr std::string_view expiry_begin = "/* ddb expire after ";
constexpr std::string_view identity_always_mark = "/* identity always */", identity_by_default_mark = "/* identity */";
constexpr std::string_view sequence_cache_begin = "/* cache ", sequence_bytes_begin = "/* bytes ";

// Of expressions.
constexpr std::string_view expression_source_begin = "/* pg: ", default_source_begin = "/* default: ";
constexpr std::string_view label_order_mark = "/* in order */";

// Of constraints and indexes.
constexpr std::string_view full_match_mark = "/* enforced */";
constexpr std::string_view not_valid_mark = "/* not valid */", exceptions_mark = "/* with exceptions */";
constexpr std::string_view deferred_mark = "/* unique when committed */", immediate_mark = "/* or by each statement */";
constexpr std::string_view constraint_mark = "/* constraint */", no_constraint_mark = "/* index */";
constexpr std::string_view equal_nulls_mark = "/* nulls not distinct */";
constexpr std::string_view exclusion_begin = "/* excludes: ";
constexpr std::string_view index_options_begin = "/* declared: ";
constexpr std::string_view key_order_begin = "/* key order: ";  // only outside of ddb (key_order_text.hpp)

// Of foreign keys.
constexpr std::string_view foreign_keys_begin = "/* foreign keys ", set_columns_begin = "/* only: ";

// Of partitions and their triggers.
constexpr std::string_view own_columns_begin = "/* columns: ", own_defaults_begin = "/* defaults: ";
constexpr std::string_view primary_mark = "/* primary */";
constexpr std::string_view trigger_partition_begin = "/* of partition: ", partition_states_begin = "/* in partitions: ";
constexpr std::string_view partition_condition_mark = "/* partition */", partition_key_mark = "/* foreign key */";

// Of views, types, routines, schemas and triggers.
constexpr std::string_view kind_begin = "/* kind: ";
constexpr std::string_view names_outside_begin = "/* without: ";
constexpr std::string_view view_source_begin = "/* query: ", view_binding_begin = "/* bound: ";
constexpr std::string_view view_options_begin = "/* options: ";
constexpr std::string_view definer_mark = "/* as owner */";
constexpr std::string_view trigger_state_begin = "/* trigger ", view_timing_begin = "/* for the statement: ";
constexpr std::string_view trigger_source_begin = "/* ", rule_source_begin = "/* rule: ";

// Of a table in FROM, or one that is changed. These are for the statement that runs.
constexpr std::string_view view_path_begin = "/* through ";
constexpr std::string_view locked_mark = "/* locked */";

/// Stands directly before a mark in a text that leaves ddb (mark_seals.hpp).
constexpr std::string_view mark_seal = "/*ddb*/";
/// All marks but the expiry rule, which clients may write, and a trigger's source, which only its place tells.
// clang-format off
constexpr std::array sealed_marks{
    comment_begin, typed_mark, row_type_begin, populated_begin, domain_begin, key_sequence_begin, key_sequence_comment_begin,
    key_sequence_mode_begin, identity_always_mark, identity_by_default_mark, sequence_cache_begin, sequence_bytes_begin,
    expression_source_begin, default_source_begin, label_order_mark, full_match_mark, not_valid_mark, exceptions_mark,
    deferred_mark, immediate_mark, constraint_mark, no_constraint_mark, equal_nulls_mark, exclusion_begin, index_options_begin,
    key_order_begin, foreign_keys_begin, set_columns_begin, own_columns_begin, own_defaults_begin, primary_mark,
    trigger_partition_begin, partition_states_begin, partition_condition_mark, partition_key_mark, kind_begin,
    names_outside_begin, view_source_begin, view_binding_begin, view_options_begin, definer_mark, trigger_state_begin,
    view_timing_begin, rule_source_begin, view_path_begin, locked_mark};
// clang-format on

/// The block comments of SQL, or of a part of it that begins outside of a token. What literals, names and line comments hold is none.
std::vector<std::string_view> comments_in(std::string_view sql);
/// The first of them that begins with `mark`, as a part of `sql`; empty: there is none.
std::string_view find_mark(std::string_view sql, std::string_view mark);
inline bool has_mark(std::string_view sql, std::string_view mark) { return !find_mark(sql, mark).empty(); }
/// What stands between `begin` and `mark_end`, still escaped; nullopt: there is no such mark.
std::optional<std::string_view> mark_text(std::string_view sql, std::string_view begin);
/// Returns mark_text() of the comments between a token and the next.
std::optional<std::string_view> mark_text_behind(const ParsedStatement& s, size_t token, std::string_view begin);
/// The spaces and comments between a token and the next one; empty if either is missing.
std::string_view gap_behind(const ParsedStatement& s, size_t token);
/// The statement with this mark in that gap, in place of an earlier one. An empty text removes the mark.
std::string with_mark_behind(const ParsedStatement& create, size_t token, std::string_view begin, std::string_view text);

/// Returns a space and a mark with these texts; nothing if there are none.
std::string list_mark(std::string_view begin, const std::vector<std::string>& texts);
std::string map_mark(std::string_view begin, const std::map<std::string, std::string>& texts);
/// Returns the texts that list_mark() or map_mark() was given.
std::vector<std::string> list_in_mark(std::string_view sql, std::string_view begin);
std::map<std::string, std::string> map_in_mark(std::string_view sql, std::string_view begin);

/// Any text in a form that neither ends a comment nor begins another one.
std::string escaped_for_mark(std::string_view text);
/// The text that escaped_for_mark() was given.
std::string unescaped_from_mark(std::string_view escaped);

}  // namespace ddb::sql
