#include "sql/condition/syntax.hpp"

#include <algorithm>
#include <utility>

namespace ddb::sql {

std::optional<Comparison> Comparison::mirrored() const {
  using enum ConstraintOp;
  if (op == in || right.empty() || !upper.empty()) return std::nullopt;
  for (const auto& [one, other] : {std::pair{lt, gt}, {le, ge}, {gt, lt}, {ge, le}})
    if (op == one) return Comparison{other, right, left};
  return Comparison{op, right, left};
}

Syntax::Syntax(std::string_view sql) : ParsedStatement{parse_statement(sql)}, ends_(tokens.size()) {
  std::vector<size_t> open;
  for (size_t i = 0; i < tokens.size(); ++i) {
    ends_[i] = i + 1;
    if (is_any(i, {"(", "CASE"})) open.push_back(i);
    while (symbol(i, ")") && !open.empty() && !symbol(open.back(), "(")) open.pop_back();
    // END may also be the name of a column.
    if (open.empty() || !(symbol(i, ")") || (is(i, "END") && is(open.back(), "CASE") && ends_operand(i - 1)))) continue;
    ends_[open.back()] = i + 1;
    open.pop_back();
  }
}

bool Syntax::is_any(size_t token, std::initializer_list<std::string_view> words) const {
  const std::string_view own = at(token);  // with its quotes, if it has any
  for (const std::string_view word : words)
    if (word.size() == own.size() && equal_nocase(word, own)) return true;
  return false;
}

bool Syntax::contains(TokenSpan span, std::string_view word) const {
  for (size_t i = span.first; i < span.last; ++i)
    if (is_any(i, {word})) return true;
  return false;
}

size_t Syntax::find(TokenSpan span, std::initializer_list<std::string_view> words) const {
  size_t i = span.first;
  while (i < span.last && (!is_any(i, words) || symbol(i - 1, "."))) i = skip(i);
  return std::min(i, span.last);
}

size_t Syntax::condition_end(size_t first) const {
  for (size_t i = first; i < tokens.size(); i = skip(i)) {
    if (is_any(i, {")", ";", ",", "WHERE", "GROUP", "HAVING", "ORDER", "LIMIT", "UNION", "EXCEPT", "INTERSECT", "RETURNING", "ON",
                   "THEN", "SELECT", "JOIN", "AS"}))
      return i;
    if (is(i, "FROM") && !is(i - 1, "DISTINCT")) return i;
    const bool follows_operand = i > first && ends_operand(i - 1);  // otherwise these words are names
    if (follows_operand && is_any(i, {"WINDOW", "DO", "BEGIN", "NATURAL", "LEFT", "RIGHT", "FULL", "INNER", "CROSS"})) return i;
  }
  return tokens.size();
}

bool Syntax::is_operator_word(size_t token) const {
  if (is_any(token, {"LIKE", "GLOB", "REGEXP", "MATCH", "OVER", "FILTER", "OFFSET"}))  // these may also be names
    return ends_operand(is(token - 1, "NOT") ? token - 2 : token - 1);
  if (is(token, "BY")) return is_any(token - 1, {"ORDER", "GROUP", "PARTITION"});
  return is_any(token, {"AND",  "OR",   "NOT",     "IS",     "IN",     "BETWEEN", "ESCAPE",   "CASE", "WHEN",
                        "THEN", "ELSE", "COLLATE", "EXISTS", "AS",     "SELECT",  "DISTINCT", "ALL",  "FROM",
                        "JOIN", "ON",   "USING",   "WHERE",  "HAVING", "LIMIT",   "VALUES"});
}

bool Syntax::ends_operand(size_t token) const {
  if (token >= tokens.size()) return false;
  return tokens[token].kind == TokenKind::symbol ? symbol(token, ")") : !is_operator_word(token);
}

TokenSpan Syntax::unwrap(TokenSpan span) const {
  while (symbol(span.first, "(") && skip(span.first) == span.last && !begins_query(span.first + 1)) {
    const TokenSpan inner{span.first + 1, span.last - 1};
    if (find(inner, {","}) < inner.last) break;
    span = inner;
  }
  return span;
}

std::vector<TokenSpan> Syntax::list(TokenSpan span) const {
  std::vector<TokenSpan> items;
  for (; !span.empty(); span.first = items.back().last + 1) items.push_back({span.first, find(span, {","})});
  return items;
}

void Syntax::split(TokenSpan span, std::string_view word, std::vector<TokenSpan>& operands) const {
  if (span.empty()) return;
  span = unwrap(span);
  if (word == "AND" && find(span, {"OR"}) < span.last) return operands.push_back(span);
  size_t first = span.first;
  size_t betweens = 0;  // that still lack their AND
  for (size_t i = span.first; i < span.last; i = skip(i)) {
    if (is(i, "BETWEEN")) ++betweens;
    else if (betweens > 0 && is(i, "AND")) --betweens;
    else if (is(i, word)) split({std::exchange(first, i + 1), i}, word, operands);
  }
  first == span.first ? operands.push_back(span) : split({first, span.last}, word, operands);
}

std::vector<TokenSpan> Syntax::conjuncts(TokenSpan span) const {
  std::vector<TokenSpan> operands;
  split(span, "AND", operands);
  return operands;
}

std::vector<TokenSpan> Syntax::disjuncts(TokenSpan span) const {
  std::vector<TokenSpan> operands;
  split(span, "OR", operands);
  return operands;
}

std::optional<Comparison> Syntax::comparison(TokenSpan span) const {
  using Op = ConstraintOp;
  const auto next_operator = [&](size_t from) {
    return find({from, span.last},
                {"=",       "==",     "<",       "<=",   ">",    ">=",     "<>",    "!=",  "IS", "IN",      "NOT",
                 "BETWEEN", "ISNULL", "NOTNULL", "LIKE", "GLOB", "REGEXP", "MATCH", "AND", "OR", "DISTINCT"});
  };
  const size_t op = next_operator(span.first);
  if (op == span.first || op == span.last) return std::nullopt;
  const TokenSpan left{span.first, op}, right{op + 1, span.last};
  if (right.empty()) return Comparison{is(op, "ISNULL") ? Op::is_null : Op::not_null, left};
  if (is(span.last - 1, "NULL") && op + (is(op + 1, "NOT") ? 3 : 2) == span.last && is_any(op, {"IS", "NOT"}))
    return Comparison{is(span.last - 2, "NOT") ? Op::not_null : Op::is_null, left};
  const size_t second = next_operator(op + 1);
  if (is(op, "BETWEEN") && second < span.last && is(second, "AND") && next_operator(second + 1) == span.last)
    return Comparison{Op::ge, left, {op + 1, second}, {second + 1, span.last}};
  if (second < span.last) return std::nullopt;
  if (is(op, "IN") && symbol(op + 1, "(") && skip(op + 1) == span.last) return Comparison{Op::in, left, {op + 2, span.last - 1}};
  static constexpr std::pair<std::string_view, Op> binary[] = {{"=", Op::eq},  {"==", Op::eq}, {"<", Op::lt},
                                                               {"<=", Op::le}, {">", Op::gt},  {">=", Op::ge},
                                                               {"<>", Op::ne}, {"!=", Op::ne}, {"IS", Op::is}};
  for (const auto& [word, kind] : binary)
    if (is_any(op, {word})) return Comparison{kind, left, right};
  return std::nullopt;
}

bool Syntax::is_call(size_t token) const {
  return symbol(token + 1, "(") && is_identifier(token) && !is_operator_word(token) && !is(token, "CAST") && !is(token - 1, "AS");
}

bool Syntax::is_call_of(TokenSpan span, std::initializer_list<std::string_view> names) const {
  return is_any(span.first, names) && symbol(span.first + 1, "(") && skip(span.first + 1) == span.last;
}

bool Syntax::begins_reference(size_t token) const {
  if (is_name(token) && symbol(token + 1, ".")) return true;
  if (!is_identifier(token) || symbol(token + 1, "(") || is_operator_word(token)) return false;
  return !is_any(token, {"NULL", "TRUE", "FALSE", "CURRENT_DATE", "CURRENT_TIME", "CURRENT_TIMESTAMP"}) &&
         !is_any(token - 1, {"AS", "COLLATE"}) && !ends_operand(token - 1);
}

size_t Syntax::reference_end(size_t token) const {
  while (symbol(token + 1, ".")) token += 2;
  return token + 1;
}

bool Syntax::is_reference(TokenSpan span) const { return reference_end(span.first) == span.last && begins_reference(span.first); }

std::vector<TokenSpan> Syntax::references(TokenSpan span) const {
  std::vector<TokenSpan> found;
  for (size_t i = span.first; i < span.last; i = reference_end(i))
    if (begins_reference(i)) found.push_back({i, reference_end(i)});
  return found;
}

}  // namespace ddb::sql
