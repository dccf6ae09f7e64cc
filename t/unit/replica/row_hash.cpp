// The hash of rows, which replicas of different releases compare (H1).
#include "replica/row_hash.hpp"

#include <doctest/doctest.h>

using namespace ddb;

TEST_CASE("H1: a row of any length has the CRC of its key, continued over its value") {
  Bytes bytes;
  for (int i = 0; i < 300; ++i) {
    bytes += static_cast<char>(i * 37);
    const BytesView key = BytesView{bytes}.substr(0, 1 + bytes.size() / 3);
    const BytesView value = BytesView{bytes}.substr(key.size());
    CHECK(replica::crc_of_both(key, value) == codec::crc64(value, codec::crc64(key)));
  }
}
