#include "sql/condition/index_expressions.hpp"

#include <algorithm>
#include <set>

#include "sql/condition/index_trees.hpp"
#include "sql/condition/partial_index.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/row/sqlite_versions.hpp"

namespace ddb::sql {

std::optional<std::string> match_expression(const ParsedStatement& s, TokenSpan span, const ParsedStatement& expression, const Table& table) {
  const auto spelled = [&](const ParsedStatement& in, const SyntaxNode& node) {
    const Column* const column = table.find_column(in.name(node.token));
    return column != nullptr ? '#' + std::to_string(column->id) : std::string{in.cut(node.span)};
  };
  std::set<std::string> qualifiers;
  const std::string given = normal_spelling(s, span, [&](const SyntaxNode& node) {
    if (table.find_column(s.name(node.token)) != nullptr)
      qualifiers.insert(node.token > node.span.first ? quote_name(s.name(qualifier_of(node))) + "." : "");
    return spelled(s, node);
  });
  const std::string indexed = normal_spelling(expression, expression.all(), [&](const SyntaxNode& node) { return spelled(expression, node); });
  return given == indexed && qualifiers.size() == 1 ? std::optional{*qualifiers.begin()} : std::nullopt;
}

namespace {

/// An outer join may give a row of NULLs for this node. There coalesce(c, 0) is 0, and the hidden column is NULL.
bool is_optional(const SyntaxNode& node) {
  const SyntaxNode* const source = node.parent;
  if (source == nullptr) return false;
  const SyntaxNode* const join = source->is(NodeKind::source) && !node.is(NodeKind::on) ? join_of(*source) : nullptr;
  return (join != nullptr && join->keeps_left) || is_optional(*source);
}

}  // namespace

std::vector<const Table*> tables_with_expressions(const ParsedStatement& s, const Schema& schema) {
  std::vector<const Table*> tables, optional;
  const auto has_column = [](const Index& index) { return index.has_expressions() || index.tokens != Tokens::none; };
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (node.keeps_right) return {};
    const Table* const table = node.is_relation() || node.is(NodeKind::target) ? schema.find_table(s.name(node.token)) : nullptr;
    if (table == nullptr || std::ranges::none_of(table->indexes, has_column)) continue;
    if (is_optional(node)) optional.push_back(table);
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
    if (index.state != IndexState::public_ || !index.has_expressions() || !index.has_entries()) continue;
    const auto where = readable_where(table, index);
    if (!where) continue;
    if (!where->empty() && where->back().column == expression_column && table.columns.size() + 2 + found.size() < columns_max)
      found.push_back({index.id, IndexExpression::condition, "$x" + std::to_string(index.id) + "_where", "1"});
    for (size_t part = 0; part < index.columns.size(); ++part) {
      const KeyColumn& column = index.columns[part];
      if (column.column != expression_column || column.collation != Collation::binary) continue;
      if (table.columns.size() + 2 + found.size() >= columns_max) return found;
      found.push_back({index.id, part, "$x" + std::to_string(index.id) + "_" + std::to_string(part), column.expression,
                       trees_of(index).keys[part].get()});
    }
  }
  return found;
}

}  // namespace ddb::sql
