// PostgreSQL's functions, and those of users, for sessions and connections that belong to none of its clients.
#pragma once

namespace ddb::pg {

/// Gives them to the whole process. Connections get PostgreSQL's own on demand (function/library.hpp), and sessions an interpreter whose
/// statements can be queries and changes. A program that opens a schema calls this first.
void share_functions();

}  // namespace ddb::pg
