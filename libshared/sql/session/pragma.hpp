// PRAGMAs: a few are the session's, those about the schema are answered by the shadow, the rest mean nothing here.
#pragma once

#include <set>
#include <string>

#include "sql/execute/executor.hpp"
#include "sql/parse/head.hpp"

namespace ddb::sql {

/// Runs a PRAGMA. Unknown ones return nothing, as in SQLite, so that scripts made for files go through.
SqlResult<Outcome> run_pragma(const ParsedStatement& s, Executor& executor, bool in_transaction);

/// Whether run_pragma() has SQLite answer it, on the shadow or on the session's connection.
bool is_answered_by_sqlite(const PragmaHead& pragma);

/// The answer of a PRAGMA that shows one number.
Outcome one_value(const ParsedStatement& s, int64_t value);
/// Seals the marks in a row of table_info or table_xinfo, because programs rebuild tables from it.
void seal_default(std::string_view pragma, std::vector<Value>& row);

/// Runs any statement that reads the schema alone (PRAGMA table_info) on the shadow.
SqlResult<Outcome> run_on_shadow(const ParsedStatement& s, Executor& executor);

/// Privileges::hidden() has this name.
bool is_among(const std::set<std::string>& hidden, const Value& name);

/// PRAGMA module_list is to show this one. `hidden` may be nullptr.
bool shows_module(const std::set<std::string>* hidden, const Value& name);

/// ANALYZE, which refreshes statistics, and REINDEX, which makes sure that indexes and rows say the same.
SqlResult<Outcome> run_analyze(const ParsedStatement& s, Executor& executor, Catalog& catalog);

/// SQLite's error for a PRAGMA with a wrong syntax; nullopt for all other statements. SQLite cannot be asked: it runs a PRAGMA as it parses it.
std::optional<SqlError> pragma_syntax_error(const ParsedStatement& s);

}  // namespace ddb::sql
