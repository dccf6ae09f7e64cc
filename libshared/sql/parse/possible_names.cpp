#include "sql/parse/possible_names.hpp"

#include <algorithm>

#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

namespace {

bool continues_name(char c) {
  return (lower(c) >= 'a' && lower(c) <= 'z') || is_digit(c) || c == '_' || static_cast<unsigned char>(c) >= 0x80;
}

/// The word or quoted name that the text begins with, which it then loses with the spaces behind it. Empty: there is none.
std::string take_leading_name(std::string_view& text) {
  const bool is_quoted = text.starts_with('"');
  const size_t size =
      is_quoted ? Lexer{text}.next().size : static_cast<size_t>(std::ranges::find_if_not(text, continues_name) - text.begin());
  std::string name = to_lower(is_quoted && size > 1 ? unquote(text.substr(0, size)) : std::string{text.substr(0, size)});
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n", size), text.size()));
  return name;
}

void visit_if_name(std::string_view sql, const Token& token, const std::function<void(std::string_view)>& visit) {
  const std::string_view text = sql.substr(token.offset, token.size);
  if (token.kind == TokenKind::word) visit(text);
  else if (token.kind == TokenKind::quoted || token.kind == TokenKind::string) visit(unquote(text));
}

}  // namespace

/// Without knowing where strings end, any quote may begin a name.
std::set<PossibleName> possible_names(std::string_view source) {
  std::set<PossibleName> all;
  for_each_name(source, [&](std::string_view name) { all.insert({"", to_lower(name)}); });
  for (size_t at = 0; at < source.size(); ++at) {
    if (source[at] != '"' && (!continues_name(source[at]) || (at > 0 && continues_name(source[at - 1])))) continue;
    std::string_view rest = source.substr(at);
    const std::string first = take_leading_name(rest);
    all.insert({"", first});
    if (!rest.starts_with('.')) continue;
    rest.remove_prefix(std::min(rest.find_first_not_of(" \t\r\n", 1), rest.size()));
    all.insert({first, take_leading_name(rest)});
  }
  return all;
}

void for_each_name(std::string_view sql, const std::function<void(std::string_view)>& visit) {
  Lexer lexer{sql};
  for (Token token = lexer.next(); token.kind != TokenKind::end; token = lexer.next()) visit_if_name(sql, token, visit);
}

void for_each_name(const ParsedStatement& s, const std::function<void(std::string_view)>& visit) {
  for (const Token& token : s.tokens) visit_if_name(s.text, token, visit);
}

void for_each_object_name(const ParsedStatement& s, const std::function<void(std::string_view)>& visit) {
  const SyntaxNode* const root = s.parsed_tree ? s.parsed_tree->root() : nullptr;
  if (root == nullptr || root->is(NodeKind::definition)) return for_each_name(s, visit);
  for (const SyntaxNode& node : s.parsed_tree->nodes()) {
    const bool is_object = node.is_relation() || node.is(NodeKind::target) || node.is(NodeKind::call);
    // Functions take the names of tables as texts, which may be in double quotes.
    const bool is_argument = node.is(NodeKind::column) && node.parent != nullptr && node.parent->is(NodeKind::table_call);
    if (is_object || is_argument || (node.is(NodeKind::literal) && s.tokens[node.token].kind == TokenKind::string))
      visit_if_name(s.text, s.tokens[node.token], visit);
  }
}

bool may_name(std::string_view sql, std::string_view name) {
  name = name.substr(0, name.find_first_of("\"'`"));  // which the text may double
  if (name.empty()) return true;
  const auto occurs_with = [&](char first) {
    for (size_t at = sql.find(first); at != std::string_view::npos; at = sql.find(first, at + 1))
      if (equal_nocase(sql.substr(at, name.size()), name)) return true;
    return false;
  };
  const char first = lower(name.front());
  return occurs_with(first) || (first >= 'a' && first <= 'z' && occurs_with(static_cast<char>(first - 'a' + 'A')));
}

}  // namespace ddb::sql
