// Puts the queries of views in their place, where the other rules can see them.
#include <fmt/format.h>

#include <algorithm>

#include "sql/condition/volatile_calls.hpp"
#include "sql/optimize/rewrite.hpp"
#include "sql/parse/explicit_collations.hpp"
#include "sql/parse/row_lists.hpp"
#include "sql/parse/sources.hpp"
#include "sql/parse/sqlite_bugs.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/expression_text.hpp"

namespace ddb::sql::optimize {

namespace {

/// Turns the column list of CREATE VIEW v(a, b) into aliases. False: that could change what a name in the query means.
bool rename_results(const Syntax& s, const Block& query, const std::vector<TokenSpan>& names, Edits& edits) {
  if (names.size() != query.results.size()) return false;
  const auto references = s.references({query.select_list.last, query.whole.last});
  const auto items = s.list(query.select_list);
  for (size_t i = 0; i < names.size(); ++i) {
    const ResultColumn& result = query.results[i];
    const std::string name = s.name(names[i].first);
    if (same_name(result.name, name)) continue;
    const auto is_affected = [&](TokenSpan one) {
      return same_name(s.name(one.first), name) || (result.has_alias && same_name(s.name(one.first), result.name));
    };
    if (result.is_star || std::ranges::any_of(references, is_affected)) return false;
    edits.replace(s.tokens[result.expression.last - 1].end(), s.tokens[items[i].last - 1].end(), " AS " + quote_name(name) + " ");
  }
  return true;
}

/// With the edits that ReadTables makes when it creates the view. nullopt: it would mean something else in the statement.
std::optional<std::string> query_of_view(const View& view, const QueryBlocks& statement, sqlite3* db) {
  const std::string sql = runnable_sql(view);
  const Syntax s{sql};
  const auto is_shadowed = [&](const SourceName& source) { return statement.is_shadowed(s.name(source.name)); };
  const SyntaxNode* const root = s.tree().root();
  const TokenSpan body = root == nullptr ? TokenSpan{} : root->span_of(NodeKind::query);
  if (body.empty() || std::ranges::any_of(sources_of(s), is_shadowed)) return std::nullopt;
  const Schema& schema = statement.names().schema;
  Edits edits{sql};
  replace_names(s, schema, edits);
  replace_not_indexed(s, schema, edits);
  keep_row_lists_whole(s, schema, edits);
  keep_explicit_collations(s, edits);
  avoid_sqlite_bugs(s, schema, edits, {is_translated(sql)});
  VolatileCalls{db, schema, s}.mark_comparisons(edits);
  if (const TokenSpan names = root->span_of(NodeKind::names); !names.empty()) {
    const QueryBlocks blocks{s, statement.names()};
    const Block* const query = blocks.find(body);
    if (query == nullptr || !rename_results(s, *query, s.list(names), edits)) return std::nullopt;
  }
  return edits.apply(s.tokens[body.first].offset, s.tokens.back().end());
}

}  // namespace

void inline_views(Rewrite& rewrite, const Block& block) {
  for (const Source& source : block.sources) {
    const auto query =
        source.view != nullptr ? query_of_view(*source.view, rewrite.blocks, rewrite.functions.db()) : std::nullopt;
    if (query)
      rewrite.replace(source.item, fmt::format("({}){}", *query, source.has_alias ? "" : " AS " + quote_name(source.label)));
  }
}

}  // namespace ddb::sql::optimize
