// Cursors and portals compute rows as they are asked for, and see what there was when they began.
#include <doctest/doctest.h>

#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

TEST_CASE("FETCH, SHOW ALL and PRAGMA are described with their columns") {
  Talk talk;
  const auto described = [&](std::string_view sql) { return talk.ask(parse("", sql) + describe('S', "") + sync_point()); };
  CHECK(described("SHOW ALL").contains("T name:25,setting:25,description:25\n"));
  CHECK(described("PRAGMA index_info(i)").contains("T seqno:25,cid:25,name:25\n"));
  CHECK(described("PRAGMA foreign_keys = OFF").contains("\nn\n"));
  CHECK(talk.ask(parse("", "PRAGMA foreign_keys") + bound("", "") + describe('P', "") + execute("") + sync_point())
            .contains("D 1\n"));
  REQUIRE(does(talk, "BEGIN; DECLARE c CURSOR FOR SELECT 7 AS n"));
  CHECK(described("MOVE c").contains("\nn\n"));
  CHECK(described("FETCH c").contains("T n:23\n"));
  CHECK(talk.ask(bound("", "") + execute("") + sync_point()).contains("D 7\n"));
}

TEST_CASE("each FETCH has the format that it asks for, and the settings of its time") {
  Talk talk;
  REQUIRE(does(talk, "BEGIN; DECLARE c SCROLL CURSOR FOR SELECT 1094861636 AS n; DECLARE b BINARY CURSOR FOR SELECT 1094861636"));
  const auto fetched = [&](std::string_view sql, Format format) {
    return talk.ask(parse("", sql) + bound("", "", {}, Format::text, format) + execute("") + sync_point());
  };
  CHECK(fetched("FETCH FIRST FROM c", Format::binary) == "1\n2\nD ABCD\nC FETCH 1\nZ T\n");
  CHECK(fetched("FETCH FIRST FROM c", Format::text).contains("D 1094861636\n"));
  CHECK(fetched("FETCH FIRST FROM b", Format::text).contains("D 1094861636\n"));
  CHECK(rows(talk, "FETCH FIRST FROM b") == "ABCD");
  REQUIRE(does(talk, "DECLARE d CURSOR FOR SELECT timestamptz '2024-01-01 00:00+00'; SET TimeZone = 'Asia/Tokyo'"));
  CHECK(rows(talk, "FETCH d") == "2024-01-01 09:00:00+09");
}

TEST_CASE("a cursor's rows are computed when they are fetched") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (a int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 20)"));
  CHECK(does(talk, "BEGIN; DECLARE c CURSOR FOR SELECT 10 / (10 - a) FROM t ORDER BY a"));
  CHECK(rows(talk, "FETCH 2 FROM c") == "1 1");
  CHECK(rows(talk, "FETCH 3 FROM c") == "1 1 2");
  CHECK(rows(talk, "FETCH 4 FROM c") == "2 3 5 10");
  CHECK(talk.sql("FETCH 1 FROM c").contains("E 22012"));  // and not before
  CHECK(does(talk, "ROLLBACK"));
}

TEST_CASE("what else is done in the transaction changes nothing for a cursor") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (a int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 9)"));
  for (const char* const other :
       {"INSERT INTO t VALUES (100)", "DELETE FROM t", "UPDATE t SET a = a + 50", "DROP TABLE t", "ALTER TABLE t RENAME TO u",
        "SAVEPOINT p; DELETE FROM t; ROLLBACK TO p", "SELECT count(*) FROM t", "SELECT a FROM t ORDER BY a", "TRUNCATE t",
        "DECLARE d CURSOR FOR SELECT a FROM t ORDER BY a; FETCH 3 FROM d", "CREATE TABLE v (a int)",
        "DO $$ BEGIN DELETE FROM t; END $$", "SET CONSTRAINTS ALL IMMEDIATE", "CREATE TEMP TABLE t (a int)"}) {
    CHECK(does(talk,
               "BEGIN; DECLARE c CURSOR FOR SELECT a FROM t ORDER BY a; DECLARE e CURSOR FOR SELECT a FROM t ORDER BY a DESC"));
    CHECK(rows(talk, "FETCH 2 FROM c") == "1 2");
    CHECK_MESSAGE(does(talk, other), other);
    CHECK_MESSAGE(rows(talk, "FETCH 2 FROM c") == "3 4", other);
    CHECK_MESSAGE(rows(talk, "FETCH 2 FROM e") == "9 8", other);  // declared before, and begun later
    CHECK_MESSAGE(rows(talk, "FETCH ALL FROM c") == "5 6 7 8 9", other);
    CHECK(rows(talk, "FETCH ALL FROM c") == "");
    CHECK(does(talk, "ROLLBACK"));
  }
  // Several in turn, and one that is closed before its end.
  CHECK(does(talk, "BEGIN; DECLARE c CURSOR FOR SELECT a FROM t ORDER BY a; DECLARE d CURSOR FOR SELECT a FROM t ORDER BY a"));
  CHECK(rows(talk, "FETCH 1 FROM c") == "1");
  CHECK(rows(talk, "FETCH 2 FROM d") == "1 2");
  CHECK(rows(talk, "FETCH 1 FROM c") == "2");
  CHECK(rows(talk, "FETCH 1 FROM d") == "3");
  CHECK(rows(talk, "FETCH 2 FROM d") == "4 5");
  CHECK(does(talk, "MOVE 2 FROM d"));
  CHECK(rows(talk, "FETCH 1 FROM d") == "8");
  CHECK(does(talk, "CLOSE d; INSERT INTO t VALUES (10); COMMIT"));
  CHECK(rows(talk, "SELECT count(*) FROM t") == "10");
}

TEST_CASE("the commit of a transaction does not wait for the rows that a cursor has left") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (a int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 9)"));
  CHECK(does(talk, "BEGIN; DECLARE c CURSOR FOR SELECT 10 / (5 - a) FROM t ORDER BY a"));
  CHECK(rows(talk, "FETCH 1 FROM c") == "2");
  CHECK(does(talk, "COMMIT"));  // or else it would divide by zero
  CHECK(talk.sql("FETCH 1 FROM c").contains("E 34000"));
  CHECK(does(talk, "BEGIN; INSERT INTO t VALUES (77); DECLARE c CURSOR FOR SELECT 10 / (5 - a) FROM t ORDER BY a"));
  CHECK(rows(talk, "FETCH 1 FROM c") == "2");
  // Who fails is the cursor, and not the statement that had its rows computed.
  CHECK(does(talk, "INSERT INTO t VALUES (78)"));
  CHECK(rows(talk, "FETCH 3 FROM c") == "3 5 10");
  CHECK(talk.sql("FETCH 1 FROM c").contains("E 22012"));
  CHECK(does(talk, "ROLLBACK"));
}

TEST_CASE("a portal with a row limit computes as it is executed") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (a int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 9)"));
  const auto next = [&](uint32_t rows_max) { return talk.ask(execute("p", rows_max) + sync_point()); };
  const auto open = [&](std::string_view sql, uint32_t rows_max) {
    REQUIRE(does(talk, "BEGIN"));
    return talk.ask(parse("", sql, {23}) + bound("p", "", {"9"}) + execute("p", rows_max) + sync_point());
  };
  CHECK(open("SELECT 10 / (5 - a) FROM t WHERE a < $1 ORDER BY a", 2).ends_with("D 2\nD 3\ns\nZ T\n"));
  talk.backend->interrupt();  // nothing runs
  CHECK(next(2) == "D 5\nD 10\ns\nZ T\n");
  CHECK(next(2).contains("E 22012"));
  CHECK(next(2).contains("E 25P02"));
  CHECK(does(talk, "ROLLBACK"));
  // The parameters are its own, whatever comes between.
  CHECK(open("SELECT a, $1 FROM t ORDER BY a", 2).contains("D 2|9\ns\n"));
  CHECK(does(talk, "DELETE FROM t WHERE a > 4"));
  CHECK(next(3) == "D 3|9\nD 4|9\nD 5|9\ns\nZ T\n");
  CHECK(talk.ask(parse("", "SELECT count(*) FROM t") + bound("", "") + execute("") + sync_point()).contains("D 4\n"));
  CHECK(next(0) == "D 6|9\nD 7|9\nD 8|9\nD 9|9\nC SELECT 4\nZ T\n");
  CHECK(does(talk, "ROLLBACK"));
  // All that there are may be as many as are asked for.
  CHECK(open("SELECT a FROM t WHERE a <= $1 ORDER BY a", 9).contains("D 9\ns\n"));
  CHECK(next(9) == "C SELECT 0\nZ T\n");
  CHECK(does(talk, "COMMIT"));
  CHECK(next(1).contains("E 34000"));
  // Without a block it ends with the Sync.
  CHECK(talk.ask(parse("", "SELECT a FROM t ORDER BY a") + bound("p", "") + execute("p", 2) + execute("p", 2) + sync_point())
            .ends_with("D 1\nD 2\ns\nD 3\nD 4\ns\nZ I\n"));
  CHECK(next(1).contains("E 34000"));
}

TEST_CASE("a cursor reads what there was for its transaction, whatever others commit meanwhile") {
  Talk talk;
  Talk other{talk};
  CHECK(does(talk, "CREATE TABLE t (a int PRIMARY KEY, n int); INSERT INTO t SELECT i, 0 FROM generate_series(1, 9) i"));
  CHECK(does(talk, "BEGIN; DECLARE c CURSOR FOR SELECT a, n FROM t ORDER BY a"));
  CHECK(rows(talk, "FETCH 1 FROM c") == "1|0");
  CHECK(does(other, "UPDATE t SET n = 1; DELETE FROM t WHERE a = 3"));
  CHECK(rows(talk, "FETCH 3 FROM c") == "2|0 3|0 4|0");
  CHECK(rows(talk, "SELECT count(*) FROM t") == "9");
  CHECK(rows(talk, "FETCH ALL FROM c") == "5|0 6|0 7|0 8|0 9|0");
  CHECK(does(talk, "COMMIT"));
}

TEST_CASE("a transaction that ends as its cursor goes on does nothing more") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (a int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 9000); CREATE TABLE u (a int)"));
  for (const char* const next :
       {"INSERT INTO u VALUES (2)", "SELECT count(*) FROM u", "SELECT a FROM u FOR UPDATE", "SELECT undefined(1)",
        "CREATE TEMP TABLE v (a int)", "FETCH ALL FROM c", "SAVEPOINT s", "TRUNCATE u", "SET CONSTRAINTS ALL IMMEDIATE"}) {
    CHECK(does(talk, "BEGIN; INSERT INTO u VALUES (1); DECLARE c CURSOR FOR SELECT a FROM t"));
    CHECK(rows(talk, "FETCH 1 FROM c") == "1");
    bool refuses = true;
    talk.memory.kv.on_request = [&](const char*) {
      return std::exchange(refuses, false) ? fail(Code::conflict, "another transaction wrote the key") : Result<void>{};
    };
    CHECK_MESSAGE(talk.sql(next).contains("E 40001"), next);
    CHECK(!refuses);
    talk.memory.kv.on_request = {};
    CHECK(talk.sql("INSERT INTO u VALUES (3)").contains("E 25P02"));
    CHECK(talk.sql("COMMIT").contains("C ROLLBACK"));
    CHECK(rows(talk, "SELECT count(*) FROM u") == "0");
  }
}
