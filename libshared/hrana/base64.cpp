#include "hrana/base64.hpp"

#include "sql/row/base64.hpp"

namespace ddb::hrana {

void append_base64(std::string& out, BytesView bytes) { out += sql::to_base64(bytes, sql::Base64Padding::without); }

std::optional<Bytes> from_base64(std::string_view text) {
  for (int i = 0; i < 2 && text.ends_with('='); ++i) text.remove_suffix(1);
  if (text.size() % 4 == 1) return std::nullopt;
  return sql::from_base64_digits(text);
}

}  // namespace ddb::hrana
