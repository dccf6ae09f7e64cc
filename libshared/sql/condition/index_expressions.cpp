#include "sql/condition/index_expressions.hpp"

#include <algorithm>

#include "sql/condition/partial_index.hpp"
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

/// Of an outer join, the tables that may give a row of NULLs. There coalesce(c, 0) is 0, and the hidden column is NULL.
std::vector<TokenSpan> optional_sources(const ParsedStatement& s) {
  std::vector<TokenSpan> spans;
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    if (s.is(i, "RIGHT") || s.is(i, "FULL")) return {{0, s.tokens.size()}};
    if (!s.is(i, "LEFT") || s.symbol(i + 1, "(")) continue;
    const size_t source = s.is(i + 1, "OUTER") ? i + 3 : i + 2;  // behind JOIN
    const bool qualified = s.symbol(source + 1, ".");
    spans.push_back({source, s.symbol(source, "(") ? skip_parentheses(s, source, s.tokens.size()) : source + (qualified ? 3 : 1)});
  }
  return spans;
}

}  // namespace

std::vector<const Table*> tables_with_expressions(const ParsedStatement& s, const Schema& schema) {
  std::vector<const Table*> tables;
  const auto optional = optional_sources(s);
  for (const auto& [id, table] : schema.tables) {
    const auto has_column = [](const Index& index) { return index.has_expressions() || index.tokens != Tokens::none; };
    if (std::ranges::none_of(table.indexes, has_column)) continue;
    const auto is_named = [&, name = std::string_view{table.name}](TokenSpan span) {
      for (size_t i = span.first; i < std::min(span.last, s.tokens.size()); ++i)
        if (s.is_name(i) && same_name(s.name(i), name)) return true;
      return false;
    };
    if (is_named({0, s.tokens.size()}) && std::ranges::none_of(optional, is_named)) tables.push_back(&table);
  }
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
