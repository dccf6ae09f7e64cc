// Definitions of PostgreSQL's clients on connections of other clients, and those that earlier releases stored.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "pg/routine/library.hpp"
#include "sql/catalog/schema_level.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

/// As main() does in every program that opens a schema.
const bool functions_are_shared = (share_functions(), true);

/// Of a session in SQLite's dialect: the message of its error, or nothing.
std::string error_without_client(Talk& talk, std::string_view statement) {
  const auto session = sql::Session::open(talk.memory.kv, *talk.memory.catalog, {});
  REQUIRE(session);
  const auto done = (*session)->execute(statement);
  return done ? "" : done.error().error.message;
}

uint32_t level_now(Talk& talk) { return sql::level_of(*talk.memory.catalog->schema()).number; }

}  // namespace

TEST_CASE("stored expressions: a session of SQLite's dialect computes what a PostgreSQL client does") {
  REQUIRE(functions_are_shared);
  Talk talk;
  REQUIRE(does(
      talk,
      "CREATE TABLE t (mail text, p numeric(10,2) CHECK (p / 4 <> 2), unit numeric(10,2) GENERATED ALWAYS AS (p / 4) STORED, "
      "due timestamptz DEFAULT now() + interval '1 day', span interval CHECK (span < '1 day'));"
      "CREATE UNIQUE INDEX t_mail ON t (lower(mail));"
      "CREATE VIEW total AS SELECT sum(p / 3) AS third FROM t; CREATE TABLE copy (n numeric)"));
  CHECK(error_without_client(talk, "INSERT INTO t (mail, p, span) VALUES ('Émil', 10, '23:00:00')") == "");
  CHECK(error_without_client(talk, "INSERT INTO t (mail) VALUES ('émil')").starts_with("UNIQUE constraint failed"));
  CHECK(error_without_client(talk, "INSERT INTO t (p) VALUES (8)").starts_with("CHECK constraint failed"));
  CHECK(error_without_client(talk, "INSERT INTO t (span) VALUES ('100:00:00')").starts_with("CHECK constraint failed"));
  CHECK(error_without_client(talk, "INSERT INTO copy SELECT third FROM total") == "");
  CHECK(error_without_client(talk, "ALTER TABLE t ADD wide AS (lpad(mail, 6, '.'))") == "");
  CHECK(error_without_client(talk, "SELECT current_setting('x')") == "no such function: current_setting");
  CHECK(rows(talk, "SELECT unit, due > '2024-01-01', wide, n FROM t, copy WHERE lower(mail) = 'émil'") ==
        "2.50|t|..Émil|3.3333333333333333");
  CHECK(rows(talk, "EXPLAIN SELECT p FROM t WHERE lower(mail) = 'émil'").contains("t_mail"));
}

TEST_CASE("stored expressions: only those that SQLite would compute otherwise take schema level 9 (SC11)") {
  Talk talk;
  REQUIRE(does(
      talk,
      "CREATE TABLE t (a int CHECK (a BETWEEN 1 AND 9 AND a % 2 = 0), p numeric(10,2) CHECK (p >= (0)::numeric), "
      "n numeric CHECK (n > 0.5), s varchar(9) CHECK (s LIKE '%@%' AND length(trim(s)) > 2 AND s ~ '^a' AND left(s, 1) <> 'b'), "
      "d date CHECK (d > '2020-01-01'), j jsonb CHECK (jsonb_typeof(j) = 'object'), "
      "whole text GENERATED ALWAYS AS (s || ' ' || coalesce(s, '')) STORED, "
      "CHECK ((s)::text = ANY ((ARRAY['a'::character varying, 'b'::character varying])::text[])));"
      "CREATE UNIQUE INDEX ON t (md5(s)) WHERE a IS NOT NULL AND s IS DISTINCT FROM 'x'"));
  CAPTURE(rows(talk, "SELECT sql FROM sqlite_master"));
  CHECK(level_now(talk) < 9);
  CHECK(rows(talk, "SELECT * FROM ddb_outdated_expressions") == "");
  REQUIRE(does(talk, "CREATE INDEX ON t (lower(s))"));
  CHECK(level_now(talk) == 9);
}

TEST_CASE("stored expressions: those of earlier releases keep working, are listed, and are updated all or none") {
  Talk talk;
  for (const char* const stored :
       {"CREATE TABLE t (id INTEGER PRIMARY KEY, mail text, p numeric(10,2) CHECK (p / 4 <> 2) CHECK (p > 0), "
        "unit numeric(10,2) GENERATED ALWAYS AS (p / 4) STORED, sign text DEFAULT (upper('é')))",
        "CREATE UNIQUE INDEX t_mail ON t (lower(mail) DESC) WHERE id > 0"})
    REQUIRE(error_without_client(talk, stored) == "");
  REQUIRE(does(talk, "INSERT INTO t (id, mail, p) VALUES (1, 'Émil', 13), (2, 'émil', 1)"));
  const std::string_view list = "SELECT kind, name, expression FROM ddb_outdated_expressions";
  const std::string all =
      "generated|unit|(p / 4) default|sign|upper('é') check|t_p_check|((p / 4) <> 2) index|t_mail|lower(mail)";
  CHECK(rows(talk, list) == all);
  const std::string remedy = rows(talk, "SELECT DISTINCT remedy FROM ddb_outdated_expressions");
  CHECK(remedy == "ALTER TABLE t UPDATE EXPRESSIONS");
  CHECK(talk.sql(remedy).contains("E 23505"));
  CHECK(rows(talk, list) == all);
  CHECK(rows(talk, "SELECT unit FROM t WHERE id = 1") == "3.00");
  REQUIRE(does(talk, "DELETE FROM t WHERE id = 2"));
  REQUIRE(does(talk, remedy));
  CHECK(rows(talk, list) == "");
  CHECK(rows(talk, "INSERT INTO t (p) VALUES (10) RETURNING sign") == "É");
  CHECK(rows(talk, "SELECT unit FROM t ORDER BY id") == "3.25 2.50");
  CHECK(rows(talk, "INSERT INTO t (mail) VALUES ('émil')").starts_with("E 23505"));
  CHECK(rows(talk, "INSERT INTO t (p) VALUES (8)").contains("\"t_p_check\""));
  CHECK(rows(talk, "INSERT INTO t (p) VALUES (-1)").contains("\"t_p_check1\""));
}

TEST_CASE("stored expressions: the date of a moment, which PostgreSQL refuses there, is that of UTC") {
  Talk talk;
  REQUIRE(
      does(talk, "SET TimeZone = 'Asia/Tokyo'; CREATE TABLE t (at timestamptz, day date GENERATED ALWAYS AS (date(at)) STORED)"));
  CHECK(rows(talk, "INSERT INTO t VALUES ('2024-01-02 03:00') RETURNING day") == "2024-01-01");
}

TEST_CASE("what is nested without end is refused, and the session goes on") {
  const auto nested = [](std::string_view open, std::string_view middle, std::string_view close, int levels) {
    std::string out;
    for (int i = 0; i < levels; ++i) out += open;
    out += middle;
    for (int i = 0; i < levels; ++i) out += close;
    return out;
  };
  const std::vector<std::pair<std::string, std::string_view>> statements{
      {"SELECT to_json('" + nested("{", "1", "}", 1000) + "'::int[])", "54000"},
      {"CREATE FUNCTION f() RETURNS int LANGUAGE plpgsql AS $$" + nested("BEGIN ", "RETURN 1;", " END;", 50'000) +
           "$$; SELECT f()",
       "54001"},
      {"CREATE FUNCTION d(a int DEFAULT d()) RETURNS int LANGUAGE sql AS 'SELECT d()'; SELECT d()", "54001"}};
  for (const auto& [statement, sqlstate] : statements) {
    Talk talk;
    CAPTURE(statement.substr(0, 60));
    CHECK(rows(talk, statement).substr(2, 5) == sqlstate);
    CHECK(rows(talk, "SELECT 1") == "1");
  }
  Talk talk;
  REQUIRE(does(talk,
               "CREATE FUNCTION o(int) RETURNS int LANGUAGE sql AS 'SELECT 1'; CREATE FUNCTION o(text) RETURNS int LANGUAGE sql "
               "AS 'SELECT 2'"));
  CHECK(rows(talk, "SELECT " + nested("o(", "1", ")", 150)) == "1");
}
