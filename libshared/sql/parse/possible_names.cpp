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

}  // namespace ddb::sql
