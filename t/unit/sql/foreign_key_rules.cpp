// A small case for each rule of sql/constraint/foreign_key_checks.hpp. random_foreign_keys.cpp combines them.
#include <doctest/doctest.h>

#include "database.hpp"

using namespace ddb;
using namespace ddb::test;

TEST_CASE("FK2: a key is checked when a child takes it, and when its parent goes") {
  Database database;
  const auto session = database.session();
  REQUIRE(script(*session,
                 "CREATE TABLE p(id INTEGER PRIMARY KEY); CREATE TABLE c(p INT REFERENCES p);"
                 "INSERT INTO p VALUES(1); INSERT INTO c VALUES(1);")
              .empty());
  CHECK(run(*session, "UPDATE c SET p = p + 1").contains("FOREIGN KEY"));
  CHECK(run(*session, "UPDATE p SET id = id + 2").contains("FOREIGN KEY"));
  CHECK(run(*session, "DELETE FROM p").contains("FOREIGN KEY"));
  CHECK(run(*session, "SELECT * FROM p, c") == "1|1\n");
}

TEST_CASE("FK4: a cascade spares the children of the row that has replaced their parent") {
  Database database;
  const auto session = database.session();
  CHECK(script(*session,
               "CREATE TABLE t(id INTEGER PRIMARY KEY, up INT REFERENCES t ON DELETE CASCADE);"
               "INSERT INTO t VALUES(1, NULL), (2, 1); REPLACE INTO t VALUES(1, NULL), (3, 1);"
               "SELECT id FROM t ORDER BY id;") == "1\n3\n");
}

TEST_CASE("FK5: RESTRICT refuses though the same statement deletes the child next") {
  Database database;
  const auto session = database.session();
  REQUIRE(script(*session,
                 "CREATE TABLE t(id INTEGER PRIMARY KEY, up INT REFERENCES t ON DELETE RESTRICT);"
                 "INSERT INTO t VALUES(1, NULL), (2, 1);")
              .empty());
  CHECK(run(*session, "DELETE FROM t WHERE id < 3").contains("FOREIGN KEY"));
  CHECK(run(*session, "SELECT count(*) FROM t") == "2\n");
}
