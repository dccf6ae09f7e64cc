#include "shell/decompressor.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace ddb;
using namespace std::string_literals;

namespace {

/// The contents, or the error.
std::string decompressed(std::string_view bytes, size_t piece) {
  shell::Decompressor contents{[&]() -> Result<std::string_view> {
    const auto next = bytes.substr(0, piece);
    bytes.remove_prefix(next.size());
    return next;
  }};
  for (std::string out;;) {
    const auto next = contents.read();
    if (!next) return next.error().message;
    if (next->empty()) return out;
    out += *next;
  }
}

// Of "a,b\n" and 100 000 zeros.
const std::string gzipped =
    "\x1f\x8b\x08\x00\x00\x00\x00\x00\x02\x03\xed\xc1\x21\x01\x00\x00\x08\x03\x30\x4f\x16\x04\x95\x4e\xff"
    "\x10\xd4\x40\x6c\x4b\x6f\x0d"s +
    std::string(96, '\0') + "\xf0\xd6\x01\x3b\xb2\xa7\x09\xa4\x86\x01\x00"s;
const std::string zstd_frame =
    "\x28\xb5\x2f\xfd\x04\x58\x6d\x00\x00\x28\x61\x2c\x62\x0a\x30\x01\x00\x9c\x86\x39\xd0\x02\xa3\xd7\x05"
    "\x8a"s;

}  // namespace

TEST_CASE("gzip and zstd are decompressed in pieces of any size, and other bytes pass") {
  const std::string text = "a,b\n" + std::string(100'000, '0');
  for (const size_t piece : {1, 2, 3, 5, 1000}) {
    CHECK(decompressed(gzipped + gzipped + "\0\0"s, piece) == text + text);
    CHECK(decompressed(zstd_frame + zstd_frame, piece) == text + text);
    for (char kind = 0x50; kind < 0x60; ++kind) {
      const std::string skippable = kind + "\x2a\x4d\x18\x02\0\0\0ab"s;
      CHECK(decompressed(std::string{skippable}.append(zstd_frame).append(skippable), piece) == text);
    }
    for (const char* plain : {"", "(", "P*", "\x1f", "(SELECT 1);"}) CHECK(decompressed(plain, piece) == plain);
  }
}

TEST_CASE("a compressed stream that is cut off anywhere, damaged, or followed by other bytes is an error") {
  for (const std::string& whole : {gzipped, zstd_frame}) {
    for (size_t size = 4; size < whole.size(); ++size) CHECK(decompressed(whole.substr(0, size), 7).ends_with("data is cut off"));
    std::string damaged = whole;
    ++damaged.back();
    CHECK(decompressed(damaged, 7).contains("data is damaged"));
    CHECK(decompressed(whole + "more text", 7).contains("data is damaged"));
  }
}
