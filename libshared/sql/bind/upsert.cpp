#include "sql/bind/upsert.hpp"

#include "sql/bind/table_query.hpp"
#include "sql/parse/assignments.hpp"

namespace ddb::sql {

std::vector<size_t> columns_set_as_proposed(const ParsedStatement& s, const DmlHead& head, const Table& table) {
  std::vector<size_t> columns;
  const std::vector<UpsertClause> clauses = upsert_clauses(s, head);
  if (clauses.size() != 1 || !clauses.front().where.empty() || head.on_conflict != OnConflict::none) return columns;
  const TableScope proposed{s, table, "excluded"};
  for (const SetTerm& term : set_terms(s, clauses.front().set)) {
    if (term.columns.size() > 1) return {};
    const Column* const column = table.find_column(term.columns.front());
    if (column == nullptr) continue;
    std::erase(columns, table.position(column->id));  // the last assignment counts
    const SyntaxNode* const value = s.tree().expression(term.value);
    if (value != nullptr && value->token != value->span.first && proposed.column(*value) == column)
      columns.push_back(table.position(column->id));
  }
  return columns;
}

}  // namespace ddb::sql
