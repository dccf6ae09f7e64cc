// Changes of sqlite_sequence in triggers. Counters are no rows, so such a change becomes a query that reports the new numbers.
#pragma once

#include <string_view>

#include "sql/rewrite/rewriter.hpp"

namespace ddb::sql {

/// (table name, number) -> NULL. A number that is NULL deletes the counter.
constexpr std::string_view set_counter_function = "\"$set_counter\"";

/// Replaces the statement at `span`, if it inserts or deletes rows of sqlite_sequence, or updates only their seq.
void rewrite_counter_change(const ParsedStatement& s, TokenSpan span, const Head& head, Edits& edits);

/// The value in SET seq = value; empty: the UPDATE sets anything else.
TokenSpan new_counter_value(const ParsedStatement& s, const DmlHead& update);

}  // namespace ddb::sql
