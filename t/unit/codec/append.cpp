#include "base/append.hpp"

#include <doctest/doctest.h>

using namespace ddb;

TEST_CASE("short and long strings are appended whole, and nothing else is touched") {
  const Bytes letters = "abcdefghijklmnopqrstuvwxyz0123456789";
  for (size_t size = 0; size <= letters.size(); ++size) {
    const BytesView some = BytesView{letters}.substr(0, size);
    Bytes room(size + 2, '-');
    CHECK(copy_to(room.data() + 1, some) == room.data() + 1 + size);
    CHECK(room == "-" + Bytes{some} + "-");

    Bytes out = "before ";
    append_with(out, size + 5, [&](char* at) { return copy_to(at, some); });
    CHECK(out == "before " + Bytes{some});
  }
}
