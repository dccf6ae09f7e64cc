// Gives PostgreSQL's errors for the names in a statement that only ddb's leniency would accept (../type/name_resolver.hpp).
#pragma once

#include <optional>
#include <string>

#include "pg/translate/reading.hpp"

namespace ddb::pg {

/// Under ddb.strict, in a policy and with Reading::exact_names, refuses relations, types and functions that are outside the path
/// or in another case. Under ddb.strict it also asks for USAGE and CREATE on their schemas (42501). Without ddb.strict, it counts
/// these leniencies. It always refuses a hidden object in the place of a relation (SE21). Marks no node as read.
SqlResult<void> check_exact_names(const Node& root, const Reading& reading);

/// The text with blanks in place of the database in database.schema.name; nullopt: it has no such name. 0A000: it names another
/// database.
SqlResult<std::optional<std::string>> without_database_names(const Node& root, const Reading& reading);

}  // namespace ddb::pg
