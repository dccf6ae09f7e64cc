#include "pg/define/checked_change.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "pg/define/partition.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/assignments.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/parse/syntax_tree.hpp"

namespace ddb::pg {

namespace {

/// What tells the rows of an upsert apart: the columns behind ON CONFLICT, which the role may read anyway, or else the table's key.
std::string row_identity(const sql::ParsedStatement& s, const sql::UpsertClause& upsert, const sql::Table& table) {
  const auto is_column = [&](sql::TokenSpan term) { return term.last == term.first + 1 && s.is_identifier(term.first); };
  if (upsert.key_where.empty() && std::ranges::all_of(sql::split_row(s, upsert.key_terms), is_column))
    return std::string{s.cut(upsert.key_terms)};
  std::string key;
  for (const sql::KeyColumn& part : table.primary_key)
    key += (key.empty() ? "" : ", ") + sql::quote_name(table.column(part.column)->name);
  return key.empty() ? "rowid" : key;
}

std::string qualified_condition(const Partition& partition, const std::string& alias) {
  sql::Edits edits{partition.condition};
  const sql::ParsedStatement s = sql::parse_statement(partition.condition);
  for (const sql::SyntaxNode& node : s.tree().nodes())
    if (node.is(sql::NodeKind::column)) edits.insert(s.tokens[node.token].offset, sql::quote_name(alias) + ".");
  return edits.apply();
}

/// SQLite knows no alias in RETURNING.
void name_parent_in_returning(const sql::ParsedStatement& s, const Partition& partition, sql::Edits& edits) {
  for (const sql::SyntaxNode& node : s.tree().nodes()) {
    const size_t label = qualifier_of(node);
    if (node.span.first < s.head.dml.returning.first || label == sql::SyntaxNode::no_token) continue;
    if (sql::same_name(s.name(label), s.head.dml.table) && sql::source_named_at(s, label) == nullptr)
      edits.replace(s.tokens[label].offset, s.tokens[label].end(), sql::quote_name(partition.parent));
  }
}

void turn_to_parent(const sql::ParsedStatement& s, const Partition& partition, sql::Edits& edits) {
  const sql::DmlHead& head = s.head.dml;
  const std::string alias = head.alias.empty() ? head.table : head.alias;
  edits.replace(s.tokens[head.target.first].offset, s.tokens[head.target.last - 1].end(),
                sql::quote_name(partition.parent) + (head.alias.empty() ? " AS " + sql::quote_name(alias) : ""));
  if (!head.returning.empty()) name_parent_in_returning(s, partition, edits);
  for (const sql::UpsertClause& upsert : sql::upsert_clauses(s, head)) {
    if (upsert.key_terms.empty()) continue;
    // SQLite finds a partial index by its whole condition, and passes over one that the index lacks.
    const bool has_own = !upsert.key_where.empty();
    if (has_own) edits.insert(s.tokens[upsert.key_where.first].offset, partition.condition + " AND (");
    edits.insert(s.tokens[upsert.key.last - 1].end(), has_own ? ")" : " WHERE " + partition.condition);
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
  const auto upserts = head.rows.size() != 1 ? sql::upsert_clauses(s, head) : std::vector<sql::UpsertClause>{};
  if (!std::ranges::all_of(upserts, &sql::TokenSpan::empty, &sql::UpsertClause::set))
    checks.push_back("pg_affects(" + row_identity(s, upserts.front(), *table) + ")");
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
