// A view's query in PostgreSQL's words, which sql/schema_text/view_text.hpp stores beside the SQL. It gives the view's types, and its dump.
#pragma once

#include <string>
#include <vector>

#include "pg/translate/reading.hpp"
#include "pg/type/zone.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/view_text.hpp"

namespace ddb::pg {

/// The query of a view, or of CREATE TABLE ... AS.
struct StoredQuery {
  std::string source;  // PostgreSQL's; a view's has the names that the schema has
  std::string sql;
  std::vector<NamedKind> columns;  // empty: they are not known
};
SqlResult<StoredQuery> stored_query(const std::string& query, Reading reading, bool of_view);
/// What follows the AS of its view, which is bound unless only SQLite can tell what the names mean.
std::string view_body(const StoredQuery& query, const Reading& reading);

/// The view with the references, results and SQL that its source has in reading.schema. `earlier`: as for bound_text().
SqlResult<sql::ViewText> bound_view(sql::ViewText view, Reading reading, std::string_view earlier = {});
/// The same of a view that has no binding; nullopt: it has no source either, or that no longer means what its SQL does.
std::optional<sql::ViewText> adopted_view(const sql::ViewText& view, Reading reading);

/// With the present names; nullopt: as of adopted_view().
std::optional<std::string> present_source(const sql::ViewText& view, const sql::Schema& schema, const Zone& zone);
/// " SELECT ...;" as PostgreSQL shows it, or SQLite's words if there is no source.
std::string view_query(const sql::View& view, const sql::Schema& schema, const Zone& zone);

/// Empty: they are not known.
std::vector<std::string> column_names_of(const sql::View& view, const Reading& reading);
/// Whether a query has a * among its results.
bool lists_all_columns(std::string_view query);

}  // namespace ddb::pg
