// The type, collation and default of a column, in SQLite's dialect. Errors are thrown, as text.hpp says.
#pragma once

#include <string>

#include "pg/define/text.hpp"

namespace ddb::pg::define {

/// Of a TypeName, with the language of a CollateClause, which may be absent. See type/types.hpp. A type that nobody knows is left to SQLite's
/// affinity.
std::string declaration(const Text& text, const Node& type, const Node& collation);
/// " COLLATE nocase", of a collation's names; empty: it is PostgreSQL's, and SQLite need not know it.
std::string own_collation(const Node& names);
/// A declaration with the COLLATE that SQLite needs for it.
std::string with_collation(const std::string& declaration, const Node& collation);

/// What stands behind DEFAULT. One that only PostgreSQL's clients can compute keeps their words in a comment, for the catalogs.
std::string default_value(const Expression& value, const std::string& declared);

}  // namespace ddb::pg::define
