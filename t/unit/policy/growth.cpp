#include "policy/growth.hpp"

#include <doctest/doctest.h>

using namespace ddb;

TEST_CASE("U5: a load is recognized by the bytes of its new rows") {
  const auto is_load = [](uint64_t rows, uint64_t inserted) {
    policy::Figures figures;
    proto::RangeFigures& range = figures.said.emplace_back().ranges.emplace_back();
    range.rows = rows;
    range.bytes = 100 * rows;
    range.inserted = inserted;
    return policy::has_fast_growth(figures, {.split_bytes = 1'000'000});
  };
  CHECK(is_load(2500, 2500));
  CHECK_FALSE(is_load(9000, 2499));
  CHECK_FALSE(is_load(10, 9000));  // a queue
  CHECK_FALSE(is_load(0, 0));
}
