#include "codec/base64.hpp"

#include "hrana/base64.hpp"

namespace ddb::hrana {

void append_base64(std::string& out, BytesView bytes) { out += codec::to_base64(bytes, codec::Base64Padding::without); }

std::optional<Bytes> from_base64(std::string_view text) {
  for (int i = 0; i < 2 && text.ends_with('='); ++i) text.remove_suffix(1);
  if (text.size() % 4 == 1) return std::nullopt;
  return codec::from_base64_digits(text);
}

}  // namespace ddb::hrana
