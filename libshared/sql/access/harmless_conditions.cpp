#include "sql/access/harmless_conditions.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"
#include "sql/parse/sources.hpp"

namespace ddb::sql {

namespace {

bool is_given_value(const ParsedStatement& s, size_t token) {
  const TokenKind kind = token < s.tokens.size() ? s.tokens[token].kind : TokenKind::end;
  return kind == TokenKind::integer || kind == TokenKind::real || kind == TokenKind::blob || kind == TokenKind::parameter ||
         (kind == TokenKind::string && !s.symbol(token + 1, "."));
}

bool is_comparing(const ParsedStatement& s, size_t token) { return s.is_any(token, {"=", "<>", "<", "<=", ">", ">="}); }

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

bool HarmlessConditions::surround(const Source& source) const {
  const SyntaxNode* const query = s_.tree().root();
  if (query == nullptr || !query->is(NodeKind::query) || (*query)[0].child(NodeKind::from) == nullptr) return false;
  const SyntaxNode& select = (*query)[0];
  const auto is_arm = [](const SyntaxNode* one) { return one->is(NodeKind::select) || one->is(NodeKind::values); };
  if (select.child(NodeKind::having) != nullptr || std::ranges::count_if(query->children, is_arm) > 1) return false;
  const size_t from = select[1].span.first, end = std::max(select[1].span.last, select.span_of(NodeKind::where).last);
  if (source.name < from || source.name >= end) return false;
  for (size_t i = from; i < end; ++i) {
    const bool compares = is_comparing(s_, i) || s_.is_any(i, {"(", ")", ",", ".", "-"});
    if (!compares && !is_given_value(s_, i) && !is_harmless_word(i, select[0].span)) return false;
  }
  return std::ranges::all_of(sources_of(s_), [&](const SourceName& one) {
    return one.name < from || one.name >= end || table_tokens_.contains(one.name);
  });
}

bool HarmlessConditions::is_harmless_word(size_t token, TokenSpan results) const {
  if (s_.is_any(token, {"FROM", "JOIN", "ON", "WHERE", "AND", "OR", "NOT", "NULL", "IS", "IN", "BETWEEN", "AS", "COLLATE"}))
    return true;
  if (!s_.is_name(token) || s_.symbol(token + 1, "(")) return false;
  if (table_tokens_.contains(token) || s_.symbol(token + 1, ".") || s_.is_any(token - 1, {".", "COLLATE"})) return true;
  // A name without a table may stand for a result, and these words may be names.
  for (size_t i = results.first; i < results.last; ++i)
    if (s_.is_name(i) && same_name(s_.name(i), s_.name(token))) return false;
  return s_.is_any(token, {"LEFT", "INNER", "CROSS", "TRUE", "FALSE"});
}

std::string HarmlessConditions::of_source(const Source& source, std::string_view alias) const {
  const SyntaxNode* const table = s_.tree().at(source.name);
  if (table == nullptr || !table->parent->is(NodeKind::source)) return {};
  const SyntaxNode& reader = *table->parent->parent->parent;
  const TokenSpan where = reader.span_of(NodeKind::where);
  const SyntaxNode* statement = reader.is(NodeKind::select) ? reader.parent : &reader;
  if (statement->parent != nullptr && statement->parent->is(NodeKind::change)) statement = statement->parent;
  return chosen(source, alias, where, {statement->span.first, where.first});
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
  const SyntaxNode* const condition = s_.tree().expression(where);
  if (condition == nullptr) return {};
  std::string out;
  for (const SyntaxNode* const term : condition->operands(NodeKind::conjunction)) {
    const TokenSpan span = term->span;
    Comparison one;
    if (!is_comparison(*term, one) || std::ranges::none_of(one.labels, is_own) || !std::ranges::all_of(one.labels, is_stored))
      continue;
    // SQLite tests a constant before it reads any row, so no row decides whether a cast fails.
    for (const TokenSpan cast : one.casts) out.append(" AND typeof(").append(s_.cut(cast)).append(") <> ''");
    out += " AND";
    for (size_t i = span.first; i < span.last; ++i) (out += ' ') += s_.symbol(i + 1, ".") && is_own(i) ? alias : s_.at(i);
  }
  return out;
}

bool HarmlessConditions::is_comparison(const SyntaxNode& term, Comparison& out) const {
  const auto takes_all = [&](const SyntaxNode& list) {
    return std::ranges::all_of(list.children, [&](const SyntaxNode* one) { return takes_operand(*one, out); });
  };
  if (term.is(NodeKind::binary)) return is_comparing(s_, term.token) && takes_all(term);
  if (term.is(NodeKind::between)) return !term.is_negated() && takes_all(term);
  if (!term.is(NodeKind::in) || term.is_negated() || !term[1].is(NodeKind::row) || !takes_operand(term[0], out)) return false;
  const size_t columns = out.labels.size();
  return takes_all(term[1]) && out.labels.size() == columns;
}

bool HarmlessConditions::takes_operand(const SyntaxNode& node, Comparison& out) const {
  const auto is_given = [&](const SyntaxNode& one) { return one.is(NodeKind::literal) && is_given_value(s_, one.token); };
  if (node.is(NodeKind::collate)) return takes_operand(node[0], out);
  if (node.is(NodeKind::unary)) return s_.symbol(node.token, "-") && is_given(node[0]);
  if (node.is(NodeKind::column) && node.token == node.span.first + 2) {
    out.labels.push_back(node.span.first);
    return s_.is_identifier(node.span.first) && s_.is_identifier(node.token);
  }
  if (!node.is(NodeKind::call)) return is_given(node);
  out.casts.push_back(node.span);
  return !node.children.empty() && std::ranges::all_of(node.children, [&](const SyntaxNode* one) { return is_given(*one); }) &&
         is_cast_(s_.at(node.token));
}

}  // namespace ddb::sql
