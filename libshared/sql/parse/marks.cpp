#include "sql/parse/marks.hpp"

namespace ddb::sql {

std::string escaped_for_mark(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '\\' || (c == '/' && out.ends_with('*')) || (c == '*' && out.ends_with('/'))) out += '\\';
    out += c;
  }
  return out;
}

std::string unescaped_from_mark(std::string_view escaped) {
  std::string out;
  for (size_t i = 0; i < escaped.size(); ++i) {
    if (escaped[i] == '\\' && i + 1 < escaped.size()) ++i;
    out += escaped[i];
  }
  return out;
}

}  // namespace ddb::sql
