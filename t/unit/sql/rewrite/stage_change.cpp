// Changes at the edges of what the tree can hold.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string>

#include "unit/sql/database.hpp"

namespace ddb::test::stage_change_tests {

TEST_CASE("stage: a keyword of a clause is no name, and SQLite words the error") {
  Database database;
  const auto session = database.session();
  REQUIRE(script(*session,
                 "CREATE VIRTUAL TABLE ft USING fts5(a); CREATE TABLE t (a, b);"
                 "CREATE TRIGGER g BEFORE INSERT ON t BEGIN SELECT set_new('b', 1); END;") == "");
  for (const char* const wrong :
       {"UPDATE ft SET where = ft MATCH 'x'", "INSERT INTO t SELECT 1, 2, 3 AS returning", "UPDATE t SET a = limit(1)",
        "DELETE FROM t WHERE order", "UPDATE OR t t SET a = 1", "INSERT INTO t VALUES (1, 2) more"})
    CHECK_MESSAGE(run(*session, wrong).contains("syntax error"), wrong);
  CHECK(run(*session, "INSERT INTO t VALUES (1,").contains("incomplete input"));
}

TEST_CASE("stage: a change that its triggers make too high is refused") {
  std::string sum = "NEW.a", body;
  for (int i = 0; i < 150; ++i) sum += "+1";
  for (int i = 0; i < 15; ++i) body += fmt::format("SELECT set_new('a', {});", sum);
  Database database;
  const auto session = database.session();
  REQUIRE(script(*session,
                 fmt::format("CREATE TABLE t (a); INSERT INTO t VALUES (7); CREATE TRIGGER g BEFORE UPDATE ON t BEGIN {} END;",
                             body)) == "");
  CHECK_FALSE(session->execute("UPDATE t SET a = 1"));
  CHECK(run(*session, "SELECT a FROM t") == run(*session, "SELECT 7"));
}

TEST_CASE("stage: a change by key keeps the remedies around its columns") {
  Database database;
  const auto session = database.session();
  REQUIRE(
      script(*session,
             "CREATE TABLE t (id INTEGER PRIMARY KEY, s, n); INSERT INTO t VALUES (1, 'abc', 4294967298), (2, 'abc', 4294967298);"
             "UPDATE t SET s = substr(s, n) WHERE id = 1; UPDATE t SET s = substr(s, n) WHERE id > 1;") == "");
  CHECK(run(*session, "SELECT count(*) FROM t WHERE s = ''") == run(*session, "SELECT 2"));
}

TEST_CASE("stage: an INSERT keeps its WITH and its rowids, and its errors, also beside set_new()") {
  Database database;
  const auto session = database.session();
  REQUIRE(script(*session, "CREATE TABLE t (a); CREATE TABLE c (x); INSERT INTO c VALUES (1);") == "");
  CHECK(run(*session, "WITH c(x) AS (VALUES (7)) INSERT INTO t SELECT x FROM c RETURNING (SELECT sum(x) FROM c)") ==
        run(*session, "SELECT 7"));
  for (const char* const key : {"id INTEGER PRIMARY KEY", "id"}) {
    REQUIRE(script(*session, fmt::format("DROP TABLE IF EXISTS s; CREATE TABLE s ({}, a, g AS (a + 1));"
                                         "CREATE TRIGGER five BEFORE INSERT ON s BEGIN SELECT set_new('a', 5); END;",
                                         key)) == "");
    CHECK(run(*session, "INSERT INTO s (rowid, a) VALUES (40, 1) RETURNING rowid, a") == run(*session, "SELECT 40, 5"));
    CHECK(run(*session, "INSERT INTO s (nope) VALUES (1)").contains("no column named nope"));
    CHECK(run(*session, "INSERT INTO s (g) VALUES (1)").contains("generated column"));
  }
}

TEST_CASE("stage: the results of RETURNING are named as they are written") {
  Database database;
  const auto session = database.session();
  REQUIRE(script(*session, "CREATE TABLE t (a);") == "");
  const auto columns = session->describe("UPDATE t SET a = ? RETURNING @b, t.a+1, t.a, 1 AS one").value().columns;
  for (size_t i = 0; const char* const name : {"@b", "t.a+1", "a", "one"}) CHECK(columns.at(i++).name == name);
}

}  // namespace ddb::test::stage_change_tests
