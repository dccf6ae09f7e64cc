#include "sql/condition/token_conditions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "sql/condition/index_expressions.hpp"
#include "sql/condition/indexed_text.hpp"
#include "sql/parse/function_traits.hpp"
#include "sql/parse/hidden_names.hpp"

namespace ddb::sql {

namespace {

struct FoundCondition {
  TokenCondition kind;
  TokenSpan whole;
  TokenSpan pattern;
  std::string qualifier = {};  // of the value's columns
  bool raised = false;         // the value is put in upper case first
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

/// What a token index is on.
struct IndexedValue {
  const Table& table;
  Tokens tokens;
  const ParsedStatement& expression;
  std::optional<IndexedText> text;
};

/// nullopt: the index does not have the tokens of this value.
std::optional<IndexedText> as_indexed(const ParsedStatement& s, TokenSpan value, const IndexedValue& indexed) {
  auto text = indexed_text(s, value, indexed.table);
  if (text && indexed.text) {
    const bool case_counts = indexed.tokens != Tokens::trigrams && (text->changes_case || indexed.text->changes_case);
    return text->spelling == indexed.text->spelling && !case_counts ? text : std::nullopt;
  }
  const ExpressionMatch same = match_expression(s, value.first, indexed.expression, indexed.table);
  return same.end == value.last ? std::optional{IndexedText{.spelling = {}, .qualifier = same.qualifier}} : std::nullopt;
}

/// A function of two arguments that an index of some kind can help with.
struct IndexedCall {
  std::string_view function;
  size_t argument;  // the indexed one
  Tokens tokens;
  TokenCondition kind;
};

constexpr std::array indexed_calls{
    IndexedCall{"pg_like", 0, Tokens::trigrams, TokenCondition::like},
    IndexedCall{"pg_ilike", 0, Tokens::trigrams, TokenCondition::like},
    IndexedCall{"ts_match_vq", 0, Tokens::lexemes, TokenCondition::tsquery},
    IndexedCall{"ts_match_qv", 1, Tokens::lexemes, TokenCondition::tsquery},
    IndexedCall{"pg_json_contains", 0, Tokens::json_values, TokenCondition::contains_json},
    IndexedCall{"pg_json_within", 1, Tokens::json_values, TokenCondition::contains_json},
    IndexedCall{"pg_json_contains", 0, Tokens::json, TokenCondition::contains_json},
    IndexedCall{"pg_json_within", 1, Tokens::json, TokenCondition::contains_json},
    IndexedCall{"pg_json_has", 0, Tokens::json, TokenCondition::has_key},
    IndexedCall{"pg_json_has_all", 0, Tokens::json, TokenCondition::has_all},
    IndexedCall{"pg_json_has_any", 0, Tokens::json, TokenCondition::has_any},
    IndexedCall{"pg_array_contains", 0, Tokens::elements, TokenCondition::has_all},
    IndexedCall{"pg_array_contains", 1, Tokens::elements, TokenCondition::within},
    IndexedCall{"pg_array_within", 0, Tokens::elements, TokenCondition::within},
    IndexedCall{"pg_array_within", 1, Tokens::elements, TokenCondition::has_all},
    IndexedCall{"pg_array_overlaps", 0, Tokens::elements, TokenCondition::has_any},
    IndexedCall{"pg_array_overlaps", 1, Tokens::elements, TokenCondition::has_any},
};

std::optional<FoundCondition> call_condition(const ParsedStatement& s, size_t name, const IndexedValue& indexed,
                                             const IndexedCall& call) {
  const size_t end = skip_parentheses(s, name + 1, s.tokens.size());
  if (end < name + 4) return std::nullopt;
  const std::vector<TokenSpan> arguments = split_row(s, {name + 2, end - 1});
  if (arguments.size() != 2 && (arguments.size() != 3 || s.cut(arguments[2]) != "'\\'")) return std::nullopt;
  const auto value = as_indexed(s, arguments[call.argument], indexed);
  if (!value) return std::nullopt;
  return FoundCondition{call.kind, {name, end}, arguments[1 - call.argument], value->qualifier, value->raised};
}

std::optional<FoundCondition> condition_at(const ParsedStatement& s, size_t at, const IndexedValue& indexed) {
  for (const IndexedCall& call : indexed_calls) {
    if (call.tokens != indexed.tokens || !s.is(at, call.function) || !s.symbol(at + 1, "(")) continue;
    if (auto found = call_condition(s, at, indexed, call)) return found;
  }
  if (indexed.tokens != Tokens::trigrams) return std::nullopt;
  const ExpressionMatch value = match_expression(s, at, indexed.expression, indexed.table);
  auto found = value.end == 0 ? std::nullopt : operator_condition(s, {at, value.end});
  if (found) found->qualifier = value.qualifier;
  return found;
}

/// For upper(E) LIKE Q. These capitals are also those of letters that the index does not fold to them: the dotless i, and U+1C80 to U+1C87.
std::string without_shared_capitals(std::string pattern) {
  for (const char* const capital : {"I", "В", "Д", "О", "С", "Т", "Ъ", "Ѣ"})
    pattern = fmt::format("replace({}, '{}', '_')", pattern, capital);
  return pattern;
}

/// It is computed twice.
bool is_repeatable(const ParsedStatement& s, TokenSpan pattern) {
  for (size_t i = pattern.first; i < pattern.last; ++i)
    if (s.is(i, "SELECT") || s.is(i, "pg_call") || volatility_of(to_lower(s.at(i))) != Volatility::stable) return false;
  return !pattern.empty();
}

/// SQLite 3.40 lets a "$narrow" in the ON of an outer join filter the side that the join preserves, too.
bool may_filter_preserved_side(const ParsedStatement& s, const FoundCondition& found) {
  const auto previous = [&](size_t token, std::initializer_list<std::string_view> words) {
    for (size_t depth = 0; token-- > 0;) {
      if (depth == 0 && is_one_of(s, token, words)) return token;
      if (s.symbol(token, ")")) ++depth;
      if (s.symbol(token, "(") && depth > 0) --depth;
    }
    return s.tokens.size();
  };
  const size_t on = previous(found.whole.first, {"ON", "WHERE", "HAVING", "SELECT"});
  if (!s.is(on, "ON")) return false;
  const size_t join = previous(on, {"JOIN", ","}), kind = s.is(join - 1, "OUTER") ? join - 2 : join - 1;
  if (!s.is(kind, "LEFT")) return is_one_of(s, kind, {"RIGHT", "FULL"});
  const ParsedStatement qualifier = parse_statement(found.qualifier);
  return qualifier.tokens.empty() || !same_name(qualifier.name(0), s.name(on - 1));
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
      const IndexedValue indexed{*table, index.tokens, expression,
                                 indexed_text(expression, {0, expression.tokens.size()}, *table)};
      for (size_t i = first; i < s.tokens.size(); ++i) {
        const auto found = condition_at(s, i, indexed);
        if (!found || !is_repeatable(s, found->pattern) || may_filter_preserved_side(s, *found)) continue;
        if (!std::exchange(any, true)) number_parameters(s, edits);
        const std::string pattern =
            numbered.apply(s.tokens[found->pattern.first].offset, s.tokens[found->pattern.last - 1].end());
        edits.insert(s.tokens[found->whole.first].offset, "(");
        edits.insert(s.tokens[found->whole.last - 1].end(),
                     fmt::format(" AND {}({}{}, '{}' || ({})))", quote_name(internal::narrow_function), found->qualifier,
                                 quote_name(hidden_name(hidden.column)), static_cast<char>(found->kind),
                                 found->raised ? without_shared_capitals(pattern) : pattern));
      }
    }
  }
  return any;
}

}  // namespace ddb::sql
