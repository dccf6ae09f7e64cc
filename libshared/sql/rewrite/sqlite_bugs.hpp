// The wrong answers that SQLite has corrected since 3.40, and how a process with an older library avoids them.
//
// A bug is a line of a table (bug_site.hpp): the versions that have it, the form that meets it, and a remedy. That is one of three:
//
//   an optimization is off on every connection   if only real tables gain from it, which are temporary ones and stages
//   it is off for statements with the form       the session does so before it prepares or runs one (MisleadingForms)
//   the form is written in another way           in statements, views and triggers, as SQLite gets them
//
// t/unit/sql/sqlite_bugs.cpp has a case for each line, and ddb-sql(7) names the refused forms. Any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "sql/rewrite/rewriter.hpp"
#include "sql/tree/replacements.hpp"

struct sqlite3;

namespace ddb::sql {

/// A set of SQLite's optimizations, as bits.
using Optimizations = uint32_t;
/// Whether a name means a temporary table or view. Empty: none does.
using IsTemporary = std::function<bool(std::string_view name)>;

/// Those that the running SQLite must not use for this statement, view or trigger.
Optimizations unsafe_optimizations(const ParsedStatement& s, const Schema& schema, const IsTemporary& is_temporary = {});
/// Those by which it may refuse a valid statement with outer joins, which is then prepared again without them.
Optimizations refusing_optimizations();
/// From now on the connection prepares statements without these, and without those that are never safe.
void turn_off(sqlite3* db, Optimizations unsafe);
/// Where a statement, view or trigger comes from.
struct StatementOrigin {
  bool is_translated = false;  // from PostgreSQL's dialect, whose types exclude some of the forms
  IsTemporary is_temporary = {};
  sqlite3* db = nullptr;  // has the temporary objects, if there are any
};
/// Rewrites the forms that the running SQLite answers wrongly. Results keep their names.
void avoid_sqlite_bugs(const ParsedStatement& s, const Schema& schema, Replacements& changes, const StatementOrigin& origin = {});
/// Adds the functions that those rewrites call. They are never stored.
void add_remedy_functions(sqlite3* db);

/// The names of all lines, for tests.
std::vector<std::string_view> known_sqlite_bugs();

}  // namespace ddb::sql
