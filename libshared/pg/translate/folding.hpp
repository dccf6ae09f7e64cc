// Where PostgreSQL and SQLite read the same characters otherwise: names, comments and literals.
#pragma once

#include <string>
#include <string_view>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// A statement in which names without quotes are in lower case, as PostgreSQL takes them, comments within comments are part of these, and
/// literals that go on in the next line are one. Nothing moves: an offset means the same in both texts.
std::string folded(std::string_view statement);
/// A statement with spaces in place of its comments. Offsets and lines stay.
std::string without_comments(std::string_view statement);
/// The same statement without anything that begins or ends a comment, except in quoted names.
std::string fit_for_comment(std::string_view statement);
/// Gives the literals that fit_for_comment() has escaped their plain form again.
std::string from_comment(std::string_view statement);

/// In `name` instead of "name", which SQLite takes for a text where no column is called so. Definitions have it in their expressions
/// alone. Offsets stay. False: a name has both ` and ] in it, and cannot be written so.
bool quote_as_names(std::string& sql);
/// "name" again, for clients that read a definition. The stored names of the objects of `schema` become their own.
std::string shown_definition(std::string_view sql, const sql::Schema& schema = {});
/// What a view selects, of its CREATE VIEW.
std::string shown_query(std::string_view view, const sql::Schema& schema);

}  // namespace ddb::pg
