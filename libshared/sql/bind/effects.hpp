// What a statement in SQLite's dialect does besides computing its rows, read from its syntax tree. Any thread.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "sql/parse/function_traits.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Of the calls within a span.
StatementEffects effects_of(const ParsedStatement& s, TokenSpan span);
/// Of the whole statement, and of the views that it reads.
StatementEffects effects_of(const ParsedStatement& s, const Schema& schema);
/// True if a statement, a definition or an expression itself calls a stored function.
bool calls_routine(std::string_view sql);
/// The stored names of the tables and views that a view reads, also by way of others.
std::set<std::string> relations_below(const View& view, const Schema& schema);

}  // namespace ddb::sql
