#include "sql/write/noted_rows.hpp"

#include <doctest/doctest.h>

using namespace ddb;

TEST_CASE("noted rows keep their order, and their values up to a bound") {
  sql::NotedRows noted{30};
  noted.add("a", "first");
  noted.add("b", Bytes(20, 'x'));
  noted.add("c", "z");
  CHECK(noted.take(2) == std::vector<env::KeyValue>{{"a", "first"}, {"b", ""}});
  CHECK(!noted.empty());
  CHECK(noted.take(2) == std::vector<env::KeyValue>{{"c", "z"}});
  CHECK(noted.empty());
}
