#include "pg/define/checked_change.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "pg/define/partition.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/rewriter.hpp"

namespace ddb::pg {

namespace {

/// What tells the rows of an upsert apart: the columns behind ON CONFLICT, which the role may read anyway, or else the table's key.
std::string row_identity(const sql::ParsedStatement& s, const sql::Table& table) {
  const sql::TokenSpan upsert = s.head.dml.upsert;
  const size_t open = upsert.first + 2, behind = s.symbol(open, "(") ? sql::skip_parentheses(s, open, upsert.last) : open;
  bool plain = behind > open && s.is(behind, "DO");
  for (size_t i = open + 1; plain && i < behind; i += 2) plain = s.is_identifier(i) && (s.symbol(i + 1, ",") || i + 2 == behind);
  if (plain) return std::string{s.cut({open + 1, behind - 1})};
  std::string key;
  for (const sql::KeyColumn& part : table.primary_key)
    key += (key.empty() ? "" : ", ") + sql::quote_name(table.column(part.column)->name);
  return key.empty() ? "rowid" : key;
}

std::string qualified_condition(const Partition& partition, const std::string& alias) {
  sql::Edits edits{partition.condition};
  for (const sql::Token& token : sql::tokenize(partition.condition))
    if (token.kind == sql::TokenKind::quoted) edits.insert(token.offset, sql::quote_name(alias) + ".");
  return edits.apply();
}

void turn_to_parent(const sql::ParsedStatement& s, const Partition& partition, sql::Edits& edits) {
  const sql::DmlHead& head = s.head.dml;
  const std::string alias = head.alias.empty() ? head.table : head.alias;
  edits.replace(s.tokens[head.target.first].offset, s.tokens[head.target.last - 1].end(),
                sql::quote_name(partition.parent) + (head.alias.empty() ? " AS " + sql::quote_name(alias) : ""));
  for (size_t i = head.returning.first; i < head.returning.last; ++i)  // SQLite knows no alias there
    if (s.is_identifier(i) && s.symbol(i + 1, ".") && sql::same_name(s.name(i), head.table))
      edits.replace(s.tokens[i].offset, s.tokens[i + 1].end(), "");
  if (const size_t open = head.upsert.first + 2; !head.upsert.empty() && s.symbol(open, "(")) {
    // SQLite finds a partial index by its whole condition, and passes over one that the index lacks.
    const size_t behind = sql::skip_parentheses(s, open, head.upsert.last);
    const bool has_own = s.is(behind, "WHERE");
    edits.insert(s.tokens[has_own ? behind : behind - 1].end(),
                 has_own ? " " + partition.condition + " AND (" : " WHERE " + partition.condition);
    if (has_own) edits.insert(s.tokens[sql::find_word(s, {behind, head.upsert.last}, "DO") - 1].end(), ")");
  }
  if (s.head.kind == sql::StatementKind::insert) return;
  const size_t end = std::max({head.target.last, head.alias_clause.last, head.set.last, head.from.last, head.where.last});
  if (!head.where.empty()) edits.insert(s.tokens[head.where.first].offset, "(");
  edits.insert(s.tokens[end - 1].end(), (head.where.empty() ? " WHERE " : ") AND ") + qualified_condition(partition, alias));
}

}  // namespace

SqlResult<std::optional<std::string>> checked_change(std::string_view sql, const sql::Schema& schema) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  const sql::DmlHead& head = s.head.dml;
  const sql::Table* const table = schema.find_table(head.table);
  if (table == nullptr) return std::nullopt;
  sql::Edits edits{sql};
  std::vector<std::string> checks;
  if (head.rows.size() != 1 && sql::find_word(s, head.upsert, "UPDATE") < head.upsert.last)
    checks.push_back("pg_affects(" + row_identity(s, *table) + ")");
  if (const auto partition = table->id < temporary_ids ? Partition::find(schema, head.table) : std::nullopt) {
    turn_to_parent(s, *partition, edits);
    const std::string message = "new row for relation \"" + partition->name + "\" violates partition constraint";
    checks.push_back(s.head.kind == sql::StatementKind::erase
                         ? "0"
                         : fmt::format("CASE WHEN {} THEN 0 ELSE raise_error({}, '23514') END", partition->condition,
                                       sql::quote_text(message)));
  }
  if (checks.empty()) return std::nullopt;
  const size_t end = !head.returning.empty()     ? head.returning.last
                     : !head.order_limit.empty() ? head.order_limit.first
                                                 : s.tokens.size();
  edits.insert(s.tokens[end - 1].end(),
               fmt::format("{} {}", head.returning.empty() ? " RETURNING" : ",", fmt::join(checks, " + ")));
  return edits.apply();
}

}  // namespace ddb::pg
