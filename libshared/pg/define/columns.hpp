// The type and collation of a column, in SQLite's dialect. Errors are thrown, as text.hpp says.
#pragma once

#include <string>

#include "pg/define/text.hpp"
#include "pg/translate/domain.hpp"

namespace ddb::pg::define {

/// Of a TypeName, with the language of a CollateClause, which may be absent. See type/types.hpp. A type that nobody knows is left to SQLite's
/// affinity, and a domain gives the type below it. `depth`: of domains above this type.
std::string declaration(const Text& text, const Node& type, const Node& collation, size_t depth = 0);
/// Returns the domain that a TypeName means, or whose array it means.
std::optional<Domain> domain_of(const Text& text, const Node& type);
/// " COLLATE nocase", of a collation's names; empty: it is PostgreSQL's, and SQLite need not know it.
std::string own_collation(const Node& names);
/// A declaration with the COLLATE that SQLite needs for it.
std::string with_collation(const std::string& declaration, const Node& collation);

}  // namespace ddb::pg::define
