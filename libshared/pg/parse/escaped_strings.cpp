#include "pg/parse/escaped_strings.hpp"

#include <algorithm>

namespace ddb::pg {

namespace {

/// Behind what begins at a place and is no text: a comment, a quoted name, or $tag$...$tag$. The place: something else does.
size_t passed(std::string_view text, size_t at) {
  const auto behind = [&](std::string_view end, size_t from) {
    const size_t found = text.find(end, from);
    return found == text.npos ? text.size() : found + end.size();
  };
  if (text.substr(at).starts_with("--")) return behind("\n", at);
  if (text.substr(at).starts_with("/*")) return behind("*/", at + 2);
  if (text[at] == '"') return behind("\"", at + 1);
  if (text[at] != '$') return at;
  const size_t tag = text.find('$', at + 1);
  const auto is_letter = [](char c) { return c == '_' || (c | 32) >= 'a' || (c >= '0' && c <= '9'); };
  if (tag == text.npos || !std::ranges::all_of(text.substr(at + 1, tag - at - 1), is_letter)) return at;
  return behind(text.substr(at, tag - at + 1), tag + 1);
}

}  // namespace

std::string with_escapes(std::string_view text) {
  if (!text.contains('\\')) return std::string{text};
  std::string out;
  for (size_t at = 0; at < text.size();) {
    if (text[at] != '\'') {
      const size_t behind = std::max(passed(text, at), at + 1);
      out += text.substr(at, behind - at);
      at = behind;
      continue;
    }
    const bool marked = at > 0 && (text[at - 1] | 32) >= 'a' && (text[at - 1] | 32) <= 'z';  // E'...', x'...', or date'...'
    size_t end = at + 1;
    while (end < text.size() && text[end] != '\'') end += text[end] == '\\' ? 2 : 1;
    end = std::min(end + 1, text.size());
    const std::string_view literal = text.substr(at, end - at);
    if (!marked && literal.contains('\\')) out += " E";
    out += literal;
    at = end;
  }
  return out;
}

}  // namespace ddb::pg
