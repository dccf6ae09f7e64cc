// ALTER DATABASE and ALTER ROLE ... SET: how sessions begin. And what each says of its isolation.
#include <doctest/doctest.h>

#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

TEST_CASE("sessions begin with what was said of their role in their database, of the role, of the database, of all") {
  Talk one;
  const std::string user = rows(one, "SELECT session_user"), database = rows(one, "SELECT current_database()");
  REQUIRE(does(one, "ALTER ROLE ALL SET timezone = 'Asia/Tokyo'; ALTER ROLE ALL SET application_name = 'all'"));
  REQUIRE(does(one, "ALTER DATABASE " + database + " SET application_name TO 'database'"));
  REQUIRE(does(one, "ALTER ROLE " + user + " SET search_path TO app, \"$user\", public"));
  REQUIRE(does(one, "ALTER USER " + user + " IN DATABASE " + database + " SET statement_timeout = '5s'"));
  CHECK(rows(one, "SHOW timezone") != "Asia/Tokyo");  // it has begun
  Talk next{one};
  CHECK(rows(next, "SHOW timezone") == "Asia/Tokyo");
  CHECK(rows(next, "SHOW application_name") == "database");
  CHECK(rows(next, "SHOW search_path") == "app, \"$user\", public");
  CHECK(rows(next, "SHOW statement_timeout") == "5s");
  CHECK(does(next, "SET timezone = 'UTC'; RESET timezone"));
  CHECK(rows(next, "SHOW timezone") == "Asia/Tokyo");
  CHECK(rows(one, "SELECT setdatabase, setrole, setconfig FROM pg_db_role_setting ORDER BY setconfig[1]") ==
        "0|0|{TimeZone=Asia/Tokyo,application_name=all} 5|0|{application_name=database} "
        "0|10|{\"search_path=app, \\\"$user\\\", public\"} 5|10|{statement_timeout=5s}");

  REQUIRE(does(
      one, "SET timezone = 'Europe/Berlin'; ALTER ROLE ALL SET timezone FROM CURRENT; ALTER ROLE ALL RESET application_name"));
  REQUIRE(does(one, "ALTER DATABASE " + database + " RESET ALL; ALTER ROLE " + user + " SET search_path TO DEFAULT"));
  Talk last{one};
  CHECK(rows(last, "SHOW timezone") == "Europe/Berlin");
  CHECK(rows(last, "SHOW application_name").empty());
  CHECK(rows(last, "SHOW search_path") == "\"$user\", public");
}

TEST_CASE("what could not be set is refused when it is said") {
  Talk talk;
  CHECK(talk.sql("ALTER ROLE ALL SET nonsense = 3").contains("42704"));
  CHECK(talk.sql("ALTER ROLE ALL SET default_transaction_isolation = 'chaos'").contains("22023"));
  CHECK(talk.sql("ALTER ROLE ALL SET LOCAL timezone = 'UTC'").contains("42601"));
  CHECK(talk.sql("ALTER DATABASE x RENAME TO y").contains("0A000"));
  CHECK(rows(talk, "SELECT count(*) FROM pg_db_role_setting") == "0");
}

TEST_CASE("at read committed, a cursor that has yet to show the transaction's own changes keeps them from being made again") {
  Talk one;
  Talk two{one};
  REQUIRE(does(one, "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT i, 0 FROM generate_series(1, 2000) AS i"));
  REQUIRE(does(one,
               "BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE t SET n = n + 1 WHERE id = 2000; DECLARE c CURSOR FOR SELECT id, n "
               "FROM t ORDER BY id"));
  CHECK(rows(one, "FETCH 1 FROM c") == "1|0");
  CHECK(rows(one, "MOVE 1998 FROM c; FETCH 1 FROM c") == "2000|1");
  REQUIRE(does(two, "UPDATE t SET n = 7 WHERE id = 2000"));
  CHECK(one.sql("COMMIT").contains("E 40001 "));
  CHECK(rows(two, "SELECT n FROM t WHERE id = 2000") == "7");
}

TEST_CASE("read committed shows what others have committed, the default does not") {
  Talk one;
  Talk two{one};
  REQUIRE(does(one, "CREATE TABLE stock (id int PRIMARY KEY, n int); INSERT INTO stock VALUES (1, 10), (2, 20)"));
  REQUIRE(does(one, "ALTER ROLE ALL SET default_transaction_isolation TO 'read committed'"));
  const auto seen = [&](Talk& talk, const std::string& begin) {
    REQUIRE(does(talk, begin));
    REQUIRE(rows(talk, "SELECT n FROM stock WHERE id = 1") == "10");
    REQUIRE(does(two, "UPDATE stock SET n = 11 WHERE id = 1"));
    const std::string after = rows(talk, "SELECT n FROM stock WHERE id = 1 FOR UPDATE");
    CHECK(does(talk, "ROLLBACK"));
    REQUIRE(does(two, "UPDATE stock SET n = 10 WHERE id = 1"));
    return after;
  };
  CHECK(seen(one, "BEGIN") != "11");
  CHECK(seen(one, "BEGIN ISOLATION LEVEL READ COMMITTED") == "11");
  CHECK(seen(one, "BEGIN ISOLATION LEVEL REPEATABLE READ") != "11");
  Talk next{one};
  CHECK(next.sql("BEGIN; SELECT id FROM stock ORDER BY n DESC LIMIT 1 FOR UPDATE SKIP LOCKED")
            .contains("D 2\n"));  // its first transaction
  REQUIRE(does(next, "ROLLBACK"));
  CHECK(seen(next, "BEGIN") == "11");
  CHECK(rows(next, "SHOW transaction_isolation") == "read committed");
}

TEST_CASE("settings of roles belong to their transaction") {
  Talk one;
  Talk two{one};
  const std::string all = "SELECT rolname, setconfig FROM pg_db_role_setting JOIN pg_roles ON oid = setrole ORDER BY 1";
  REQUIRE(does(one, "CREATE ROLE bob; CREATE TABLE t (a int)"));
  REQUIRE(does(one,
               "BEGIN; CREATE ROLE ada; ALTER ROLE ada SET lock_timeout = '1s'; SAVEPOINT s; ALTER ROLE ada RESET ALL;"
               "ROLLBACK TO s; ALTER ROLE ada RENAME TO ann"));
  SUBCASE("without rows") {}
  SUBCASE("with rows") { REQUIRE(does(one, "INSERT INTO t VALUES (1)")); }
  CHECK(rows(one, all) == "ann|{lock_timeout=1s}");
  CHECK(rows(two, "SELECT count(*) FROM pg_db_role_setting") == "0");
  REQUIRE(does(two, "ALTER ROLE bob SET lock_timeout = '2s'"));
  REQUIRE(does(one, "COMMIT"));
  CHECK(rows(two, all) == "ann|{lock_timeout=1s} bob|{lock_timeout=2s}");
}
