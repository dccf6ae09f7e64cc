// The names that rewritten statements use, and users may not.
#pragma once

#include <string>
#include <string_view>

namespace ddb::sql {

namespace internal {
constexpr std::string_view stage_suffix = "$w";
constexpr std::string_view unindexed_suffix = "$n";        // the read table that takes no index
constexpr std::string_view rowid_function = "\"$rowid\"";  // (table id) -> a fresh rowid
constexpr std::string_view load_function = "\"$load\"";    // (table id, key, row): pages a row in
constexpr std::string_view find_function =
    "\"$find\"";  // (table id, values of the row's key): the same, where a read table has no room
constexpr std::string_view claim_function = "\"$claim\"";  // (table id, rowid, values...): pages conflicting rows in
constexpr std::string_view live_function = "\"$live\"";    // () -> 1 in the real pass, 2 in the dry pass, 0 while paging in
constexpr std::string_view count_function =
    "\"$count\"";  // (1): a trigger's statement is over, and changes() is about it; (0): the trigger begins
constexpr std::string_view act_function = "\"$act\"";    // (): foreign keys act on what has changed so far
constexpr std::string_view keep_function = "\"$keep\"";  // (values...) -> 0: passes them to the executor (write/row_change.hpp)
constexpr std::string_view encode_function = "\"$encode\"";  // (values...) -> a row as codec/row.hpp has it
constexpr std::string_view raise_function =
    "\"$raise\"";  // (kind, message): RAISE() of a trigger that the executor runs (write/trigger_body.hpp)
constexpr std::string_view ahead_function = "pg_ahead";      // (value): it is computed before the query is opened
constexpr std::string_view text_function = "\"$text\"";      // (table id, is a command, rowid): see write/text_writer.hpp
constexpr std::string_view narrow_function = "$narrow";      // (hidden column, condition): see condition/token_conditions.hpp
constexpr std::string_view volatile_function = "$volatile";  // (column, flags): see condition/volatile_calls.hpp
constexpr std::string_view key_column = "$key";              // of a read table, as hidden_name() has it
constexpr std::string_view row_column = "$row";
constexpr std::string_view source_table = "\"$src\"";
constexpr std::string_view schema_table = "\"$schema\"";
constexpr std::string_view sequence_table = "\"$sequence\"";
constexpr std::string_view one_row_table = "$one_row";  // and a number: the row of a change by key
constexpr std::string_view totals_table = "$totals";    // and a number: what ranges have added up for one plan
constexpr std::string_view parents_prefix = "$parent";  // of what finds the children of many parents (constraint/parent_set.hpp)
constexpr std::string_view beyond_table = "$beyond";    // and a table's id: the table as the other schema of a migration has it
constexpr std::string_view new_values_function = "set_new";  // users may: see write/new_values.hpp
}  // namespace internal

/// t$w, where rows of `table` are changed.
std::string stage_name(std::string_view table);
/// t$w$w, where commands for the full-text table go.
std::string command_stage_name(std::string_view table);
/// Error texts name the user's tables: every "$w" goes.
std::string strip_stage_names(std::string_view message);

}  // namespace ddb::sql
