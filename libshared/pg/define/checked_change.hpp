// Changes of which PostgreSQL checks more than SQLite does. The checks are calls in an extra result column, which the client does not get:
//
//   INSERT INTO t VALUES (1), (1) ON CONFLICT (a) DO UPDATE ...   ... RETURNING pg_affects(a)
//   UPDATE part SET ... WHERE c    UPDATE parent AS part SET ... WHERE (c) AND <bound> RETURNING CASE WHEN <bound> THEN 0 ELSE <error> END
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "pg/type/error.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// An INSERT, UPDATE or DELETE in SQLite's words with that column as its last. nullopt: it needs none. `schema`: with partitions as tables.
/// 0A000: it names a partition of a table whose triggers are programs.
SqlResult<std::optional<std::string>> checked_change(std::string_view sql, const sql::Schema& schema);

}  // namespace ddb::pg
