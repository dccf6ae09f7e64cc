#include "codec/base64.hpp"

#include <doctest/doctest.h>

#include <string>

namespace ddb::codec {

TEST_CASE("base64 is written with and without padding, and read back") {
  CHECK(to_base64("f") == "Zg==");
  CHECK(to_base64("\xfb\xff") == "+/8=");
  CHECK(to_base64("foob", Base64Padding::without) == "Zm9vYg");
  for (Bytes bytes; bytes.size() < 256; bytes += static_cast<char>(bytes.size()))
    CHECK(from_base64_digits(to_base64(bytes, Base64Padding::without)) == bytes);
}

TEST_CASE("base64 has exactly 64 digits, and its leftover bits are ignored") {
  int accepted = 0;
  for (int c = 0; c < 256; ++c) accepted += from_base64_digits(std::string{"Zm9"} + static_cast<char>(c)) ? 1 : 0;
  CHECK(accepted == 64);
  CHECK(from_base64_digits("Zh") == "f");
  CHECK(from_base64_digits("Zm9vY") == "foo");
}

}  // namespace ddb::codec
