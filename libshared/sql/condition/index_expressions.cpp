#include "sql/condition/index_expressions.hpp"

#include <algorithm>

#include "sql/condition/partial_index.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/row/sqlite_versions.hpp"

namespace ddb::sql {

ExpressionMatch match_expression(const ParsedStatement& s, size_t at, const ParsedStatement& expression, const Table& table) {
  ExpressionMatch found;
  bool any = false;
  for (size_t i = 0; i < expression.tokens.size(); ++i, ++at) {
    const bool column = expression.is_identifier(i) && !expression.symbol(i + 1, "(") && table.find_column(expression.name(i)) != nullptr;
    if (column) {
      const bool qualified = s.is_name(at) && s.symbol(at + 1, ".");
      const std::string qualifier = qualified ? quote_name(s.name(at)) + "." : "";
      if (qualified) at += 2;
      if (!s.is_identifier(at) || !same_name(s.name(at), expression.name(i)) || (std::exchange(any, true) && qualifier != found.qualifier)) return {};
      found.qualifier = qualifier;
    } else if (at >= s.tokens.size() || s.tokens[at].kind != expression.tokens[i].kind ||
               !(s.tokens[at].kind == TokenKind::word ? equal_nocase(s.at(at), expression.at(i)) : s.at(at) == expression.at(i))) {
      return {};
    }
  }
  found.end = any ? at : 0;
  return found;
}

namespace {

/// An outer join may give a row of NULLs for this node. There coalesce(c, 0) is 0, and the hidden column is NULL.
bool is_optional(const ParsedStatement& s, const SyntaxNode& node) {
  const SyntaxNode* const source = node.parent;
  if (source == nullptr) return false;
  const SyntaxNode* const join = source->is(NodeKind::source) && !node.is(NodeKind::on) ? join_of(*source) : nullptr;
  return (join != nullptr && s.contains(join->span, "LEFT")) || is_optional(s, *source);
}

}  // namespace

std::vector<const Table*> tables_with_expressions(const ParsedStatement& s, const Schema& schema) {
  std::vector<const Table*> tables, optional;
  const auto has_column = [](const Index& index) { return index.has_expressions() || index.tokens != Tokens::none; };
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (node.is(NodeKind::join) && (s.contains(node.span, "RIGHT") || s.contains(node.span, "FULL"))) return {};
    const Table* const table = node.is_relation() || node.is(NodeKind::target) ? schema.find_table(s.name(node.token)) : nullptr;
    if (table == nullptr || std::ranges::none_of(table->indexes, has_column)) continue;
    if (is_optional(s, node)) optional.push_back(table);
    if (std::ranges::count(tables, table) == 0) tables.push_back(table);
  }
  for (const Table* const table : optional) std::erase(tables, table);
  return tables;
}

std::vector<IndexExpression> index_expressions(const Table& table) {
  std::vector<IndexExpression> found;
  for (const Index& index : table.indexes) {
    const bool narrows = index.tokens != Tokens::none && !table.text && index.state == IndexState::public_ && can_evaluate(index);
    if (narrows && table.columns.size() + 2 + found.size() < columns_max) found.push_back({index.id, 0, "$x" + std::to_string(index.id), "NULL"});
    if (index.state != IndexState::public_ || !index.has_expressions() || !index.has_entries() || !readable_where(table, index)) continue;
    for (size_t part = 0; part < index.columns.size(); ++part) {
      const KeyColumn& column = index.columns[part];
      if (column.column != expression_column || column.collation != Collation::binary) continue;
      if (table.columns.size() + 2 + found.size() >= columns_max) return found;
      found.push_back({index.id, part, "$x" + std::to_string(index.id) + "_" + std::to_string(part), column.expression});
    }
  }
  return found;
}

}  // namespace ddb::sql
