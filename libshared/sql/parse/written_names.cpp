#include "sql/parse/written_names.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "sql/parse/lexer.hpp"

namespace ddb::sql {

namespace {

/// Takes a lower-case word, or a name in quotes, from the start of the text. Empty: there is none.
std::string_view take_plain_part(std::string_view& text) {
  const auto continues = [](char c) { return (c >= 'a' && c <= 'z') || is_digit(c) || c == '_'; };
  const bool is_quoted = text.starts_with('"');
  const size_t end =
      is_quoted ? text.find('"', 1) : static_cast<size_t>(std::ranges::find_if_not(text, continues) - text.begin());
  if (end == 0 || end == std::string_view::npos || is_digit(text.front())) return {};
  const std::string_view part = is_quoted ? text.substr(1, end - 1) : text.substr(0, end);
  text.remove_prefix(end + (is_quoted ? 1 : 0));
  return part;
}

}  // namespace

std::optional<WrittenName> WrittenName::of_plain(std::string_view text) {
  std::string_view schema, name = take_plain_part(text);
  if (!name.empty() && text.starts_with('.')) text.remove_prefix(1), schema = std::exchange(name, take_plain_part(text));
  if (name.empty() || !text.empty()) return std::nullopt;
  return WrittenName{.schema = std::string{schema}, .name = std::string{name}};
}

WrittenName WrittenName::of(std::string_view text) {
  if (auto plain = of_plain(text)) return *std::move(plain);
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
