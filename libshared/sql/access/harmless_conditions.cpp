#include "sql/access/harmless_conditions.hpp"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"
#include "sql/parse/sources.hpp"

namespace ddb::sql {

namespace {

using Spellings = std::initializer_list<std::string_view>;

bool is_spelled(const ParsedStatement& s, size_t token, Spellings all) {
  return std::ranges::any_of(all, [&](std::string_view one) { return s.is(token, one) || s.symbol(token, one); });
}

bool is_given_value(const ParsedStatement& s, size_t token) {
  const TokenKind kind = token < s.tokens.size() ? s.tokens[token].kind : TokenKind::end;
  return kind == TokenKind::integer || kind == TokenKind::real || kind == TokenKind::blob || kind == TokenKind::parameter ||
         (kind == TokenKind::string && !s.symbol(token + 1, "."));
}

bool is_comparing(const ParsedStatement& s, size_t token) { return is_spelled(s, token, {"=", "<>", "<", "<=", ">", ">="}); }

size_t step_over(const ParsedStatement& s, size_t token) {
  return s.symbol(token, "(") ? skip_parentheses(s, token, s.tokens.size()) : token + 1;
}

/// The next of these words within the same parentheses, or else their end.
size_t next_of(const ParsedStatement& s, size_t token, Spellings words) {
  while (token < s.tokens.size() && !s.symbol(token, ")") && !is_spelled(s, token, words)) token = step_over(s, token);
  return token;
}

/// The first token within the parentheses that this one is in.
size_t level_start(const ParsedStatement& s, size_t token) {
  for (size_t depth = 0; token > 0; --token) {
    if (s.symbol(token - 1, ")")) ++depth;
    if (s.symbol(token - 1, "(") && depth-- == 0) break;
  }
  return token;
}

}  // namespace

/// One that is not true if a column in it is NULL, so that it also holds for the inner side of an outer join.
struct HarmlessConditions::Comparison {
  std::vector<size_t> labels = {};  // tokens before the dots of its columns
  std::vector<TokenSpan> casts = {};
};

HarmlessConditions::HarmlessConditions(const ParsedStatement& s, std::vector<Source> tables,
                                       std::function<bool(std::string_view)> is_cast)
    : s_{s}, tables_{std::move(tables)}, is_cast_{std::move(is_cast)} {
  for (const Source& table : tables_) table_tokens_.insert({table.name, table.alias});
  std::map<std::string, size_t> uses;
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.is_name(i) && !s.symbol(i + 1, ".") && !s.symbol(i - 1, ".") && !table_tokens_.contains(i)) ++uses[to_lower(s.name(i))];
  for (const Source& table : tables_) ++uses[to_lower(s.name(table.alias))];
  for (const Source& table : tables_)
    if (std::string label = to_lower(s.name(table.alias)); uses[label] == 1) labels_.emplace(std::move(label), table.alias);
}

bool HarmlessConditions::surround(const Source& source, size_t first) const {
  const size_t from = next_of(s_, first, {"FROM"}), end = next_of(s_, from, {"GROUP", "ORDER", "LIMIT"});
  if (!s_.is(first, "SELECT") || source.name < from || source.name >= end) return false;
  if (next_of(s_, first, {"HAVING", "UNION", "EXCEPT", "INTERSECT"}) < s_.tokens.size()) return false;
  for (size_t i = from; i < end; ++i) {
    const bool compares = is_comparing(s_, i) || is_spelled(s_, i, {"(", ")", ",", ".", "-"});
    if (!compares && !is_given_value(s_, i) && !is_harmless_word(i, {first, from})) return false;
  }
  return std::ranges::all_of(sources_of(s_), [&](const SourceName& one) {
    return one.name < from || one.name >= end || table_tokens_.contains(one.name);
  });
}

bool HarmlessConditions::is_harmless_word(size_t token, TokenSpan results) const {
  if (is_spelled(s_, token, {"FROM", "JOIN", "ON", "WHERE", "AND", "OR", "NOT", "NULL", "IS", "IN", "BETWEEN", "AS", "COLLATE"}))
    return true;
  if (!s_.is_name(token) || s_.symbol(token + 1, "(")) return false;
  if (table_tokens_.contains(token) || s_.symbol(token + 1, ".") || is_spelled(s_, token - 1, {".", "COLLATE"})) return true;
  // A name without a table may stand for a result, and these words may be names.
  for (size_t i = results.first; i < results.last; ++i)
    if (s_.is_name(i) && same_name(s_.name(i), s_.name(token))) return false;
  return is_spelled(s_, token, {"LEFT", "INNER", "CROSS", "TRUE", "FALSE"});
}

std::string HarmlessConditions::of_source(const Source& source, std::string_view alias) const {
  const Spellings ends{"WHERE", "GROUP", "HAVING", "WINDOW", "ORDER", "LIMIT", "UNION", "EXCEPT", "INTERSECT", "RETURNING", "DO"};
  const size_t where = next_of(s_, source.alias + 1, ends);
  if (!s_.is(where, "WHERE")) return {};
  const size_t end = std::min(next_of(s_, where + 1, ends), next_of(s_, where + 1, {"ON"}));
  return chosen(source, alias, {where + 1, end}, {level_start(s_, source.name), where});
}

std::string HarmlessConditions::of_target(const Source& target, TokenSpan where) const {
  return chosen(target, s_.at(target.alias), where, {});
}

/// `beside`: where the tables are that they may not name.
std::string HarmlessConditions::chosen(const Source& source, std::string_view alias, TokenSpan where, TokenSpan beside) const {
  const auto is_own = [&](size_t label) { return same_name(s_.name(label), s_.name(source.alias)); };
  const auto is_stored = [&](size_t label) {
    const auto table = labels_.find(to_lower(s_.name(label)));
    return is_own(label) || (table != labels_.end() && (table->second < beside.first || table->second >= beside.last));
  };
  const SyntaxNode* const condition = tree_.expression(where);
  if (condition == nullptr) return {};
  std::string out;
  for (const SyntaxNode* const term : condition->operands(NodeKind::conjunction)) {
    const TokenSpan span = term->span;
    Comparison one;
    if (!is_comparison(span, one) || std::ranges::none_of(one.labels, is_own) || !std::ranges::all_of(one.labels, is_stored))
      continue;
    // SQLite tests a constant before it reads any row, so no row decides whether a cast fails.
    for (const TokenSpan cast : one.casts) out.append(" AND typeof(").append(s_.cut(cast)).append(") <> ''");
    out += " AND";
    for (size_t i = span.first; i < span.last; ++i) (out += ' ') += s_.symbol(i + 1, ".") && is_own(i) ? alias : s_.at(i);
  }
  return out;
}

bool HarmlessConditions::is_comparison(TokenSpan span, Comparison& out) const {
  size_t at = span.first;
  const auto takes = [&](std::string_view word) { return is_spelled(s_, at, {word}) && ++at > 0; };
  if (!takes_operand(at, out)) return false;
  if (is_comparing(s_, at)) return takes_operand(++at, out) && at == span.last;
  const size_t columns = out.labels.size();
  if (takes("BETWEEN")) return takes_operand(at, out) && takes("AND") && takes_operand(at, out) && at == span.last;
  if (!takes("IN") || !takes("(")) return false;
  for (bool more = true; more; more = takes(","))
    if (!takes_operand(at, out)) return false;
  return takes(")") && at == span.last && out.labels.size() == columns;
}

bool HarmlessConditions::takes_operand(size_t& at, Comparison& out) const {
  if (s_.symbol(at, "-") && is_given_value(s_, at + 1)) ++at;
  if (is_given_value(s_, at)) {
    ++at;
  } else if (s_.is_identifier(at) && s_.symbol(at + 1, ".") && s_.is_identifier(at + 2)) {
    out.labels.push_back(at);
    at += 3;
  } else if (s_.symbol(at + 1, "(") && is_given_value(s_, at + 2) && s_.symbol(at + 3, ")") && is_cast_(s_.at(at))) {
    out.casts.push_back({at, at + 4});
    at += 4;
  } else {
    return false;
  }
  if (s_.is(at, "COLLATE")) at += 2;
  return true;
}

}  // namespace ddb::sql
