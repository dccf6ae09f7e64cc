// Joins whose keys rise are answered by a scan that reads along; stock SQLite tells what they must come to.
#include <doctest/doctest.h>

#include "unit/sql/database.hpp"
#include "unit/sql/twin.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

std::string counted_up_to(int most) {
  return "WITH RECURSIVE g(n) AS (VALUES(1) UNION ALL SELECT n + 1 FROM g WHERE n < " + std::to_string(most) + ") ";
}

/// Orders with none to four lines each.
void make_orders(Twin& twin) {
  twin.ddl("CREATE TABLE o(id INTEGER PRIMARY KEY, code TEXT, x)");
  twin.ddl("CREATE TABLE line(o INT, n INT, v, w, PRIMARY KEY(o, n)) WITHOUT ROWID");
  twin.ddl("CREATE TABLE note(id INTEGER PRIMARY KEY, o INT, v)");
  twin.ddl("CREATE INDEX note_o ON note(o)");
  twin.ddl("CREATE TABLE named(code TEXT PRIMARY KEY, v)");
  twin.dml(counted_up_to(150) +
           "INSERT INTO o SELECT n, printf('%04d', n), iif(n % 9 = 0, n + 0.0, iif(n % 11 = 0, n || '', nullif(n, 77))) FROM g");
  twin.dml("INSERT INTO line SELECT a.id, b.id, a.id * b.id, b.code FROM o a JOIN o b ON b.id <= a.id % 5");
  twin.dml("INSERT INTO note SELECT NULL, o, v FROM line ORDER BY n, o");
  twin.dml("INSERT INTO named SELECT code, id FROM o WHERE id % 3 <> 0");
}

const char* const order_joins[] = {
    "SELECT o.id, n, v FROM o LEFT JOIN line ON line.o = o.id",
    "SELECT o.id, n, w FROM o LEFT JOIN line ON line.o = o.x",  // also REAL, TEXT and NULL
    "SELECT o.id, v FROM o CROSS JOIN line ON line.o = o.id AND n > 1 AND v % 2 = 0 AND w <> '0004'",
    "SELECT o.id, v FROM o LEFT JOIN note ON note.o = o.id",
    "SELECT o.id, named.v FROM o LEFT JOIN named ON named.code = o.code || ''",
    "SELECT id, (SELECT sum(v) FROM line WHERE line.o = o.id), EXISTS (SELECT 1 FROM note WHERE note.o = o.id) FROM o",
};

}  // namespace

TEST_CASE("a join of one row to many costs requests by the page, by a key or an index") {
  Twin twin;
  make_orders(twin);
  twin.load();
  for (const char* text : order_joins) {
    twin.begin();
    CHECK_MESSAGE(twin.requests(text) <= 24, text << ": " << twin.kv().counters().reads());
    twin.begin();
    twin.check_same(text);
  }
  twin.begin();
  CHECK(twin.requests(order_joins[0]) == 1 + 1 + 3);  // the orders, the first lookup, and growing batches
  twin.check_same("SELECT o.id, a.v, b.w FROM o CROSS JOIN line a ON a.o = o.id CROSS JOIN line b ON b.o = o.id + 20");
  twin.check_same("SELECT o.id, a.v, b.v FROM o CROSS JOIN line a ON a.o = o.id CROSS JOIN line b ON b.o = o.id - 20");
  twin.check_same("SELECT o.id, v FROM o CROSS JOIN line ON line.o = o.id % 60");
  twin.check_same("SELECT id, (SELECT v FROM line WHERE line.o = o.id ORDER BY n DESC LIMIT 1) FROM o");
  twin.check_same("SELECT o.id, v FROM o CROSS JOIN line ON line.o BETWEEN o.id AND o.id + o.id % 40 / 39 * 90");
}

TEST_CASE("a scan that reads along with a join does not hide the transaction's own writes") {
  Twin twin;
  make_orders(twin);
  twin.load(20);
  for (const char* text : order_joins) twin.check_same(text);
}

TEST_CASE("nor those that the statement makes meanwhile") {
  Database database;
  Stock stock;
  const auto session = *sql::Session::open(database.kv, *database.catalog, {});
  for (const std::string& sql :
       std::vector<std::string>{"CREATE TABLE t(id INTEGER PRIMARY KEY, v)", "CREATE TABLE seen(id INTEGER PRIMARY KEY, v)",
                                counted_up_to(60) + "INSERT INTO t SELECT n, n FROM g",
                                ("CREATE TRIGGER pass AFTER INSERT ON seen BEGIN UPDATE seen SET v = (SELECT v FROM t WHERE id = "
                                 "new.id * 1) WHERE id = new.id; "
                                 "UPDATE t SET v = -v WHERE id = new.id + 1 AND id % 3 = 0; END"),
                                "INSERT INTO seen SELECT id, 0 FROM t", "SELECT * FROM seen"})
    CHECK_MESSAGE(run(*session, sql) == stock.run(sql), sql);
}

TEST_CASE("a long join by a column changes from multi-gets to a scan, unless its keys are far apart") {
  Twin twin;
  twin.ddl("CREATE TABLE t(id INTEGER PRIMARY KEY, far INT)");
  twin.ddl("CREATE TABLE u(id INTEGER PRIMARY KEY)");
  twin.dml(counted_up_to(1500) + "INSERT INTO t SELECT n, iif(n < 1000, n - 1000, (n - 1000) * 40 + 1) FROM g");
  twin.dml(counted_up_to(3000) + "INSERT INTO u SELECT n FROM g");
  twin.load();
  const auto cost = [&](const std::string& rest) {
    const std::string text = "SELECT count(*), sum(u.id) FROM t CROSS JOIN u ON u.id = " + rest;
    twin.begin();
    twin.check_same(text);
    twin.begin();
    twin.requests(text);
    return twin.kv().counters();
  };
  CHECK(cost("t.id WHERE t.id < 1000").rows == 2 * 999);  // nothing else counts as read
  CHECK(cost("t.id").scans == 3 + 3);
  CHECK(cost("t.id").left == 1);
  CHECK(cost("t.far").scans == 3 + 1);
}

TEST_CASE("a table that is joined by its key is read in that order, though an index has the columns") {
  Database database;
  const auto session = *sql::Session::open(database.kv, *database.catalog, {});
  REQUIRE(script(*session,
                 "CREATE TABLE t(id INTEGER PRIMARY KEY, n INT, rest); CREATE INDEX tn ON t(n);"
                 "CREATE TABLE u(id INTEGER PRIMARY KEY, n INT, rest); CREATE INDEX un ON u(n);") == "");
  CHECK(!run(*session, "EXPLAIN QUERY PLAN SELECT sum(t.n + u.n) FROM t JOIN u ON u.id = t.id").contains("n()"));
  CHECK(run(*session, "EXPLAIN QUERY PLAN SELECT sum(t.id + u.n) FROM t JOIN u ON u.id = t.n").contains("n()"));
}
