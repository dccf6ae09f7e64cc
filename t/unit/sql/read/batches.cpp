// Batched look-ups and spilled joins: their answers, their requests, and their read sets.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include "unit/sql/database.hpp"
#include "unit/sql/twin.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

/// 200 authors with 5 books each, and 2 reviews of each book. References are scattered, so that the keys of look-ups do not rise.
struct Authors {
  Authors() {
    REQUIRE(script(*session, R"(
      CREATE TABLE author(id INTEGER PRIMARY KEY, name TEXT UNIQUE, mentor INT, friend INT, n INT);
      CREATE TABLE book(id INTEGER PRIMARY KEY, author INT REFERENCES author ON DELETE CASCADE, year INT, pages INT);
      CREATE TABLE review(book INT, number INT, stars INT, PRIMARY KEY(book, number));
      CREATE INDEX by_mentor ON author(mentor);
      CREATE INDEX by_author ON book(author, year);
      INSERT INTO author SELECT value, 'a' || value, iif(value, (value * 77 % 200 - 1) / 4 * 13 % 200, NULL), value * 77 % 200, 0
        FROM generate_series(0, 199);
      INSERT INTO book SELECT value, value * 77 % 200, value / 200, value FROM generate_series(0, 999);
      INSERT INTO review SELECT value / 2, value % 2, 1 FROM generate_series(0, 1999);)") == "");
  }

  MemoryKv::Counters cost(const std::string& sql, const std::string& answer, sql::StatementOptions options = {}) {
    database.kv.reset_counters();
    CHECK_MESSAGE(run(*session, sql, {}, options) == answer, sql);
    return database.kv.counters();
  }

  /// Whether a transaction that has run `query` is repeated or fails because another one runs `change`.
  bool conflicts(const std::string& query, const std::string& change) {
    REQUIRE_FALSE(script(*session, "BEGIN; " + query + "; UPDATE review SET stars = -stars WHERE book = 0 AND number = 0;")
                      .contains("Error"));
    REQUIRE(run(*database.session(), change) == "");
    database.kv.reset_counters();
    const bool fails = !run(*session, "COMMIT").empty();
    session->rollback();
    return fails || database.kv.counters().commits > 1;
  }

  Database database;
  std::unique_ptr<sql::Session> session = database.session();
};

/// Random joins and subqueries over three tables with the same columns, and different keys.
class RandomJoins {
 public:
  explicit RandomJoins(uint64_t seed) : random_{seed} {}

  void fill(Twin& twin) {
    for (const char* table : {"p", "q", "r"}) {
      const std::string type = pick({"INT", "INT", "INT", "TEXT", "REAL", "TEXT COLLATE NOCASE", ""});
      const std::string key = pick({"id)) WITHOUT ROWID", "id))", "a, id))", "a DESC, b, id))"});
      twin.ddl(fmt::format("CREATE TABLE {}(id INTEGER, a INT, b {}, c INT, pad, PRIMARY KEY({}", table, type, key));
      twin.ddl(fmt::format("CREATE INDEX {0}1 ON {0}({1})", table, pick({"a", "a, c", "a DESC, c DESC", "c, a"})));
      twin.ddl(fmt::format("CREATE UNIQUE INDEX {0}2 ON {0}({1})", table, pick({"id", "b, id", "b DESC, id"})));
      for (int id = 0; id < 110; ++id) {
        std::string values;
        for (int column = 0; column < 3; ++column) {
          const bool is_common = *table == 'q' && column == 0 && id > 35;  // more rows than a first page has
          values += ", " + (is_common ? "7" : random_.one_in(12) ? pick({"NULL", "'x'", "'X'", "2.5", "'3'"}) : number());
        }
        twin.dml(fmt::format("INSERT INTO {} VALUES({}{}, printf('%99d', {}))", table, id, values, id));
      }
    }
  }

  std::string query() {
    const std::string inner = pick({"q", "q", "p"}) + " y";
    const std::string on = condition("y", "x");
    const std::string shown = pick({"y.id", "y.id, y.c", "y.a, y.b, y.c, y.id, y.pad + 0"});
    const std::string outer = pick({"1", "x.id % 3 = 0", "x.a IN (1, 2, 3, 5, 7, 11, 13, 17, 19)", "x.a > 20"});
    const std::string join = pick({"LEFT JOIN", "CROSS JOIN", "JOIN"});
    switch (random_.below(6)) {
      case 0: return fmt::format("SELECT x.id FROM p x WHERE {} AND NOT EXISTS (SELECT 1 FROM {} WHERE {})", outer, inner, on);
      case 1:
        return fmt::format("SELECT x.id, (SELECT y.pad + 0 FROM {} WHERE {} ORDER BY {} LIMIT 1 OFFSET 1) FROM p x", inner, on,
                           pick({"y.id", "y.id DESC", "y.c DESC, y.id DESC"}));
      case 2:
        return fmt::format(
            "WITH RECURSIVE x(id, a, b, c) AS (VALUES(1, 7, 7, 7) UNION SELECT y.id, y.a, y.id, y.c FROM x JOIN r y ON {}) "
            "SELECT id FROM x",
            on);
      case 3:
        return fmt::format("SELECT x.id, y.id, z.id, z.b FROM p x {0} {1} ON {2} {0} r z ON {3} WHERE {4}", join, inner, on,
                           condition("z", pick({"x", "y", "y"})), outer);
      default: return fmt::format("SELECT x.id, {} FROM p x {} {} ON {} WHERE {}", shown, join, inner, on, outer);
    }
  }

 private:
  std::string pick(std::initializer_list<const char*> all) { return all.begin()[random_.below(all.size())]; }
  std::string number() { return std::to_string(random_.below(60)); }
  std::string condition(const std::string& inner, const std::string& outer) {
    std::string text = "{0}." + pick({"a", "a", "a", "b", "c", "id"});
    text += pick({" = ", " = ", " IS "}) + "{1}.";
    text += pick({"id", "a", "b", "c", "id + 1", "id * 2", "id * 37 % 60"});
    text += pick({"", "", " AND {0}.c > 20", " AND {0}.c <= {1}.c", " AND {0}.c IN (1, 7, 9, 30)", " AND {0}.id <> {1}.id",
                  " AND {0}.id > {1}.id"});
    return fmt::format(fmt::runtime(text), inner, outer);
  }

  Random random_;
};

}  // namespace

TEST_CASE("random joins equal SQLite's: batched, single, spilled, with own writes, and with spans left unread") {
  const char* const wanted = std::getenv("DDB_JOIN_SEEDS");
  for (uint64_t seed = 1; seed <= (wanted != nullptr ? std::stoul(wanted) : 6); ++seed) {
    CAPTURE(seed);
    RandomJoins joins{seed};
    Random refusals{seed};
    Twin twin;
    joins.fill(twin);
    twin.load(seed % 2 == 0 ? 6 : 0, seed);
    if (seed % 3 == 0) twin.kv().leaves_unread = [&](const Bytes&) { return refusals.one_in(5); };
    for (int i = 0; i < 25; ++i) {
      const std::string query = joins.query();
      twin.tables().mechanisms() = {};
      for (const auto next : {sql::Mechanism::batch_lookups, sql::Mechanism::cache_in_memory, sql::Mechanism::cache_in_memory}) {
        twin.begin();
        twin.check_same(query);
        twin.tables().mechanisms().disable(next);
      }
    }
  }
}

TEST_CASE_FIXTURE(Authors, "joins, subqueries, lists and cascades are batched") {
  const std::string books = " FROM author a CROSS JOIN book b ON b.author = a.friend";
  CHECK(cost("SELECT sum(pages)" + books, "499500\n").reads() <= 5);
  CHECK(cost("SELECT count(pages)" + books + " AND year > 2", "400\n").reads() <= 5);
  CHECK(cost("SELECT count(pages)" + books + " AND year IN (1, 3)", "400\n").reads() <= 5);
  CHECK(cost("SELECT count(pages)" + books + " AND year > a.id % 5", "400\n").reads() <= 10);
  CHECK(cost("SELECT sum(stars)" + books + " CROSS JOIN review r ON r.book = b.id", "2000\n").reads() <= 13);
  CHECK(cost("SELECT count(pages) FROM book WHERE author IN (SELECT value * 2 FROM generate_series(0, 99))", "500\n").reads() ==
        1);
  CHECK(cost("SELECT sum(stars) FROM review WHERE book IN (5, 900, 17)", "6\n").reads() == 1);
  const auto newest =
      cost("SELECT sum((SELECT year FROM book WHERE author = friend ORDER BY year DESC LIMIT 1)) FROM author", "800\n");
  CHECK(newest.reads() <= 5);
  CHECK(newest.rows <= 600);
  CHECK(cost("WITH RECURSIVE t(id) AS (VALUES(0) UNION ALL SELECT a.id FROM t CROSS JOIN author a ON mentor = t.id) SELECT "
             "count(*) FROM t",
             "200\n")
            .reads() <= 10);
  CHECK(cost("DELETE FROM author WHERE id < 150", "").reads() <= 4);
  cost("SELECT count(*) FROM book", "250\n");
}

TEST_CASE_FIXTURE(Authors,
                  "computed keys are batched, and so are those from lists, subqueries, temporary tables and changed rows") {
  std::string list = "0";
  std::string rows = "(0)";
  for (int i = 1; i < 100; ++i) list += fmt::format(",{}", i * 77 % 200), rows += fmt::format(",({})", i * 77 % 200);
  run(*session, "CREATE TEMP TABLE picked AS SELECT friend AS value FROM author WHERE id < 100");
  const std::string books = " CROSS JOIN book b ON b.author = ";
  for (const std::string& source : {
           "author a" + books + "a.id * 77 % 200 WHERE a.id < 100",
           fmt::format("json_each('[{}]'){}value", list, books),
           fmt::format("(VALUES {}) v{}v.column1", rows, books),
           "generate_series(1, 100) g" + books + "CAST(g.value * 77 % 200 AS TEXT)",
           "author a, json_each(json_array(a.friend, 199 - a.friend)) j" + books + "j.value WHERE a.id < 50",
           "(SELECT friend FROM author ORDER BY name || '' LIMIT 100) s" + books + "s.friend",
           "picked" + books + "value",
       }) {
    CAPTURE(source);
    CHECK(cost("SELECT count(pages) FROM " + source, "500\n").reads() < 10);
  }
  CHECK(cost("WITH v(k) AS (VALUES " + rows + ") SELECT count(pages) FROM v" + books + "k", "500\n").reads() < 10);
  CHECK(cost("UPDATE author SET n = (SELECT count(pages) FROM book WHERE author = friend)", "").reads() < 10);
  database.kv.reset_counters();
  const std::vector<sql::Parameter> values{{"", "[" + list + "]"}, {"", -1}};
  CHECK(run(*session, "SELECT count(pages) FROM json_each(?)" + books + "(value-?) % 200", values) == "500\n");
  CHECK(database.kv.counters().reads() < 10);
}

TEST_CASE_FIXTURE(Authors,
                  "key queries skip outer rows that will be dropped, and neither fail a statement nor keep it from ending") {
  const auto filtered = cost("SELECT count(stars) FROM book b CROSS JOIN review ON book = b.id WHERE pages LIKE '%7'", "200\n");
  CHECK(filtered.rows < 1600);
  cost("SELECT count(*) FROM (SELECT 1 FROM author a CROSS JOIN book ON author = json(iif(a.id < 12, friend, '{')) LIMIT 50)",
       "50\n");
  cost(
      "WITH RECURSIVE g(n) AS (VALUES(1) UNION ALL SELECT n + 1 FROM g) "
      "SELECT 1 FROM g CROSS JOIN book ON id = n * 77 WHERE n < 12 LIMIT 1 OFFSET 9",
      "1\n");
}

TEST_CASE_FIXTURE(Authors, "the rows of a list are locked together") {
  script(*session,
         "BEGIN; DELETE FROM book WHERE id = 0; INSERT INTO book VALUES (1000, 2, 0, 1), (1001, 3, 0, 1), (1002, 4, 0, 1);");
  CHECK(cost("SELECT count(pages + 0) FROM book WHERE author IN (SELECT value * 2 FROM generate_series(0, 49))", "251\n",
             {.locks = env::LockMode::update})
            .reads() < 10);
}

TEST_CASE("a statement that writes the table that it searches without an index reads it a constant number of times") {
  Database database;
  const auto session = database.session();
  Stock stock;
  const std::string fill = R"(
    CREATE TABLE t(id INTEGER PRIMARY KEY, k INT, n INT);
    CREATE TABLE event(k INT);
    CREATE TRIGGER apply AFTER INSERT ON event BEGIN
      INSERT INTO t VALUES (2000 + new.k, new.k % 3, (SELECT sum(id) FROM t WHERE k = new.k % 5));
      UPDATE t SET k = k * 7 % 300, n = (SELECT id FROM t WHERE id < 9000 ORDER BY id DESC LIMIT 1 OFFSET 40) WHERE k = new.k + 5;
      DELETE FROM t WHERE k = new.k * 11 + 5;
    END;
    WITH RECURSIVE g(n) AS (VALUES(1) UNION ALL SELECT n + 1 FROM g WHERE n < 600) INSERT INTO t SELECT n, n * 77 % 300, 0 FROM g;)";
  REQUIRE(script(*session, fill) == "");
  REQUIRE(stock.script(fill + "PRAGMA automatic_index = OFF;") == "");
  for (const char* const change : {"UPDATE t SET k = (k + 9) % 300, n = (SELECT sum(id) FROM t o WHERE o.k = t.k)",
                                   "INSERT INTO event SELECT id FROM t WHERE id <= 300"}) {
    CAPTURE(change);
    database.kv.reset_counters();
    CHECK(run(*session, change) == stock.run(change));
    CHECK(database.kv.counters().reads() < 150);
    CHECK(run(*session, "SELECT * FROM t") == stock.run("SELECT * FROM t"));
  }
}

TEST_CASE_FIXTURE(Authors, "look-ups stay batched after own writes, and a few of them do not load the table") {
  const auto few = cost(
      "SELECT sum((SELECT sum(stars) FROM review WHERE book = (SELECT value * 377 % 1000))) FROM generate_series(1, 12)", "24\n");
  CHECK(few.rows == 24);
  script(*session, "BEGIN; UPDATE book SET pages = 1, year = year + id % 2;");
  CHECK(cost("SELECT sum(pages) FROM author a CROSS JOIN book b ON b.author = a.friend", "1000\n").reads() <= 5);
}

TEST_CASE_FIXTURE(Authors, "R7: rows that were only guessed cause no conflict, and those that were used do") {
  // Each reads the books of even authors: by prediction, by a key query, by reading on, and from the loaded table.
  for (const std::string key : {"a.id", "a.id * 77 % 200", "(SELECT a.id * 2 % 200)", "(SELECT a.id * 77 % 200)"}) {
    CAPTURE(key);
    const std::string query = "SELECT sum(pages) FROM author a CROSS JOIN book b ON b.author = " + key + " WHERE a.id % 2 = 0";
    CHECK_FALSE(conflicts(query, "UPDATE book SET pages = pages + 1 WHERE author % 2 = 1"));
    CHECK_FALSE(conflicts(query, "INSERT INTO book(author, pages) VALUES (101, 1)"));
    CHECK(conflicts(query, "UPDATE book SET pages = pages + 1 WHERE author = 100"));
    CHECK(conflicts(query, "INSERT INTO book(author, pages) VALUES (100, 1)"));
  }
  CHECK(conflicts("SELECT count(*) FROM author a CROSS JOIN book b ON b.pages = a.id", "INSERT INTO book(pages) VALUES (150)"));
}

TEST_CASE_FIXTURE(Authors, "a join without an index reads its table once, also while the statement writes another") {
  CHECK(cost("UPDATE author SET n = (SELECT count(*) FROM book WHERE pages = author.friend)", "").reads() <= 5);
  cost("SELECT sum(n) FROM author", "200\n");
}

TEST_CASE("a table that is sorted for a join, in memory or on disk, is read once, yields, and can be interrupted") {
  Twin twin;
  twin.ddl("CREATE TABLE t(id INTEGER PRIMARY KEY, k INT)");
  twin.dml(
      "WITH RECURSIVE g(n) AS (VALUES(1) UNION ALL SELECT n + 1 FROM g WHERE n < 9000) INSERT INTO t SELECT n, n * 77 % 4000 "
      "FROM g");
  twin.load();
  const std::string join = "SELECT count(*), sum(b.id) FROM t a CROSS JOIN t b ON b.k = a.id WHERE a.id < 200";
  for (const bool spills : {false, true}) {
    if (spills) twin.tables().mechanisms().disable(sql::Mechanism::cache_in_memory);
    int yields = 0;
    twin.tables().yield_by([&] { return ++yields, Result<void>{}; });
    twin.begin();
    twin.check_same(join);
    CHECK(twin.kv().counters().reads() <= 7);
    CHECK(yields >= 6);
    twin.tables().yield_by([]() -> Result<void> { return fail(Code::failed, "interrupted"); });
    twin.begin();
    CHECK(show(twin.query(join)).contains("interrupted"));
  }
}

TEST_CASE_FIXTURE(Authors,
                  "R8, K18: a row by index, the parents of an INSERT, and the claims of an upsert take one request each") {
  run(*session,
      "CREATE TABLE prize(id INTEGER PRIMARY KEY, name TEXT UNIQUE, a INT REFERENCES author, b INT REFERENCES book, n)");
  CHECK(cost("SELECT friend FROM author WHERE name = 'a1'", "77\n").reads() == 1);
  CHECK(cost("INSERT INTO prize VALUES (1, 'x', 5, 6, 0)", "").reads() == 1);
  const std::string upsert = " ON CONFLICT (name) DO UPDATE SET n = 1";
  CHECK(cost("INSERT INTO prize(name, a, b) VALUES ('x', 7, 8)" + upsert, "").reads() == 2);
  CHECK(cost("INSERT INTO prize(name, a, b) VALUES ('y', 7, 8), ('z', 9, 10)" + upsert, "").reads() == 2);
  const std::string moves = " ON CONFLICT (name) DO UPDATE SET a = excluded.a, b = excluded.b";
  CHECK(cost("INSERT INTO prize(name, a, b) VALUES ('x', 11, 12), ('y', 13, 14)" + moves, "").round_trips() == 2);
  CHECK(run(*session, "INSERT INTO prize(name, a, b) VALUES ('x', 5, -1)" + moves).contains("FOREIGN KEY"));
  CHECK(run(*session, "INSERT INTO prize(name, a, b) VALUES ('x', 5, -1)" + moves + " WHERE n < 0") == "");
  CHECK(run(*session, "SELECT a, b FROM prize WHERE name = 'x'") == "11|12\n");
  const std::string guessed = " ON CONFLICT (name) DO UPDATE SET a = coalesce(excluded.a, a), b = 16 WHERE n > 0";
  CHECK(cost("INSERT INTO prize(name, a, b) VALUES ('x', 15, 16)" + guessed, "").round_trips() == 2);
  CHECK(run(*session, "INSERT INTO prize(name, a, b) VALUES ('x', 15, -1)" + guessed) == "");  // a wrong guess does no harm
  CHECK(run(*session, "INSERT INTO prize(name, a, b) VALUES ('x', 5, 6) ON CONFLICT (name) DO UPDATE SET b = -1")
            .contains("FOREIGN KEY"));
  run(*session, "CREATE TRIGGER counts AFTER UPDATE ON prize BEGIN SELECT 1; END");
  CHECK(cost("INSERT INTO prize(name, a, b) VALUES ('x', 17, 18)" + moves, "").round_trips() == 2);
  CHECK(run(*session, "SELECT a, b FROM prize WHERE name = 'x'") == "17|18\n");
  REQUIRE(script(*session, "BEGIN; DELETE FROM book WHERE id = 98;") == "");
  CHECK(run(*session, "INSERT INTO prize(name, a, b) VALUES ('x', 5, 98)" + moves).contains("FOREIGN KEY"));
  run(*session, "ROLLBACK");
  run(*session, "BEGIN");
  CHECK(run(*session, "INSERT INTO prize(name, a, b) VALUES ('w', 5, -1)").contains("FOREIGN KEY"));
  CHECK(run(*session, "INSERT INTO prize(name, a, b) VALUES ('x', 5, 6)").contains("UNIQUE"));
  CHECK(script(*session, "DELETE FROM book WHERE id = 99; INSERT INTO prize(a, b) VALUES (5, 99);").contains("FOREIGN KEY"));
}

TEST_CASE_FIXTURE(Authors, "a subquery takes the rows that its outer loop has read of the same table") {
  REQUIRE(script(*session, R"(
    INSERT INTO book SELECT value, 0, 0, value FROM generate_series(1000, 4999);
    INSERT INTO review SELECT value / 2, value % 2, 1 + value % 2 FROM generate_series(2000, 9999);)") == "");
  const std::string better =
      " FROM book b CROSS JOIN review r ON r.book = b.id WHERE pages >= 0 AND EXISTS (SELECT 1 FROM review s "
      "WHERE s.book = r.book AND s.number <> r.number AND s.stars > ";
  CHECK(cost("SELECT count(*), sum(r.stars), sum(r.number)" + better + "r.stars)", "4000|4000|0\n").rows < 22'000);
  cost("SELECT count(*), sum(r.number)" + better + "1)", "4000|0\n");  // the outer loop lacks a column
}
