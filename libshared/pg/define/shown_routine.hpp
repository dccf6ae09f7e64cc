// A routine as pg_get_functiondef() shows it.
#pragma once

#include <string>

#include "pg/translate/routine.hpp"

namespace ddb::pg {

/// The lines behind its name, arguments and result: the language, the options and the body. Not of an aggregate.
std::string shown_implementation(const Routine& routine);

/// True if its body is RETURN or BEGIN ATOMIC, whose names were resolved when it was created.
bool has_bound_body(const Routine& routine);
/// Gives the names in such a body their schemas. It is stored with names such as "shop.kind", which no client may write.
Routine with_qualified_body(Routine routine, const sql::Schema& schema);

}  // namespace ddb::pg
