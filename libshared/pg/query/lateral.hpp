// FROM a, LATERAL (SELECT ... a.x ...) AS b: in SQLite only a table function's arguments may come from the tables before it. So the query
// becomes the argument of one: "pg_lateral_2(id, n, ...)"((SELECT pg_rows(id, n) FROM (SELECT ...))) AS b.
#pragma once

#include <string>
#include <string_view>
#include <vector>

struct sqlite3;
struct sqlite3_module;

namespace ddb::pg {

/// With which the quoted names of all these functions begin.
constexpr std::string_view lateral_prefix = "\"pg_lateral_";

/// The table function that has these columns. Its argument is what pg_rows() gives.
std::string lateral_function(const std::vector<std::string>& columns);

const sqlite3_module& lateral_module();
/// pg_rows(), an aggregate: all rows of a query in one value. pg_one_row() makes such a value of its arguments. SQLite's code.
int add_rows_aggregate(sqlite3* db);

}  // namespace ddb::pg
