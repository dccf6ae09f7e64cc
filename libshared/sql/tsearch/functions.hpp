// The functions of PostgreSQL's text search that a generated column, a CHECK or an index may call. Every connection has them, so that
// all clients can write to such a table. The others are in pg/function/functions_search.cpp.
#pragma once

struct sqlite3;

namespace ddb::sql::tsearch {

void add_functions(sqlite3* db);

}  // namespace ddb::sql::tsearch
