#include "sql/read/view_definition.hpp"

#include "sql/condition/volatile_calls.hpp"
#include "sql/rewrite/explicit_collations.hpp"
#include "sql/rewrite/row_lists.hpp"
#include "sql/rewrite/sqlite_bugs.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/expression_text.hpp"

namespace ddb::sql {

std::string view_definition(const View& view, const Schema& schema, sqlite3* db) {
  const std::string sql = runnable_sql(view);
  const ParsedStatement s = parse_statement(sql);
  Edits edits{sql};
  replace_names(s, schema, edits);
  replace_not_indexed(s, schema, edits);
  keep_row_lists_whole(s, schema, edits);
  keep_explicit_collations(s, edits);
  avoid_sqlite_bugs(s, schema, edits, {is_translated(sql)});
  VolatileCalls{db, schema, s}.mark_comparisons(edits);
  return edits.apply();
}

}  // namespace ddb::sql
