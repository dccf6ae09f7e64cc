#include "sql/read/view_definition.hpp"

#include "sql/condition/volatile_calls.hpp"
#include "sql/parse/schema_memo.hpp"
#include "sql/rewrite/explicit_collations.hpp"
#include "sql/rewrite/read_names.hpp"
#include "sql/rewrite/row_lists.hpp"
#include "sql/rewrite/sqlite_bugs.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/expression_text.hpp"

namespace ddb::sql {

namespace {

struct RunnableView {
  explicit RunnableView(const View& view)
      : create{parse_owned(runnable_sql(view))}, is_translation{is_translated(create->text)} {}

  StatementPtr create;
  bool is_translation;
};
/// By the stored text.
using RunnableViews = SchemaMemo<std::string, RunnableView, 256>;

}  // namespace

StatementPtr view_definition(const View& view, const Schema& schema, sqlite3* db) {
  const auto runnable = schema.derived<RunnableViews>()->of(view.sql, [&] { return std::make_shared<const RunnableView>(view); });
  const ParsedStatement& s = *runnable->create;
  Replacements changes{s};
  VolatileCalls{db, schema, s}.mark_comparisons(changes);
  replace_names(s, schema, changes);
  replace_not_indexed(s, schema, changes);
  keep_row_lists_whole(s, schema, changes);
  keep_explicit_collations(s, changes);
  avoid_sqlite_bugs(s, schema, changes, {runnable->is_translation});
  return changes.statement();
}

}  // namespace ddb::sql
