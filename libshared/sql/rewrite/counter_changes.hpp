// Changes of sqlite_sequence in triggers. Counters are no rows, so such a change becomes a query that reports the new numbers.
#pragma once

#include <string_view>

#include "sql/tree/replacements.hpp"

namespace ddb::sql {

/// (table name, number) -> NULL. A number that is NULL deletes the counter.
constexpr std::string_view set_counter_function = "\"$set_counter\"";

/// Replaces the step with this head, if it inserts or deletes rows of sqlite_sequence, or updates only their seq.
void rewrite_counter_change(const ParsedStatement& s, const Head& head, Replacements& changes);

/// The value in SET seq = value; empty: the UPDATE sets anything else.
TokenSpan new_counter_value(const ParsedStatement& s, const DmlHead& update);

}  // namespace ddb::sql
