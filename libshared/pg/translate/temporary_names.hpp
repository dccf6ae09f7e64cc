// Temporary relations in texts that SQLite reads. It knows them only by their stored names (../type/namespaces.hpp).
#pragma once

#include <string>
#include <string_view>

#include "pg/translate/reading.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// A statement in SQLite's dialect, with the stored names of the temporary relations that it uses or creates.
std::string with_temporary_names(std::string_view statement, const Reading& reading);

/// Whether a query in SQLite's words reads a temporary relation.
bool names_temporary(std::string_view query, const sql::Schema& schema);

/// True if a client's statement has the name, never after a schema, and names no view that could stand for it.
bool names_only_unqualified(std::string_view statement, std::string_view name, const sql::Schema& schema);

}  // namespace ddb::pg
