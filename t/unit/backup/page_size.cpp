#include "backup/page_size.hpp"

#include <doctest/doctest.h>

using namespace std::chrono_literals;
using ddb::backup::PageSize;

TEST_CASE("J16: pages grow for a node that is far away, and not for one that is busy now and then") {
  PageSize size;
  for (int i = 0; i < 200; ++i) size.waited(i % 10 == 0 ? 400us : 20ms);
  CHECK(size.bytes() == PageSize::bytes_min);
  for (int i = 0; i < 200; ++i) size.waited(20ms);
  CHECK(size.bytes() == PageSize::bytes_max);
  for (int i = 0; i < 200; ++i) size.waited(0ms);
  CHECK(size.bytes() == PageSize::bytes_min);
}
