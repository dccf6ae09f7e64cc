#include "sql/row/limited_change.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include "sql/parse/change_clauses.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/query.hpp"
#include "sql/tree/build.hpp"
#include "sql/tree/changed_rows.hpp"
#include "sql/tree/parameters.hpp"

namespace ddb::sql {

namespace {

/// The columns that identify a row, each qualified by `alias`; empty: there are none.
build::Subtrees identifying_columns(sqlite3* db, const DmlHead& head, const std::string& alias) {
  const char* const schema = head.schema.empty() ? nullptr : head.schema.c_str();
  if (sqlite3_table_column_metadata(db, schema, head.table.c_str(), "_rowid_", nullptr, nullptr, nullptr, nullptr, nullptr) ==
      SQLITE_OK)
    return {build::column(alias, "_rowid_")};
  constexpr int name = 1, place_in_key = 5;
  const auto columns = Query::prepare(
      db, fmt::format("PRAGMA {}table_info({})", schema != nullptr ? quote_name(schema) + "." : "", quote_name(head.table)));
  build::Subtrees key;
  while (columns && columns->step() == SQLITE_ROW)
    if (columns->integer(place_in_key) > 0) key.push_back(build::column(alias, columns->text(name)));
  return key;
}

}  // namespace

std::optional<std::string> with_limit_in_subquery(sqlite3* db, const ParsedStatement& s) {
  const DmlHead head = explained_head(s).dml;
  if (head.order_limit.empty() || !ChangeClauses::fits(s, head)) return std::nullopt;
  const ChangeClauses clauses{s, head};
  const std::string& alias = head.alias.empty() ? head.table : head.alias;
  const build::Subtrees key = identifying_columns(db, head, alias);
  if (clauses.limit == nullptr || key.empty()) return std::nullopt;
  Replacements changes{s};
  number_parameters(s, changes);
  const Subtree table = build::table(head.table, head.schema);
  build::Select rows{
      .results = key, .from = sources_of_change(clauses, table, alias, changes), .limit = changes.of(*clauses.limit)};
  if (clauses.where != nullptr) rows.where = changes.of((*clauses.where)[0]);
  if (clauses.order_by != nullptr) rows.order_by = changes.of(clauses.order_by->children);
  build::Subtrees terms{build::in(key.size() == 1 ? key.front() : build::row(key), build::subquery(build::query(rows)))};
  if (clauses.from != nullptr && rows.where) terms.insert(terms.begin(), *rows.where);
  for (const SyntaxNode* const clause : {clauses.where, clauses.order_by, clauses.limit})
    if (clause != nullptr) changes.remove(*clause);
  changes.add_clause(clauses.change, clauses.end_of_body, build::clause(NodeKind::where, {build::all_of(std::move(terms))}));
  return std::string{changes.statement()->text};
}

}  // namespace ddb::sql
