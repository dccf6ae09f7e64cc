// UPDATE and DELETE with ORDER BY and LIMIT, for builds of SQLite whose parser lacks these clauses. Debian's has them.
#pragma once

#include <optional>
#include <string>

#include "sql/parse/head.hpp"

struct sqlite3;

namespace ddb::sql {

/// The same statement with the clauses in a subquery that selects the keys of the rows. Parameters keep their numbers.
/// nullopt: it has no LIMIT, or its target is not a table of the connection.
std::optional<std::string> with_limit_in_subquery(sqlite3* db, const ParsedStatement& s);

}  // namespace ddb::sql
