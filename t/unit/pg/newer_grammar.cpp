// Statements that the grammars of libpg_query 15 and 17 read differently have one outcome. t/5045 runs these with the newer one.
#include <doctest/doctest.h>

#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

TEST_CASE("newer grammar: the options of a membership are refused, and change no right") {
  Talk talk;
  REQUIRE(does(talk, "CREATE ROLE staff; CREATE ROLE ann; CREATE ROLE bob; GRANT staff TO ann WITH ADMIN OPTION"));
  for (const char* const statement : {"GRANT staff TO bob WITH SET FALSE", "GRANT staff TO bob WITH ADMIN FALSE",
                                      "GRANT staff TO bob WITH ADMIN OPTION, INHERIT FALSE",
                                      "REVOKE INHERIT OPTION FOR staff FROM ann", "REVOKE SET OPTION FOR staff FROM ann"})
    CHECK_MESSAGE(rows(talk, statement).starts_with("E 42601"), statement);
  const char* const members = "SELECT member::regrole, admin_option FROM pg_auth_members WHERE roleid = 'staff'::regrole";
  CHECK(rows(talk, members) == "ann|t");
  REQUIRE(does(talk, "REVOKE ADMIN OPTION FOR staff FROM ann"));
  CHECK(rows(talk, members) == "ann|f");
}

TEST_CASE("newer grammar: subqueries without aliases, and SET EXPRESSION, work with either") {
  Talk talk;
  CHECK(rows(talk, "SELECT x / 4, y, column1 FROM (SELECT 1.0 AS x), (SELECT 2 AS y), (VALUES (3))") ==
        "0.25000000000000000000|2|3");
  REQUIRE(does(talk, "CREATE TABLE t (a int, g int GENERATED ALWAYS AS (a + 1) STORED); INSERT INTO t VALUES (1)"));
  REQUIRE(does(talk, "ALTER TABLE t ALTER g SET EXPRESSION AS (a + 2)"));
  CHECK(rows(talk, "SELECT g FROM t") == "3");
}

TEST_CASE("newer grammar: other clauses are refused with either") {
  Talk talk;
  REQUIRE(does(talk, "CREATE DOMAIN d AS int"));
  CHECK(rows(talk, "SELECT now() AT LOCAL").starts_with("E 42601"));
  CHECK(rows(talk, "ALTER DOMAIN d ADD NOT NULL").starts_with("E 42601"));
}
