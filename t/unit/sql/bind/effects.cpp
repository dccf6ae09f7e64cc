#include "sql/bind/effects.hpp"

#include <doctest/doctest.h>

#include "unit/sql/database.hpp"

namespace ddb::sql {

TEST_CASE("the effects of a statement are those of its calls and of the views that it reads") {
  test::Database database;
  const auto session = database.session();
  REQUIRE(test::script(*session,
                       "CREATE TABLE t (random); CREATE VIEW drawn AS SELECT nextval('s') FROM t;"
                       "CREATE VIEW above AS SELECT * FROM drawn")
              .empty());
  const auto schema = session->present_schema();
  const auto of = [&](std::string_view text) { return effects_of(parse_statement(text), *schema); };
  CHECK(of("SELECT 1 WHERE 1 IN above").writes);
  CHECK(of("SELECT \"SetVal\" ('s', 1)").writes);
  CHECK(of("UPDATE t SET random = RANDOM()").volatility == Volatility::varies);
  CHECK(of("SELECT pg_call_stable('f()', '')").calls_routine);
  for (const std::string text : {"SELECT random AS drawn, 'pg_call(' FROM t", "WITH above AS (SELECT 1) SELECT * FROM above",
                                 "WITH nextval(a) AS (SELECT 1) SELECT a FROM nextval"})
    CHECK_MESSAGE(of(text).volatility == Volatility::stable, text);
  CHECK(relations_below(*schema->find_view("above"), *schema) == std::set<std::string>{"drawn", "t"});
}

}  // namespace ddb::sql
