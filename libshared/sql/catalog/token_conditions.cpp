#include "sql/catalog/token_conditions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "sql/catalog/index_expressions.hpp"
#include "sql/parse/hidden_names.hpp"

namespace ddb::sql {

namespace {

struct FoundCondition {
  TokenCondition kind;
  TokenSpan whole;
  TokenSpan pattern;
};

bool is_one_of(const ParsedStatement& s, size_t token, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&](std::string_view word) { return s.is(token, word) || s.symbol(token, word); });
}

/// After a literal, parameter, column, call, or something in parentheses.
size_t after_operand(const ParsedStatement& s, size_t at) {
  const size_t last = s.tokens.size();
  if (s.symbol(at, "(")) return skip_parentheses(s, at, last);
  if (s.symbol(at + 1, "(")) return skip_parentheses(s, at + 1, last);
  return std::min(s.symbol(at + 1, ".") ? at + 3 : at + 1, last);
}

/// The AND of a BETWEEN binds tighter than LIKE does.
bool begins_condition(const ParsedStatement& s, size_t at) {
  if (!is_one_of(s, at - 1, {"WHERE", "AND", "OR", "ON", "("})) return false;
  for (size_t i = 0; i < at; ++i)
    if (s.is(i, "BETWEEN") && find_word(s, {i, at}, "AND") == at - 1) return false;
  return true;
}

/// `value`: where E stands.
std::optional<FoundCondition> operator_condition(const ParsedStatement& s, TokenSpan value) {
  if (!is_one_of(s, value.last, {"LIKE", "GLOB"}) || after_operand(s, value.first) != value.last ||
      !begins_condition(s, value.first))
    return std::nullopt;
  TokenSpan pattern{value.last + 1, after_operand(s, value.last + 1)};
  while (s.symbol(pattern.last, "||")) pattern.last = after_operand(s, pattern.last + 1);
  const size_t end = s.is(pattern.last, "ESCAPE") && s.at(pattern.last + 1) == "'\\'" ? pattern.last + 2 : pattern.last;
  if (end < s.tokens.size() && !is_one_of(s, end, {"AND", "OR", ")", "GROUP", "ORDER", "LIMIT", "RETURNING", "UNION"}))
    return std::nullopt;
  return FoundCondition{s.is(value.last, "LIKE") ? TokenCondition::like : TokenCondition::glob, {value.first, end}, pattern};
}

std::optional<FoundCondition> call_condition(const ParsedStatement& s, TokenSpan value) {
  const size_t name = value.first - 2;
  if (!s.symbol(name + 1, "(") || !s.symbol(value.last, ",") || !is_one_of(s, name, {"pg_ts_match", "pg_like", "pg_ilike"}))
    return std::nullopt;
  const size_t end = skip_parentheses(s, name + 1, s.tokens.size());
  const std::vector<TokenSpan> arguments = split_row(s, {value.first, end - 1});
  if (arguments.size() != 2 && (arguments.size() != 3 || s.cut(arguments[2]) != "'\\'")) return std::nullopt;
  return FoundCondition{s.is(name, "pg_ts_match") ? TokenCondition::tsquery : TokenCondition::like, {name, end}, arguments[1]};
}

/// It is computed twice.
bool is_repeatable(const ParsedStatement& s, TokenSpan pattern) {
  for (size_t i = pattern.first; i < pattern.last; ++i)
    if (is_one_of(s, i, {"SELECT", "random", "randomblob", "nextval"})) return false;
  return !pattern.empty();
}

}  // namespace

bool name_token_conditions(const ParsedStatement& s, const Schema& schema, Edits& edits) {
  const auto tables = tables_with_expressions(s, schema);
  if (tables.empty()) return false;
  size_t first = 2;  // of where conditions may be: result columns are named by their texts
  while (first < s.tokens.size() && !is_one_of(s, first - 1, {"FROM", "WHERE"})) ++first;
  Edits numbered{s.text};
  number_parameters(s, numbered);
  bool any = false;
  for (const Table* table : tables) {
    for (const IndexExpression& hidden : index_expressions(*table)) {
      const Index& index = *table->index(hidden.index);
      if (index.tokens == Tokens::none) continue;
      const KeyColumn& part = index.columns.front();
      const std::string text =
          table->column(part.column) != nullptr ? quote_name(table->column(part.column)->name) : part.expression;
      const ParsedStatement expression = parse_statement(text);
      for (size_t i = first; i < s.tokens.size(); ++i) {
        const ExpressionMatch value = match_expression(s, i, expression, *table);
        auto found = value.end == 0 ? std::nullopt : call_condition(s, {i, value.end});
        if (value.end != 0 && !found) found = operator_condition(s, {i, value.end});
        if (!found || !is_repeatable(s, found->pattern) ||
            (found->kind == TokenCondition::tsquery) != (index.tokens == Tokens::lexemes))
          continue;
        if (!std::exchange(any, true)) number_parameters(s, edits);
        const std::string pattern =
            numbered.apply(s.tokens[found->pattern.first].offset, s.tokens[found->pattern.last - 1].end());
        edits.insert(s.tokens[found->whole.first].offset, "(");
        edits.insert(s.tokens[found->whole.last - 1].end(),
                     fmt::format(" AND {}({}{}, '{}' || ({})))", quote_name(internal::narrow_function), value.qualifier,
                                 quote_name(hidden_name(hidden.column)), static_cast<char>(found->kind), pattern));
      }
    }
  }
  return any;
}

}  // namespace ddb::sql
