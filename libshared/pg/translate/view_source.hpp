// A view's query in the words of who made it, which stand in a comment before those that SQLite reads: so dumps can be loaded by PostgreSQL.
//
//   CREATE VIEW v AS /* query: SELECT now() - at FROM t */ SELECT pg_minus(now(), at) FROM t
#pragma once

#include <string>
#include <vector>

#include "pg/translate/reading.hpp"
#include "pg/type/zone.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// Where the query of a CREATE VIEW begins, in its text; npos: the statement is another.
size_t query_offset(const sql::ParsedStatement& s);

/// The query of a view, or of CREATE TABLE ... AS.
struct StoredQuery {
  std::string source;  // PostgreSQL's; a view's has the names that the schema has
  std::string sql;
  std::vector<NamedKind> columns;  // empty: they are not known
};
SqlResult<StoredQuery> stored_query(const std::string& query, Reading reading, bool of_view);
/// Its SQL, behind the comment if the source has other words.
std::string with_source(const StoredQuery& query);

/// What the comment has; empty: there is none.
std::string kept_query(const sql::View& view);

/// " SELECT ...;" as PostgreSQL shows it. What was kept is shown as long as it still means the view: a table may have got another name.
std::string view_query(const sql::View& view, const sql::Schema& schema, const Zone& zone);
/// Its CREATE VIEW, in the words of its maker if they were kept and nothing has been renamed since.
std::string view_definition(const sql::View& view, const sql::Schema& schema, const Zone& zone);
/// Its CREATE VIEW with the SQL that the kept words give now. nullopt: there are none, or they no longer mean the view.
std::optional<std::string> translated_again(const sql::View& view, const sql::Schema& schema, const Zone& zone);

}  // namespace ddb::pg
