#include "pg/parse/lifting.hpp"

#include <algorithm>
#include <charconv>
#include <ranges>

#include "pg/parse/scan.hpp"
#include "sql/bind/relation_names.hpp"

namespace ddb::pg {

namespace {

using sql::TokenKind;

/// Literals such as 'now' are evaluated when the statement is read, and AS OF SYSTEM TIME chooses its schema then.
bool names_time(const Tokens& tokens, size_t i) {
  if (tokens[i].kind != TokenKind::string) return tokens.is(i, "SYSTEM");
  const std::string said = sql::to_lower(tokens.text(i));
  return std::ranges::any_of(Tokens::Words{"now", "today", "tomorrow", "yesterday"},
                             [&](auto one) { return said.contains(one); });
}

/// False for a parameter, and for keywords with which parameters could change the meaning, as in GROUP BY, where equal literals are the same
/// expression.
bool allows_lifting(const Tokens& tokens, size_t i) {
  if (tokens[i].kind == TokenKind::string) return !names_time(tokens, i);
  if (tokens[i].kind != TokenKind::word) return tokens[i].kind != TokenKind::parameter;
  static constexpr std::string_view words[]{"GROUP", "DISTINCT", "UNION",  "INTERSECT",   "EXCEPT", "HAVING",
                                            "OVER",  "WITH",     "WINDOW", "TABLESAMPLE", "SYSTEM"};
  const std::string_view word = tokens.text(i);
  const auto is_it = [&](std::string_view one) { return (one[0] | ' ') == (word[0] | ' ') && sql::equal_nocase(one, word); };
  return std::ranges::none_of(words, is_it);
}

/// An int4 that ends its expression.
bool is_last_number(const Tokens& tokens, size_t i) {
  constexpr size_t digits_max = 9;
  return tokens[i].kind == TokenKind::integer && tokens[i].size <= digits_max &&
         std::ranges::all_of(tokens.text(i), sql::is_digit) &&
         (i + 1 == tokens.last() ||
          tokens.is_any(i + 1, {")", ",", "AND", "OR", "WHERE", "RETURNING", "ORDER", "LIMIT", "FOR", "ON"}));
}

}  // namespace

[[gnu::flatten]] std::optional<ParameterizedStatement> lifted(std::string_view statement) {
  constexpr size_t numbers_max = 32;
  if (statement.size() > shared_bytes_max) return std::nullopt;
  const Tokens tokens = scan(statement);
  if (!tokens.is_any(0, {"SELECT", "INSERT", "UPDATE", "DELETE"})) return std::nullopt;
  const auto is_operand = [&](size_t i) {
    return tokens.is_name(i) && !tokens.is_any(i, {"WHERE", "AND", "OR", "NOT", "SET", "SELECT"});
  };
  ParameterizedStatement out;
  size_t copied = 0;
  int depth = 0;
  const bool inserts = tokens.is(0, "INSERT");
  bool values = false, condition = !tokens.is(0, "SELECT");
  for (size_t i = 1; i < tokens.last(); ++i) {
    if (!allows_lifting(tokens, i)) return std::nullopt;
    if (inserts) depth += tokens.text(i) == "(" ? 1 : tokens.text(i) == ")" ? -1 : 0;
    values = values || (inserts && depth == 0 && tokens.is(i, "VALUES"));
    condition = condition || tokens.is(i, "WHERE");
    if (!condition || !is_last_number(tokens, i)) continue;
    const size_t before = tokens.is(i - 1, "-") && !is_operand(i - 2) ? i - 2 : i - 1;  // in a - 5 the minus is binary
    const bool inserted = values && depth == 1 && tokens.is_any(before, {"(", ","});
    if (!inserted && !(tokens.is_any(before, {"=", "<", ">", "<=", ">=", "<>", "!=", "+", "-"}) && is_operand(before - 1)))
      continue;
    std::from_chars(tokens.text(i).begin(), tokens.text(i).end(), out.numbers.emplace_back());
    out.text.reserve(statement.size() + 2 * numbers_max);
    out.text.append(statement, copied, tokens[i].offset - copied).append("$").append(std::to_string(out.numbers.size()));
    copied = tokens[i].end();
  }
  if (out.numbers.empty() || out.numbers.size() > numbers_max) return std::nullopt;
  out.text += statement.substr(copied);
  return out;
}

bool has_partial_index(const sql::ParsedStatement& statement, const sql::Schema& schema) {
  return std::ranges::any_of(sql::relation_names(statement), [&](const sql::RelationName& name) {
    const sql::Table* const table = schema.find_table(statement.name(name.token));
    return table != nullptr && std::ranges::any_of(table->indexes, [](const sql::Index& one) { return !one.where.empty(); });
  });
}

bool depends_on_time(std::string_view statement) {
  const Tokens tokens = scan(statement);
  return std::ranges::any_of(std::views::iota(size_t{0}, tokens.last()), [&](size_t i) { return names_time(tokens, i); });
}

}  // namespace ddb::pg
