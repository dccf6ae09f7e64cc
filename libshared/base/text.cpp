#include "base/text.hpp"

#include <algorithm>

namespace ddb {

std::string_view trimmed(std::string_view text, std::string_view characters) {
  text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
  return text.substr(0, text.find_last_not_of(characters) + 1);
}

void append_utf8(std::string& out, uint32_t code_point) {
  if (code_point < 0x80) return out.push_back(static_cast<char>(code_point));
  const int tails = code_point < 0x800 ? 1 : code_point < 0x10000 ? 2 : 3;
  out += static_cast<char>(0xff80 >> tails | code_point >> 6 * tails);
  for (int tail = tails; tail-- > 0;) out += static_cast<char>(0x80 | (code_point >> 6 * tail & 0x3f));
}

}  // namespace ddb
