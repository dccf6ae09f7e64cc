#include "pg/define/expression_words.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "pg/parse/scan.hpp"
#include "pg/parse/tree.hpp"
#include "pg/translate/folding.hpp"
#include "pg/type/identifier.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/schema_text/expression_text.hpp"

namespace ddb::pg {

namespace {

/// A column with such a name is in quotes.
bool is_word_of_expressions(const sql::ParsedStatement& s, size_t token) {
  static constexpr std::array<std::string_view, 20> words{"AND",  "AS",    "BETWEEN", "CASE", "COLLATE", "DISTINCT", "ELSE",
                                                          "END",  "FALSE", "FROM",    "GLOB", "IN",      "IS",       "NOT",
                                                          "NULL", "OR",    "REGEXP",  "THEN", "TRUE",    "WHEN"};
  return std::ranges::any_of(words, [&](std::string_view word) { return s.is(token, word); });
}

/// Puts numbers in place of the columns that the tree of `text` names.
void number_columns(const Node& node, std::string_view text, const std::vector<const sql::Column*>& columns, sql::Edits& edits) {
  for (const Node& child : node) number_columns(child, text, columns, edits);
  const auto is_it = [&](const sql::Column* one) { return sql::same_name(one->name, node["fields"].back().text()); };
  const auto found = node.is("ColumnRef") ? std::ranges::find_if(columns, is_it) : columns.end();
  if (found == columns.end()) return;
  const Tokens tokens = scan(text.substr(node.offset()));
  edits.replace(node.offset(), node.offset() + tokens[2 * node["fields"].size() - 2].end(),
                "$" + std::to_string(found - columns.begin() + 1));
}

}  // namespace

std::vector<const sql::Column*> named_columns(std::string_view sql, const sql::Table& table) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  std::vector<const sql::Column*> out;
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    if (!s.is_identifier(i) || s.symbol(i + 1, "(") || s.is(i - 1, "AS") || s.is(i - 1, "COLLATE") ||
        is_word_of_expressions(s, i))
      continue;
    const sql::Column* const column = table.find_column(s.name(i));
    if (column != nullptr && std::ranges::count(out, column) == 0) out.push_back(column);
  }
  return out;
}

std::string with_words(std::string_view sql, std::string_view words, const sql::Table& table) {
  if (sql::tokenize(sql).size() <= 2) return std::string{sql};  // a column or a constant speaks for itself
  constexpr std::string_view select = "SELECT ";
  const std::string query = std::string{select}.append(words);
  sql::Edits edits{query};
  if (const auto tree = Tree::of(query)) number_columns(tree->root(), query, named_columns(sql, table), edits);
  return sql::with_source(sql, edits.apply(select.size(), query.size()));
}

std::optional<std::string> kept_words(std::string_view sql, const sql::Table& table) {
  const auto source = sql::source_of_expression(sql);
  if (!source) return std::nullopt;
  const std::string& words = *source;
  const std::vector<const sql::Column*> columns = named_columns(sql, table);
  sql::Edits edits{words};
  for (const Token& token : scan(words)) {
    size_t number = 0;
    if (token.form == Form::numbered) std::from_chars(words.data() + token.offset + 1, words.data() + token.end(), number);
    if (number > 0 && number <= columns.size())
      edits.replace(token.offset, token.end(), shown_identifier(columns[number - 1]->name));
  }
  return edits.apply();
}

std::string with_default_source(std::string_view sql, std::string_view words) {
  return sql::default_with_source(sql, fit_for_comment(words));
}

}  // namespace ddb::pg
