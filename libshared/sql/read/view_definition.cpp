#include "sql/read/view_definition.hpp"

#include "sql/condition/volatile_calls.hpp"
#include "sql/rewrite/explicit_collations.hpp"
#include "sql/rewrite/read_names.hpp"
#include "sql/rewrite/row_lists.hpp"
#include "sql/rewrite/sqlite_bugs.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/expression_text.hpp"

namespace ddb::sql {

StatementPtr view_definition(const View& view, const Schema& schema, sqlite3* db) {
  const std::string sql = runnable_sql(view);
  const ParsedStatement s = parse_statement(sql);
  Replacements changes{s};
  VolatileCalls{db, schema, s}.mark_comparisons(changes);
  replace_names(s, schema, changes);
  replace_not_indexed(s, schema, changes);
  keep_row_lists_whole(s, schema, changes);
  keep_explicit_collations(s, changes);
  avoid_sqlite_bugs(s, schema, changes, {is_translated(sql)});
  return changes.statement();
}

}  // namespace ddb::sql
