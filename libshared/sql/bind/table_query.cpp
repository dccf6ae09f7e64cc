#include "sql/bind/table_query.hpp"

namespace ddb::sql {

const Column* TableScope::column(const SyntaxNode& node) const {
  if (!node.is(NodeKind::column)) return nullptr;
  const size_t first = node.span.first;
  const bool is_own = first == node.token || (first + 2 == node.token && same_name(s.name(first), label));
  return is_own ? table.find_column(s.name(node.token)) : nullptr;
}

std::optional<TableQuery> TableQuery::of(const ParsedStatement& s, const Schema& schema) {
  const SyntaxNode* const query = s.head.kind == StatementKind::select ? s.tree().root() : nullptr;
  if (query == nullptr || !query->is(NodeKind::query) || !(*query)[0].is(NodeKind::select)) return std::nullopt;
  const SyntaxNode& select = (*query)[0];
  const bool is_compound = query->children.size() > 1 && ((*query)[1].is(NodeKind::select) || (*query)[1].is(NodeKind::values));
  const SyntaxNode* const from = select.child(NodeKind::from);
  if (is_compound || from == nullptr || select.child(NodeKind::window) != nullptr) return std::nullopt;
  const SyntaxNode& name = (*from)[0][0];
  const size_t label = label_of((*from)[0]);
  if (!name.is(NodeKind::table) || name.token != from->span.first || label + 1 != from->span.last) return std::nullopt;
  const Table* const table = schema.find_table(s.name(name.token));
  if (table == nullptr || table->text) return std::nullopt;
  return TableQuery{{s, *table, s.name(label)}, select};
}

const SyntaxNode* TableQuery::clause(NodeKind kind) const {
  return (kind == NodeKind::order_by || kind == NodeKind::limit ? *select.parent : select).child(kind);
}

}  // namespace ddb::sql
