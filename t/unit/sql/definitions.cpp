// CREATE, ALTER and DROP in a transaction: seen by it alone until it commits, and gone with it.
#include <doctest/doctest.h>

#include "database.hpp"
#include "env/dropped.hpp"

using namespace ddb;
using test::Database;
using test::run;
using test::script;

namespace {

std::string names(sql::Session& session) { return run(session, "SELECT name FROM sqlite_schema ORDER BY name"); }

size_t left_to_stores(Database& database) {
  const auto range = database.meta.range(env::dropped_prefix, prefix_end(env::dropped_prefix));
  REQUIRE(range);
  return range->entries.size();
}

size_t drafts(Database& database) {
  const auto range = database.meta.range("draft/", prefix_end("draft/"));
  REQUIRE(range);
  return range->entries.size();
}

}  // namespace

TEST_CASE("nobody else sees what a transaction defines before it commits") {
  Database database;
  const auto one = database.session();
  const auto two = database.session();
  run(*one, "CREATE TABLE old(id INTEGER PRIMARY KEY, v); ");
  run(*one, "INSERT INTO old VALUES(1, 'x')");
  CHECK(script(*one,
               "BEGIN; CREATE TABLE t(a); INSERT INTO t VALUES(7); ALTER TABLE old ADD COLUMN w DEFAULT 5;"
               "ALTER TABLE old RENAME COLUMN v TO name; CREATE VIEW both AS SELECT name, a FROM old, t;") == "");
  CHECK(run(*one, "SELECT * FROM both") == "x|7\n");
  CHECK(run(*one, "SELECT * FROM old") == "1|x|5\n");
  CHECK(run(*one, "PRAGMA table_info(t)") == "0|a||0||0\n");
  CHECK(run(*one, "SELECT name FROM pragma_table_info('old')") == "id\nname\nw\n");
  CHECK(names(*two) == "old\n");
  CHECK(run(*two, "SELECT * FROM t") == "Error: no such table: t\n");
  CHECK(run(*two, "SELECT v FROM old") == "x\n");
  CHECK(run(*two, "PRAGMA table_info(t)") == "");

  SUBCASE("and all of it once it has") {
    CHECK(run(*one, "COMMIT") == "");
    CHECK(run(*two, "SELECT * FROM both") == "x|7\n");
    CHECK(run(*two, "SELECT w FROM old") == "5\n");
    CHECK(run(*one, "SELECT w FROM old") == "5\n");
  }
  SUBCASE("nor ever, if it does not") {
    CHECK(run(*one, "ROLLBACK") == "");
    CHECK(names(*one) == "old\n");
    CHECK(run(*one, "SELECT * FROM old") == "1|x\n");
    CHECK(run(*one, "SELECT * FROM both") == "Error: no such table: both\n");
  }
  CHECK(drafts(database) == 0);
}

TEST_CASE("of many definitions each savepoint takes back those behind it") {
  Database database;
  const auto session = database.session();
  run(*session, "CREATE TABLE known(a INTEGER PRIMARY KEY, b varchar(5)); ");
  CHECK(script(*session,
               "BEGIN; CREATE TABLE t(a int, b varchar(5)); CREATE TRIGGER r AFTER INSERT ON t BEGIN INSERT INTO known(b) VALUES "
               "(NEW.b); END;"
               "SAVEPOINT one; ALTER TABLE t ALTER COLUMN b TYPE text; ALTER TABLE t ADD CONSTRAINT c CHECK (a > 0);"
               "CREATE INDEX i ON t(b); SAVEPOINT two; CREATE TABLE u(a); ALTER TABLE known ALTER COLUMN b SET NOT NULL;"
               "CREATE TABLE v(a); INSERT INTO t VALUES (1, 'x');") == "");
  CHECK(run(*session, "SELECT b FROM known") == "x\n");  // the trigger is there after its table was altered
  CHECK(names(*session) == "i\nknown\nr\nt\nu\nv\n");
  CHECK(script(*session, "ROLLBACK TO two; CREATE TABLE w(a);") == "");
  CHECK(run(*session, "INSERT INTO t VALUES (0, 'x')") == "Error: CHECK constraint failed: c\n");
  CHECK(run(*session, "INSERT INTO known VALUES (9, NULL)") == "");
  CHECK(script(*session, "ROLLBACK TO one; DROP TRIGGER r; ALTER TABLE t DROP COLUMN b; CREATE INDEX i ON t(a); COMMIT;") == "");
  CHECK(names(*session) == "i\nknown\nt\n");
  CHECK(run(*session, "INSERT INTO t VALUES (0) RETURNING *") == "0\n");
}

TEST_CASE("an index on a table that was there: its transaction's end decides") {
  Database database;
  const auto one = database.session();
  script(*one, "CREATE TABLE t(a INTEGER PRIMARY KEY, b); INSERT INTO t VALUES(1, 'x'), (2, 'y');");
  SUBCASE("rolled back, with the row") {
    script(*one, "BEGIN; INSERT INTO t VALUES(3, 'z'); CREATE INDEX i ON t(b); ROLLBACK;");
    CHECK(run(*one, "SELECT count(*) FROM t") == "2\n");
    CHECK(names(*one) == "t\n");
  }
  SUBCASE("committed, it holds rows of before, of the transaction, and of others") {
    const auto two = database.session();
    CHECK(script(*one, "BEGIN; INSERT INTO t VALUES(3, 'z'); CREATE INDEX i ON t(b); INSERT INTO t VALUES(4, 'x');") == "");
    CHECK(run(*two, "INSERT INTO t VALUES(5, 'x')") == "");
    CHECK(run(*one, "COMMIT") == "");
    CHECK(run(*one, "SELECT a FROM t WHERE b = 'x'") == "1\n4\n5\n");
    CHECK(run(*one, "EXPLAIN QUERY PLAN SELECT a FROM t WHERE b = 'x'").contains(":i(b=?)"));
    CHECK(run(*one, "PRAGMA integrity_check") == "ok\n");
  }
  SUBCASE("dropped and made anew") {
    run(*one, "CREATE INDEX i ON t(b)");
    CHECK(script(*one, "BEGIN; DROP INDEX i; INSERT INTO t VALUES(3, 'z');") == "");
    CHECK(run(*one, "ROLLBACK") == "");
    CHECK(names(*one) == "i\nt\n");
    CHECK(run(*one, "SELECT a FROM t WHERE b = 'y'") == "2\n");
    CHECK(script(*one, "BEGIN; DROP INDEX i; CREATE INDEX i ON t(b, a); COMMIT;") == "");
    CHECK(run(*one, "SELECT sql FROM sqlite_schema WHERE name = 'i'") == "CREATE INDEX i ON t(b, a)\n");
    CHECK(run(*one, "SELECT a FROM t WHERE b = 'y'") == "2\n");
    CHECK(run(*one, "PRAGMA integrity_check") == "ok\n");
  }
}

TEST_CASE("the rebuild that SQLite's tools do comes whole, or not at all") {
  Database database;
  const auto one = database.session();
  const auto two = database.session();
  script(*one, "CREATE TABLE t(a INTEGER PRIMARY KEY, b); CREATE INDEX i ON t(b); INSERT INTO t VALUES(1, 'x'), (2, 'y');");
  const std::string_view rebuild =
      "BEGIN; CREATE TABLE new_t(a INTEGER PRIMARY KEY, b TEXT NOT NULL DEFAULT '', c); INSERT INTO new_t SELECT a, b, 3 FROM t;"
      "DROP TABLE t; ALTER TABLE new_t RENAME TO t; CREATE INDEX i ON t(b);";
  CHECK(script(*one, rebuild) == "");
  CHECK(run(*one, "SELECT * FROM t WHERE b = 'y'") == "2|y|3\n");
  CHECK(run(*two, "SELECT * FROM t") == "1|x\n2|y\n");
  SUBCASE("committed") {
    CHECK(run(*one, "COMMIT") == "");
    CHECK(run(*two, "SELECT * FROM t WHERE b = 'y'") == "2|y|3\n");
    CHECK(run(*two, "PRAGMA integrity_check") == "ok\n");
    CHECK(left_to_stores(database) == 1);
  }
  SUBCASE("rolled back") {
    CHECK(run(*one, "ROLLBACK") == "");
    CHECK(run(*one, "SELECT * FROM t WHERE b = 'y'") == "2|y\n");
  }
}

TEST_CASE("rows of a table that is dropped in the same transaction go nowhere") {
  Database database;
  const auto one = database.session();
  CHECK(script(*one, "BEGIN; CREATE TABLE t(a); INSERT INTO t VALUES(1), (2); DROP TABLE t; COMMIT;") == "");
  CHECK(database.kv.all().empty());
  CHECK(drafts(database) == 0);
  CHECK(script(*one, "CREATE TABLE u(a); SELECT count(*) FROM u;") == "0\n");
}

TEST_CASE("a named transaction of definitions alone is done once") {
  Database database;
  const auto one = database.session();
  CHECK(run(*one, "PRAGMA transaction_id = 'load 1'") == "load 1|open\n");
  CHECK(script(*one, "BEGIN; CREATE TABLE t(a); INSERT INTO t VALUES(1); COMMIT;") == "");
  const auto two = database.session();
  CHECK(run(*two, "PRAGMA transaction_id = 'load 1'") == "load 1|committed\n");
}

TEST_CASE("what others define meanwhile stays, and a name is whose commit comes first") {
  Database database;
  const auto one = database.session();
  const auto two = database.session();
  run(*one, "CREATE TABLE old(v)");
  script(*one, "BEGIN; CREATE TABLE t(a); INSERT INTO t VALUES(1);");
  SUBCASE("other objects") {
    CHECK(script(*two, "CREATE TABLE u(b); CREATE INDEX i ON old(v); INSERT INTO u VALUES(2);") == "");
    CHECK(run(*one, "COMMIT") == "");
    CHECK(names(*two) == "i\nold\nt\nu\n");
    CHECK(run(*two, "SELECT * FROM t, u") == "1|2\n");
  }
  SUBCASE("an index on a table that the transaction has left alone") {
    CHECK(script(*two, "INSERT INTO old VALUES(5); CREATE INDEX i ON old(v);") == "");
    CHECK(run(*one, "COMMIT") == "");
    CHECK(run(*two, "EXPLAIN QUERY PLAN SELECT v FROM old WHERE v = 5").contains(":i(v=?)"));
    CHECK(run(*two, "SELECT v FROM old INDEXED BY i WHERE v = 5") == "5\n");
  }
  SUBCASE("one that the transaction has left alone is dropped") {
    CHECK(run(*two, "DROP TABLE old") == "");
    CHECK(run(*one, "COMMIT") == "");
    CHECK(names(*two) == "t\n");
  }
  SUBCASE("the same name") {
    CHECK(run(*two, "CREATE TABLE t(b)") == "");
    CHECK(run(*one, "COMMIT") == "Error: table t already exists\n");
    CHECK(run(*one, "SELECT count(*) FROM t") == "0\n");
    CHECK(run(*one, "PRAGMA table_info(t)") == "0|b||0||0\n");
  }
  SUBCASE("the same object") {
    run(*one, "ALTER TABLE old ADD COLUMN w");
    CHECK(run(*two, "ALTER TABLE old ADD COLUMN x") == "");
    CHECK(run(*one, "COMMIT") == "Error: the schema of table old has changed\n");
    CHECK(names(*one) == "old\n");
  }
  CHECK_FALSE(one->in_transaction());
  CHECK(drafts(database) == 0);
}

TEST_CASE("rows of a transaction's own tables go to their place before it commits") {
  Database database;
  const auto one = database.session();
  run(*one, "BEGIN");
  run(*one, "CREATE TABLE t(a INTEGER PRIMARY KEY, b TEXT UNIQUE, c)");
  const std::string insert =
      "INSERT INTO t WITH RECURSIVE n(i) AS (SELECT %s UNION ALL SELECT i + 1 FROM n WHERE i < %s) SELECT i, 'b' || (i * 7919 % "
      "100003), zeroblob(100) FROM n";
  const auto add = [&](int from, int to) {
    std::string text = insert;
    text.replace(text.find("%s"), 2, std::to_string(from));
    text.replace(text.find("%s"), 2, std::to_string(to));
    return run(*one, text);
  };
  CHECK(add(1, 8000) == "");
  CHECK(add(8001, 16000) == "");
  CHECK(database.kv.all().size() >= 32000);
  CHECK(run(*one, "SELECT count(*), min(a), max(a) FROM t") == "16000|1|16000\n");
  CHECK(run(*one, "SELECT a FROM t WHERE b = 'b7919'") == "1\n");
  CHECK(run(*one, "INSERT INTO t VALUES(5, 'new', 0)") == "Error: UNIQUE constraint failed: t.a\n");
  CHECK(run(*one, "DELETE FROM t WHERE a <= 1000") == "");
  CHECK(run(*one, "UPDATE t SET c = a WHERE a = 2000") == "");
  CHECK(run(*one, "CREATE INDEX i ON t(c)") == "");
  CHECK(run(*one, "SELECT a FROM t WHERE c = 2000") == "2000\n");
  SUBCASE("committed") {
    CHECK(run(*one, "COMMIT") == "");
    const auto two = database.session();
    CHECK(run(*two, "SELECT count(*) FROM t") == "15000\n");
    CHECK(run(*two, "SELECT a FROM t WHERE c = 2000") == "2000\n");
    CHECK(run(*two, "PRAGMA integrity_check") == "ok\n");
    CHECK(left_to_stores(database) == 0);
  }
  SUBCASE("a unique index that rows forbid leaves the rest") {
    CHECK(run(*one, "CREATE UNIQUE INDEX u ON t(length(b))").starts_with("Error: UNIQUE constraint failed"));
    CHECK(run(*one, "COMMIT") == "");
    CHECK(names(*one) == "i\nsqlite_autoindex_t_1\nt\n");
    CHECK(left_to_stores(database) == 1);  // entries of the index that is not there
  }
  SUBCASE("rolled back: the stores clear them") {
    CHECK(run(*one, "ROLLBACK") == "");
    CHECK(names(*one) == "");
    CHECK(left_to_stores(database) > 0);
  }
  SUBCASE("the client goes away") {
    one->rollback();
    CHECK(left_to_stores(database) > 0);
  }
  CHECK(drafts(database) == 0);
}

TEST_CASE("SC4: rows of known tables and definitions commit together, whoever dies") {
  Database database;
  const auto one = database.session();
  const auto two = database.session();
  script(*one, "CREATE TABLE old(v); INSERT INTO old VALUES(1);");
  script(*one, "BEGIN; CREATE TABLE t(a); INSERT INTO t VALUES(7); INSERT INTO old VALUES(2);");
  // From the n-th request of the commit on, nothing of this gateway gets through: it is as if it had died.
  for (int alive = 0; alive < 40; ++alive) {
    CAPTURE(alive);
    Database world;
    const auto dying = world.session();
    script(*dying, "CREATE TABLE old(v); INSERT INTO old VALUES(1);");
    script(*dying, "BEGIN; CREATE TABLE t(a); INSERT INTO t VALUES(7); INSERT INTO old VALUES(2);");
    int left = alive;
    bool cut = false;
    const auto gate = [&](const char*) -> Result<void> {
      if (left-- > 0) return {};
      cut = true;
      return fail(Code::unavailable, "the gateway is dead");
    };
    world.meta.on_request = world.kv.on_request = gate;
    const std::string said = run(*dying, "COMMIT");
    world.meta.on_request = world.kv.on_request = nullptr;
    world.meta.advance(std::chrono::minutes{2});  // its lease has run out
    const auto next = test::gateway(world);
    CHECK(next->execute("CREATE TABLE later(x)").has_value());  // whoever changes the schema next settles it
    const auto after = sql::Session::open(world.kv, *next);
    REQUIRE(after);
    const std::string rows = run(**after, "SELECT count(*) FROM old");
    const std::string table = run(**after, "SELECT count(*) FROM t");
    CHECK((rows == "2\n") == (table == "1\n"));
    CHECK((rows == "1\n") == (table == "Error: no such table: t\n"));
    if (said.empty()) CHECK(rows == "2\n");
    if (!cut) break;
  }
}

TEST_CASE("what a gateway that is gone was loading is cleared") {
  Database database;
  const auto one = database.session();
  script(*one, "BEGIN; CREATE TABLE t(a);");
  for (int i = 0; i < 12; ++i) run(*one, "INSERT INTO t VALUES(zeroblob(200000))");
  REQUIRE(drafts(database) == 1);
  REQUIRE_FALSE(database.kv.all().empty());
  const auto next = test::gateway(database);
  REQUIRE(next->tick());
  CHECK(drafts(database) == 1);  // it lives
  database.meta.advance(std::chrono::minutes{2});
  REQUIRE(next->tick());
  CHECK(drafts(database) == 0);
  CHECK(left_to_stores(database) == 1);
  CHECK(run(*one, "COMMIT").starts_with("Error: "));
  CHECK(run(*one, "SELECT * FROM t") == "Error: no such table: t\n");
}

TEST_CASE("a COMMIT that succeeds has made its index, whichever request goes unanswered") {
  bool has_failed = true;
  for (int unanswered = 1; has_failed; ++unanswered) {
    CAPTURE(unanswered);
    ddb::test::Database database;
    const auto session = database.session();
    ddb::test::script(*session,
                      "CREATE TABLE log(id INTEGER PRIMARY KEY, v); INSERT INTO log VALUES(1, 1), (2, 2);"
                      "BEGIN; CREATE UNIQUE INDEX made ON log(v); INSERT INTO log VALUES(3, 3);");
    int requests = 0;
    database.kv.on_request = database.meta.on_request = [&](const char*) -> ddb::Result<void> {
      if (++requests == unanswered) return ddb::fail(ddb::Code::unavailable, "no answer in time");
      return {};
    };
    const bool committed = session->execute("COMMIT").has_value();
    database.kv.on_request = database.meta.on_request = nullptr;
    has_failed = requests >= unanswered;
    if (!committed) continue;
    CHECK(ddb::test::run(*session, "SELECT count(*) FROM sqlite_schema WHERE name = 'made'") == "1\n");
    CHECK(ddb::test::run(*session, "INSERT INTO log VALUES(4, 1)").contains("UNIQUE constraint failed"));
  }
}

TEST_CASE("what a rollback to a savepoint brings back is not left to the stores to erase") {
  for (const std::string_view table : {"t(a, b UNIQUE)", "t(a INTEGER PRIMARY KEY AUTOINCREMENT, b UNIQUE)"}) {
    for (const std::string_view undone :
         {"DROP TABLE t", "DROP INDEX i", "DROP INDEX i; DROP TABLE t", "DROP TABLE t; CREATE TABLE t(c)",
          "DROP INDEX i; SAVEPOINT r; DROP TABLE t; ROLLBACK TO r"}) {
      CAPTURE(table);
      CAPTURE(undone);
      Database database;
      const auto session = database.session();
      REQUIRE(script(*session, "BEGIN; CREATE TABLE " + std::string{table} +
                                   "; CREATE INDEX i ON t(b, a); INSERT INTO t VALUES(1, 2);"
                                   "SAVEPOINT s; " +
                                   std::string{undone} + "; ROLLBACK TO s; COMMIT;") == "");
      CHECK(left_to_stores(database) == (undone.contains("CREATE") ? 1 : 0));
      CHECK(run(*session, "SELECT * FROM t") == "1|2\n");
    }
  }
}

TEST_CASE("what a transaction has made and dropped before a savepoint is left to the stores") {
  Database database;
  REQUIRE(script(*database.session(),
                 "BEGIN; CREATE TABLE t(a); CREATE INDEX i ON t(a); INSERT INTO t VALUES(1); DROP INDEX i;"
                 "SAVEPOINT s; DROP TABLE t; ROLLBACK TO s; COMMIT;") == "");
  CHECK(left_to_stores(database) == 1);
}
