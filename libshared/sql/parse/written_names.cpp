#include "sql/parse/written_names.hpp"

#include <charconv>
#include <utility>

#include "sql/parse/lexer.hpp"

namespace ddb::sql {

WrittenName WrittenName::of(std::string_view text) {
  WrittenName out;
  Lexer lexer{text, 0};
  Token part, next;
  do {
    part = lexer.next(), next = lexer.next();
    const std::string_view word = text.substr(part.offset, part.size);
    out.schema = std::exchange(out.name, part.kind == TokenKind::quoted ? unquote(word) : to_lower(word));
  } while (text.substr(next.offset, next.size) == ".");
  if (next.kind != TokenKind::end) out.rest = text.substr(part.end());
  return out;
}

std::vector<std::string> listed_names(std::string_view list) {
  std::vector<std::string> out;
  for (const Token& token : tokenize(list))
    if (token.kind == TokenKind::word || token.kind == TokenKind::quoted || token.kind == TokenKind::string)
      out.push_back(unquote(list.substr(token.offset, token.size)));
  return out;
}

WrittenType WrittenType::of(std::string_view declared) {
  WrittenType out;
  bool inside = false;
  Lexer lexer{declared};
  for (Token token = lexer.next(); token.kind != TokenKind::end; token = lexer.next()) {
    const std::string_view text = declared.substr(token.offset, token.size);
    inside = text == "(" || (inside && text != ")");
    if (inside && token.kind == TokenKind::integer) {
      int32_t number = 0;
      if (std::from_chars(text.begin(), text.end(), number).ec == std::errc{})
        out.numbers.push_back(!out.numbers.empty() && declared[token.offset - 1] == '-' ? -number : number);
    } else if (token.kind == TokenKind::string) {
      out.literal = unquote(text);
    } else if (!inside && (token.kind == TokenKind::word || token.kind == TokenKind::quoted)) {
      if (out.second.empty()) (out.first.empty() ? out.first : out.second) = text;
      out.name.append(out.name.empty() ? "" : " ").append(to_lower(unquote(text)));
    }
  }
  return out;
}

}  // namespace ddb::sql
