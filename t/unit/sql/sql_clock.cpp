#include "sql/row/sql_clock.hpp"

#include <doctest/doctest.h>

TEST_CASE("the time of day follows a reference only if that contradicts the machine's clock (CK6)") {
  using namespace std::chrono_literals;
  const auto began = ddb::sql::time_of_day();
  for (const std::chrono::seconds error : {50s, 3600s, -3600s}) {
    ddb::sql::set_reference_time(began + error);
    const bool is_contradicted = error != 50s;
    CHECK(ddb::sql::wants_reference_time() == is_contradicted);
    CHECK(std::chrono::abs(ddb::sql::time_of_day() - began - (is_contradicted ? error : 0s)) / 1s < 30);
  }
  ddb::sql::set_reference_time(std::nullopt);
  CHECK_FALSE(ddb::sql::wants_reference_time());
}
