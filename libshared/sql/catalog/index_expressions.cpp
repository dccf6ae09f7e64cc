#include "sql/catalog/index_expressions.hpp"

#include <algorithm>
#include <array>

#include "sql/catalog/partial_index.hpp"
#include "sql/parse/hidden_names.hpp"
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

bool is_any(const ParsedStatement& s, size_t token, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&](std::string_view word) { return s.is(token, word) || s.symbol(token, word); });
}

/// Behind a literal or a parameter; `at` itself: there is none.
size_t behind_value(const ParsedStatement& s, size_t at) {
  const size_t value = s.symbol(at, "-") ? at + 1 : at;
  if (value >= s.tokens.size()) return at;
  static constexpr std::array kinds{TokenKind::integer, TokenKind::real, TokenKind::string, TokenKind::blob, TokenKind::parameter};
  return std::ranges::count(kinds, s.tokens[value].kind) > 0 ? value + 1 : at;
}

/// Behind the comparison that begins at token `at`, and is a condition of its own; 0: there is none.
size_t behind_comparison(const ParsedStatement& s, size_t at) {
  const bool between = s.is(at, "BETWEEN");
  if (!between && !is_any(s, at, {"=", "==", "<", "<=", ">", ">="})) return 0;
  size_t end = behind_value(s, at + 1);
  if (between && end > at + 1 && s.is(end, "AND")) {
    const size_t second = end + 1;
    end = behind_value(s, second);
    if (end == second) return 0;
  } else if (between || end == at + 1) {
    return 0;
  }
  return end == s.tokens.size() || is_any(s, end, {"AND", "OR", ")", "GROUP", "ORDER", "LIMIT", "HAVING", "WINDOW"}) ? end : 0;
}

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

bool name_index_expressions(const ParsedStatement& s, const Schema& schema, Edits& edits) {
  const auto tables = tables_with_expressions(s, schema);
  size_t selects = 0;  // a column of an inner one may have the name of one outside
  for (size_t i = 0; i < s.tokens.size(); ++i) selects += s.is(i, "SELECT") ? 1 : 0;
  if (tables.empty() || selects != 1) return false;
  Edits numbered{s.text};
  number_parameters(s, numbered);
  bool any = false;
  for (const Table* table : tables) {
    for (const IndexExpression& one : index_expressions(*table)) {
      const ParsedStatement expression = parse_statement(one.text);
      for (size_t i = 1; i < s.tokens.size(); ++i) {
        if (!is_any(s, i - 1, {"WHERE", "AND", "OR", "ON", "NOT", "("})) continue;
        const ExpressionMatch found = match_expression(s, i, expression, *table);
        const size_t end = found.end > 0 ? behind_comparison(s, found.end) : 0;
        if (end == 0) continue;
        if (!std::exchange(any, true)) number_parameters(s, edits);
        const std::string same = numbered.apply(s.tokens[found.end].offset, s.tokens[end - 1].end());
        edits.insert(s.tokens[i].offset, "(");
        edits.insert(s.tokens[end - 1].end(), " AND " + found.qualifier + quote_name(hidden_name(one.column)) + " " + same + ")");
      }
    }
  }
  return any;
}

}  // namespace ddb::sql
