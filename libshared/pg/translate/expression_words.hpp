// A stored expression in PostgreSQL's words, which stand in a comment before its last token. The catalogs show them, and they are translated again
// when a column gets another type. SQLite renames a column in the SQL alone, so $n is the n-th column that the SQL names:
//
//   CHECK (pg_lower(mail) = /* pg: lower($1) = $1 */ mail)
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// Those that an expression or an index's key in SQLite's words reads, each once, in the order in which it does.
std::vector<const sql::Column*> named_columns(std::string_view sql, const sql::Table& table);

/// The SQL with the comment, in place of any that it has. `words`: one expression in PostgreSQL's grammar.
std::string with_words(std::string_view sql, std::string_view words, const sql::Table& table);

/// What the comment has, with the present names of the columns; nullopt: there is none.
std::optional<std::string> kept_words(std::string_view sql, const sql::Table& table);

/// SQLite's || binds more strongly than a product, as this operator of PostgreSQL's does.
constexpr std::string_view sqlite_concatenation = "^";

/// An expression that has no such comment, as PostgreSQL spells it: LIKE for GLOB, ILIKE for LIKE, ~ for REGEXP. GLOBs with sets of characters stay.
/// `keeps_tree`: also what its grammar would read otherwise is replaced, such as || by sqlite_concatenation.
std::string in_postgres_words(std::string_view expression, bool keeps_tree = false);

/// What stands behind DEFAULT: the SQL in parentheses, with a comment that has the words.
std::string with_default_source(std::string_view sql, std::string_view words);

}  // namespace ddb::pg
