#include "codec/crc.hpp"

#include <doctest/doctest.h>

#ifdef __x86_64__
#include <cpuid.h>
#endif

#include "unit/support/skip.hpp"

using ddb::codec::crc32c;

TEST_CASE("CRC32C of the check string (RFC 3720 appendix B.4 family)") {
  CHECK(crc32c("123456789") == 0xe3069283);
  CHECK(crc32c("6789", crc32c("12345")) == 0xe3069283);
}

TEST_CASE("CRC-64/XZ of the check string") {
  CHECK(ddb::codec::crc64("123456789") == 0x995dc9bbdf1939fa);
  CHECK(ddb::codec::crc64("6789", ddb::codec::crc64("12345")) == 0x995dc9bbdf1939fa);
}

TEST_CASE("CRC32C is the same for short and long pieces, at any offset") {
  std::string bytes;
  for (size_t i = 0; i < 1100; ++i) bytes.push_back(static_cast<char>(i * 131 + i / 7));
  for (size_t cut = 0; cut <= bytes.size(); ++cut)
    CHECK(crc32c(ddb::BytesView{bytes}.substr(cut), crc32c(ddb::BytesView{bytes}.substr(0, cut))) == crc32c(bytes));
}

#ifdef __x86_64__
TEST_CASE("a checksum leaves the upper halves of the vector registers unused") {
  unsigned a = 0, b = 0, c = 0, d = 0;
  constexpr unsigned tells_state_in_use = 4;
  if (__get_cpuid_count(0xd, 1, &a, &b, &c, &d) == 0 || (a & tells_state_in_use) == 0)
    return ddb::test::report_skip("this processor does not tell which registers are in use");
  const auto upper_halves = [] {
    constexpr unsigned of_ymm_and_zmm = 0x44;
    unsigned low = 0, high = 0;
    __asm__ volatile("xgetbv" : "=a"(low), "=d"(high) : "c"(1) : "memory");
    return low & of_ymm_and_zmm;
  };
  const std::string bytes(4096, 'x');
  const unsigned after_32 = (crc32c(bytes), upper_halves());
  const unsigned after_64 = (ddb::codec::crc64(bytes), upper_halves());
  CHECK(after_32 == 0);
  CHECK(after_64 == 0);
}
#endif
