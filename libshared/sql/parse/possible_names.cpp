#include "sql/parse/possible_names.hpp"

#include "sql/parse/lexer.hpp"

namespace ddb::sql {

void for_each_name(std::string_view sql, const std::function<void(std::string_view)>& visit) {
  Lexer lexer{sql};
  for (Token token = lexer.next(); token.kind != TokenKind::end; token = lexer.next()) {
    const std::string_view text = sql.substr(token.offset, token.size);
    if (token.kind == TokenKind::word) visit(text);
    else if (token.kind == TokenKind::quoted || token.kind == TokenKind::string) visit(unquote(text));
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
