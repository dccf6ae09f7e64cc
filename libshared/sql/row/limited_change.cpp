#include "sql/row/limited_change.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/query.hpp"

namespace ddb::sql {

namespace {

/// The columns that identify a row, each qualified by `alias`; empty: there are none.
std::string identifying_columns(sqlite3* db, const DmlHead& head, const std::string& alias) {
  const char* const schema = head.schema.empty() ? nullptr : head.schema.c_str();
  if (sqlite3_table_column_metadata(db, schema, head.table.c_str(), "_rowid_", nullptr, nullptr, nullptr, nullptr, nullptr) ==
      SQLITE_OK)
    return alias + "._rowid_";
  constexpr int name = 1, place_in_key = 5;
  const auto columns = Query::prepare(
      db, fmt::format("PRAGMA {}table_info({})", schema != nullptr ? quote_name(schema) + "." : "", quote_name(head.table)));
  std::string key;
  while (columns && columns->step() == SQLITE_ROW)
    if (columns->integer(place_in_key) > 0) key += (key.empty() ? "" : ", ") + alias + "." + quote_name(columns->text(name));
  return key;
}

}  // namespace

std::optional<std::string> with_limit_in_subquery(sqlite3* db, const ParsedStatement& s) {
  const DmlHead head = explained_head(s).dml;
  if (head.target.empty() || head.order_limit.empty()) return std::nullopt;
  if (s.tree().root() == nullptr || s.tree().root()->child(NodeKind::limit) == nullptr) return std::nullopt;
  const std::string alias = quote_name(head.alias.empty() ? head.table : head.alias);
  const std::string key = identifying_columns(db, head, alias);
  if (key.empty()) return std::nullopt;
  Edits numbered{s.text};
  number_parameters(s, numbered);
  const auto clause = [&](const char* before, TokenSpan span, const char* after = "") {
    return span.empty() ? "" : before + numbered.apply(s.tokens[span.first].offset, s.tokens[span.last - 1].end()) + after;
  };
  const size_t end = !head.where.empty()       ? head.where.first - 1
                     : !head.returning.empty() ? head.returning.first - 1
                                               : head.order_limit.first;
  const std::string join = head.from.empty() ? "" : clause("(", head.where, ") AND ");
  const std::string rows = clause("", head.target, " AS ") + alias + clause(", ", head.from) + clause(" WHERE ", head.where);
  return fmt::format("{0} WHERE {1}({2}) IN (SELECT {2} FROM {3}{4}){5}", clause("", {0, end}), join, key, rows,
                     clause(" ", head.order_limit), clause(" RETURNING ", head.returning));
}

}  // namespace ddb::sql
