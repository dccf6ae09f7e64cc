#include "cli/spelling.hpp"

#include <doctest/doctest.h>

using ddb::cli::nearest;

TEST_CASE("the name that was meant is a letter or two away, and the only one") {
  const std::vector<std::string> names{"customer", "order_line", "item", "items_old", "log"};
  CHECK(nearest("custmer", names) == "customer");
  CHECK(nearest("COSTUMER", names) == "customer");
  CHECK(nearest("orderline", names) == "order_line");
  CHECK(nearest("itme", names) == "item");
  CHECK(nearest("logs", names) == "log");
  CHECK(nearest("price", names) == "");
  CHECK(nearest("id", {"is"}) == "");
  CHECK(nearest("cat", {"car", "cut"}) == "");
  CHECK(nearest("car", {"cars", "cars"}) == "cars");
}
