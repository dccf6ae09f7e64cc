// A parameter means what a constant of its type would. The answers are PostgreSQL 15's.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "pg/type/types.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

std::string run_with(Talk& talk, std::string_view sql, const std::vector<uint32_t>& types, const Texts& values) {
  return talk.ask(parse("", sql, types) + bound("", "", values) + execute("") + sync_point());
}

}  // namespace

TEST_CASE("the query of a cursor or of a new table has the types of its parameters") {
  Talk talk;
  const std::vector<uint32_t> types{oid::int4, oid::int4, oid::numeric};
  REQUIRE(does(talk, "CREATE TABLE t (n numeric); INSERT INTO t VALUES (9.50), (10.5); BEGIN"));
  CHECK(run_with(talk, "DECLARE c CURSOR FOR SELECT $1 / $2, $3 FROM t WHERE n > $3", types, {"7", "2", "10.0"})
            .contains("C DECLARE"));
  CHECK(rows(talk, "FETCH ALL FROM c") == "3|10.0");
  CHECK(run_with(talk, "DECLARE d CURSOR FOR SELECT n FROM t WHERE n < $1", {}, {"10"}).contains("C DECLARE"));
  CHECK(rows(talk, "FETCH ALL FROM d") == "9.50");
  CHECK(run_with(talk, "CREATE TABLE u AS SELECT $1 / $2 AS q, $3 AS n", types, {"7", "2", "1.10"}).contains("C SELECT 1"));
  CHECK(rows(talk, "TABLE u") == "3|1.10");
  REQUIRE(does(talk, "CREATE TABLE visit AS SELECT timestamptz '2031-02-02 00:00+00' AS at"));
  CHECK(run_with(talk, "CREATE TABLE found AS SELECT * FROM visit WHERE at = $1", {0}, {"2031-02-02T00:00:00Z"})
            .contains("C SELECT 1"));
}

TEST_CASE("a statement takes a parameter that its translation does not need") {
  Talk talk;
  REQUIRE(does(talk, "CREATE FUNCTION fixed(text) RETURNS int LANGUAGE sql AS 'SELECT 77'"));
  CHECK(run_with(talk, "SELECT fixed($1)", {}, {"a"}).contains("D 77"));
  CHECK(run_with(talk, "SELECT $1", {oid::int4, oid::int4}, {"1", "2"}).contains("D 1"));
  CHECK(run_with(talk, "SELECT $1", {oid::int4, oid::int4}, {"1", "2", "3"}).contains("E 08P01"));
  REQUIRE(does(talk, "PREPARE p AS SELECT fixed($1)"));
  CHECK(rows(talk, "EXECUTE p ('a')") == "77");
}

TEST_CASE("a prepared statement outlasts the renaming of an enumeration that it returns") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TYPE e AS ENUM ('a'); CREATE TABLE t (e e); INSERT INTO t VALUES ('a')"));
  REQUIRE(does(talk, "PREPARE p AS SELECT array_agg(e) FROM t"));
  CHECK(rows(talk, "EXECUTE p") == "{a}");
  REQUIRE(does(talk, "ALTER TYPE e RENAME TO renamed"));
  CHECK(rows(talk, "EXECUTE p") == "{a}");
}

TEST_CASE("a parameter is read as a literal of its type is") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (n numeric UNIQUE); INSERT INTO t VALUES ('Infinity')"));
  CHECK(run_with(talk, "INSERT INTO t VALUES ($1)", {}, {"inf"}).contains("E 23505"));
  CHECK(run_with(talk, "SELECT $1::\"char\"", {}, {"\\101"}).contains("D A"));
  const Bytes by_number = parse("", "SELECT $1::text", {oid::regtype}) + bound("", "", {number(oid::int4, 4)}, Format::binary);
  CHECK(talk.ask(by_number + execute("") + sync_point()).contains("D integer"));
}
