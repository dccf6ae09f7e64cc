// PostgreSQL's functions for connections that belong to none of its clients, which evaluate the same definitions.
#pragma once

namespace ddb::pg {

/// Makes them the process's library (sql/row/function_library.hpp), except those that tell of a client or of the schema. They compute as in a
/// session with default settings, so in UTC. A program that opens a schema calls this first.
void share_functions();

}  // namespace ddb::pg
