// Triggers that give a row other values before it is written.
#include <doctest/doctest.h>

#include "unit/sql/database.hpp"

using namespace ddb;
using test::Database;
using test::run;
using test::script;

TEST_CASE("set_new() in a BEFORE trigger is what is written, checked and returned") {
  Database database;
  const auto session = database.session();
  CHECK(script(*session,
               "CREATE TABLE t(id INTEGER PRIMARY KEY, title TEXT CHECK(title = trim(title)), made TEXT NOT NULL, n DEFAULT 5, "
               "twice AS (n * 2));"
               "CREATE UNIQUE INDEX by_title ON t(title);"
               "CREATE TRIGGER a BEFORE INSERT ON t BEGIN SELECT set_new('title', trim(NEW.title)); SELECT set_new('made', 'now "
               "' || NEW.title) WHERE NEW.made IS NULL; END;"
               "CREATE TRIGGER b BEFORE UPDATE OF title ON t WHEN NEW.title IS NOT OLD.title BEGIN SELECT set_new('n', OLD.n + "
               "1); SELECT set_new('made', NEW.n || NEW.title); END;")
            .empty());
  CHECK(run(*session, "INSERT INTO t(title) VALUES(' x '), ('y') RETURNING id, title, made, n, twice") ==
        "1|x|now x|5|10\n2|y|now y|5|10\n");
  CHECK(run(*session, "INSERT INTO t VALUES(7, ' z', 'old', NULL) RETURNING *") == "7|z|old||\n");
  CHECK(run(*session, "INSERT INTO t(title) SELECT '  ' || title FROM t WHERE id = 1") ==
        "Error: UNIQUE constraint failed: t.title\n");
  CHECK(run(*session, "UPDATE t SET title = 'w' WHERE id = 1 RETURNING title, made, n") == "w|6w|6\n");
  CHECK(run(*session, "UPDATE t SET title = title, made = 'q' WHERE id = 1 RETURNING title, made, n") == "w|q|6\n");
  CHECK(run(*session, "UPDATE t SET n = 1 WHERE id = 1 RETURNING made") == "q\n");
  CHECK(run(*session,
            "INSERT INTO t(title) VALUES(' y') ON CONFLICT(title) DO UPDATE SET title = excluded.title || '2' RETURNING id, "
            "title, made, n") == "2|y2|6y2|6\n");
  const std::vector<sql::Parameter> named{{":a", std::string{" p "}}};
  CHECK(run(*session, "INSERT INTO t(title, made) VALUES(:a, :a) RETURNING title, made", named) == "p| p \n");
  CHECK(run(*session, "UPDATE t SET (title, n) = ('k', 1)").starts_with("Error: SET (a, b) = (...) is not supported"));
  CHECK(run(*session, "INSERT INTO t DEFAULT VALUES") == "Error: NOT NULL constraint failed: t.made\n");
  CHECK(run(*session, "PRAGMA integrity_check") == "ok\n");
}

TEST_CASE("values that are set together are of the same row, and may be refused") {
  Database database;
  const auto session = database.session();
  script(
      *session,
      "CREATE TABLE t(a, b);"
      "CREATE TRIGGER swap BEFORE INSERT ON t BEGIN"
      "  SELECT set_new('a', raise_error('no ' || NEW.a)) WHERE NEW.a > 8; SELECT set_new('a', NEW.b), set_new('b', NEW.a); END;"
      "CREATE TRIGGER back BEFORE UPDATE ON t BEGIN SELECT set_new('a', NEW.b), set_new('b', NEW.a); END;");
  CHECK(run(*session, "INSERT INTO t VALUES(1, 2) RETURNING a, b") == "2|1\n");
  CHECK(run(*session, "UPDATE t SET b = 5 RETURNING a, b") == "5|2\n");
  CHECK(run(*session, "INSERT INTO t VALUES(9, 2)") == "Error: no 9\n");
}

TEST_CASE("one trigger's values are the next one's, in the order of their names") {
  Database database;
  const auto session = database.session();
  script(*session,
         "CREATE TABLE t(a, b);"
         "CREATE TRIGGER second BEFORE INSERT ON t BEGIN SELECT set_new('b', NEW.a * 10); END;"
         "CREATE TRIGGER first BEFORE INSERT ON t BEGIN SELECT set_new('a', NEW.a + 1); END;"
         "CREATE TRIGGER limits BEFORE INSERT ON t WHEN NEW.a > 100 BEGIN SELECT RAISE(ABORT, 'too much'); END;");
  CHECK(run(*session, "INSERT INTO t VALUES(1, 0) RETURNING a, b") == "2|20\n");
  CHECK(run(*session, "INSERT INTO t VALUES(100, 0)") == "Error: too much\n");
}

TEST_CASE("set_new() finds NEW in quotes, and a source that is called old is not the trigger's row") {
  Database database;
  const auto session = database.session();
  CHECK(script(*session,
               "CREATE TABLE t(id INTEGER PRIMARY KEY, n, m); INSERT INTO t VALUES (1, 1, 0);"
               "CREATE TABLE u(n); INSERT INTO u VALUES (700);"
               "CREATE TRIGGER b BEFORE UPDATE ON t BEGIN "
               "SELECT set_new('m', (SELECT old.n FROM u AS old) + (SELECT old.n FROM u) + [new].n); END;")
            .empty());
  CHECK(run(*session, "UPDATE t SET n = 20 RETURNING m") == "721\n");
}
