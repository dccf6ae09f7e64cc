// Queries and changes in SQLite's dialect, in words that PostgreSQL's grammar takes. So both dialects have one reader, and may be mixed.
#pragma once

#include <string>
#include <string_view>

#include "pg/type/error.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// What the tokens alone tell: `name` and [name], ?1 and :name, ==, 0x1f, IS x, GLOB, LIMIT a, b, JOIN without ON, INDEXED BY, INSERT OR REPLACE.
/// The edits refer to the statement.
sql::Edits respelled_tokens(std::string_view statement, const sql::Schema& schema);

/// What the grammar's error tells: a subquery lacks an alias, or a name is a keyword to PostgreSQL alone. Empty: it is neither.
sql::Edits respelled_at(std::string_view statement, const SqlError& error);

/// The other way, for a statement that SQLite runs as it is: its names are folded, and its parameters and strings are in SQLite's forms. 0A000.
SqlResult<std::string> in_sqlite(std::string_view statement);

/// Where a statement has what stands at `offset` of the SQL that was made of it; zero if it cannot be told.
size_t place_in(std::string_view statement, std::string_view sql, size_t offset);

}  // namespace ddb::pg
