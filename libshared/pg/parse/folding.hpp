// Where PostgreSQL and SQLite read the same characters otherwise: names, comments and literals.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

namespace ddb::pg {

/// A statement in which names without quotes are in lower case, as PostgreSQL takes them, comments within comments are part of these, and
/// literals that go on in the next line are one. Nothing moves: an offset means the same in both texts.
std::string folded(std::string_view statement);
/// As folded(), but with E'a' and $$a$$ as 'a', so that SQLite's lexer reads it. Offsets change.
std::string with_plain_strings(std::string_view statement);
/// A text with one space in place of each run of spaces and comments.
std::string with_single_spaces(std::string_view expression);
/// A statement with spaces in place of its comments. Offsets and lines stay.
std::string without_comments(std::string_view statement);
/// As sql::with_plain_comments(), whose lexer knows neither E'a' nor $$a$$. Nested comments become spaces. Offsets stay.
std::string with_screened_comments(std::string_view statement);
/// A statement without anything that begins or ends a comment, except in quoted names.
std::string fit_for_comment(std::string_view statement);
/// Gives the literals that fit_for_comment() has escaped their plain form again.
std::string from_comment(std::string_view statement);

/// In `name` instead of "name", which SQLite takes for a text where no column is called so. Definitions have it in their expressions
/// alone. Offsets stay. False: a name has both ` and ] in it, and cannot be written so.
bool quote_as_names(std::string& sql);
/// "name" again, for clients that read a definition.
std::string with_double_quotes(std::string_view sql);

/// Applies a rule for the length of names, as PostgreSQL's lexer does: `fitted` gets each folded name that takes `size_min` bytes or more,
/// and returns its replacement. Offsets stay unless that is longer.
std::string with_fitted_names(std::string_view statement, size_t size_min,
                              const std::function<std::string(const std::string&)>& fitted);

}  // namespace ddb::pg
