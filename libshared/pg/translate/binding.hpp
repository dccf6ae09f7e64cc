// Binds the names of a definition: finds what each means, and rewrites those that a later change could give another meaning.
//
// So a column gets the name of its table where there are several, and a moment its zone.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/query/bind/resolutions.hpp"
#include "pg/translate/reading.hpp"
#include "sql/parse/reference.hpp"

namespace ddb::pg {

/// Has ../query write the parts of a tree that are queries or expressions. Returns the SQL in which references are anchored, or nothing.
/// Throws a queries::Refusal.
using WriteParts = std::function<std::string(const Node& root, const queries::Context& context)>;

/// Of reading.text, in either dialect. `earlier`: a translation of it that is stored, or nothing.
/// Errors: those of `write`; 22007 if `earlier` has other moments than the text means in this session.
SqlResult<sql::BoundText> bound_text(const Reading& reading, const WriteParts& write, std::string_view earlier = {});

/// For a WriteParts: the row of a table that an expression is about, under this name.
queries::Source bound_row(const sql::Table& table, std::string_view name, const queries::Context& context);

/// Whether a call without a schema means a user's function in public that has the name of a built-in one. A dump has no search path,
/// and cannot tell that from the name, so the stored text needs the schema.
bool hides_behind_built_in(const Node& call, const queries::Resolutions& found, const sql::Schema& schema);

/// The stored names of the users' functions that SQL in SQLite's words calls.
std::vector<std::string> callees_in(std::string_view sql);
/// The same of a bound text.
std::vector<std::string> callees_of(const sql::BoundText& text, const sql::Schema& schema);
/// Whether a reference is to a routine. That may be missing, or be about to get this name.
bool refers_to_routine(std::string_view object, const sql::Schema& schema);

}  // namespace ddb::pg
