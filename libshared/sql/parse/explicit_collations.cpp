#include "sql/parse/explicit_collations.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace ddb::sql {

namespace {

bool is_any_keyword(const ParsedStatement& s, size_t token, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&](std::string_view word) { return s.is(token, word); });
}

/// Values that are equal under BINARY are equal under every collation, so no row is lost by that one.
bool is_loose_collate(const ParsedStatement& s, size_t token) {
  return s.is(token, "COLLATE") && !same_name(s.name(token + 1), "BINARY");
}

bool collates_result(const ParsedStatement& s, TokenSpan query) {
  for (size_t select = find_word(s, query, "SELECT"); select < query.last;) {
    const size_t from = find_word(s, {select, query.last}, "FROM");
    for (size_t i = select; i < from; ++i)
      if (is_loose_collate(s, i)) return true;
    select = find_word(s, {from, query.last}, "SELECT");
  }
  return false;
}

/// `in`: the keyword. Only a term of a condition whose left side is a column reaches a table.
void hide_collated_list(const ParsedStatement& s, size_t in, Edits& edits) {
  if (!s.symbol(in + 1, "(") || !s.is_identifier(in - 1)) return;
  size_t first = in - 1;
  while (s.symbol(first - 1, ".")) first -= 2;
  if (!is_any_keyword(s, first - 1, {"WHERE", "ON", "HAVING", "AND", "OR"}) && !s.symbol(first - 1, "(")) return;
  const size_t behind = skip_parentheses(s, in + 1, s.tokens.size());
  if (s.is(first, "NOT") || !collates_result(s, {in + 2, behind - 1})) return;
  edits.insert(s.tokens[first].offset, "+(");
  edits.insert(s.tokens[behind - 1].end(), ")");
}

/// What is known within one pair of parentheses.
struct Nesting {
  bool in_condition = false;
  bool has_collate = false;            // the operand of OR that is being read
  std::optional<size_t> last_or = {};  // before that operand
};

}  // namespace

void keep_explicit_collations(const ParsedStatement& s, Edits& edits) {
  const auto is_collate = [&](const Token& token) { return is_loose_collate(s, static_cast<size_t>(&token - s.tokens.data())); };
  if (std::ranges::none_of(s.tokens, is_collate)) return;
  std::vector<Nesting> open(1);
  const auto end_operand = [&](std::optional<size_t> next_or) {
    Nesting& level = open.back();
    const std::optional<size_t> beside = next_or ? next_or : level.last_or;
    if (std::exchange(level.has_collate, false) && beside) edits.insert(s.tokens[*beside].offset, " AND 1 ");
    level.last_or = next_or;
  };
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    if (s.symbol(i, "(")) {
      open.push_back({.in_condition = open.back().in_condition});
    } else if (s.symbol(i, ")") && open.size() > 1) {
      const bool has_collate = open.back().has_collate;
      end_operand(std::nullopt);
      open.pop_back();
      open.back().has_collate |= has_collate;
    } else if (is_any_keyword(s, i, {"WHERE", "ON", "HAVING", "SELECT", "GROUP", "ORDER", "RETURNING", "SET"}) ||
               s.tokens[i].kind == TokenKind::semicolon) {
      end_operand(std::nullopt);
      open.back().in_condition = is_any_keyword(s, i, {"WHERE", "ON", "HAVING"});
    } else if (open.back().in_condition) {
      if (s.is(i, "OR") && !is_any_keyword(s, i - 1, {"INSERT", "UPDATE"})) end_operand(i);
      if (s.is(i, "IN")) hide_collated_list(s, i, edits);
      open.back().has_collate |= is_loose_collate(s, i);
    }
  }
  end_operand(std::nullopt);
}

}  // namespace ddb::sql
