#include "codec/base64.hpp"

#include <sodium/utils.h>

#include <algorithm>

namespace ddb::codec {

std::string to_base64(BytesView bytes, Base64Padding padding) {
  const int variant = padding == Base64Padding::with ? sodium_base64_VARIANT_ORIGINAL : sodium_base64_VARIANT_ORIGINAL_NO_PADDING;
  std::string text(sodium_base64_encoded_len(bytes.size(), variant), '\0');
  sodium_bin2base64(text.data(), text.size(), reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), variant);
  text.pop_back();  // the terminating NUL
  return text;
}

std::optional<Bytes> from_base64_digits(std::string_view digits) {
  // libsodium 1.0.18 takes bytes beyond ASCII for digits.
  if (std::ranges::any_of(digits, [](char c) { return (c & 0x80) != 0; })) return std::nullopt;
  // It refuses leftover bits, so zeros complete the last group.
  std::string groups{digits};
  groups.resize((digits.size() + 3) / 4 * 4, 'A');
  Bytes bytes(groups.size() / 4 * 3, '\0');
  if (sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), groups.data(), groups.size(), nullptr,
                        nullptr, nullptr, sodium_base64_VARIANT_ORIGINAL_NO_PADDING) != 0)
    return std::nullopt;
  bytes.resize(digits.size() * 3 / 4);
  return bytes;
}

}  // namespace ddb::codec
