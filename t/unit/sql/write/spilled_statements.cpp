// Statements whose writes, rows and keys spill after a few rows do what they do in memory.
#include <doctest/doctest.h>

#include "unit/sql/database.hpp"

using namespace ddb;
using namespace ddb::test;

TEST_CASE("changes that spill, or go row by row for want of memory, have the same effects") {
  std::string layout;
  SUBCASE("plain tables") {}
  SUBCASE("a table group") { layout = "PRAGMA group_tables = 'g(p.id, c.p)';"; }
  Database one, other;
  const auto plain = one.session(), spilling = other.session();
  REQUIRE(run(*spilling, "PRAGMA disabled_mechanisms = 'write_in_memory'").empty());
  const auto both = [&](const std::string& sql, std::string_view error = {}) {
    CAPTURE(sql);
    const std::string all = sql +
                            "; SELECT changes(), total_changes(); SELECT * FROM p ORDER BY u DESC; SELECT * FROM c ORDER BY id;"
                            "SELECT * FROM log; PRAGMA integrity_check";
    const std::string expected = script(*plain, all), got = script(*spilling, all);
    CAPTURE(expected);
    REQUIRE(expected.contains("Error: " + std::string{error}) == !error.empty());
    REQUIRE(got.starts_with("Error: " + std::string{error}) == expected.starts_with("Error: "));
    const auto from = [&](const std::string& text) { return text.substr(error.empty() ? 0 : text.find('\n')); };
    REQUIRE(from(got) == from(expected));  // an error may name another row
  };
  both(
      "CREATE TABLE p (id INTEGER PRIMARY KEY, u INT UNIQUE, v TEXT DEFAULT 'none'); CREATE TABLE log (what);"
      "CREATE TABLE c (id INTEGER PRIMARY KEY, p INT NOT NULL REFERENCES p ON DELETE CASCADE ON UPDATE CASCADE, n REAL);"
      "CREATE INDEX by_p ON c (p); CREATE TABLE late (p INT REFERENCES p DEFERRABLE INITIALLY DEFERRED);" +
      layout + "INSERT INTO p SELECT value, value, 'v' FROM generate_series(1, 60)");
  both("BEGIN; INSERT INTO c SELECT value, 1 + value * 7 % 60, 2 FROM generate_series(1, 90) RETURNING *");
  both("INSERT INTO c SELECT 100 + value, value, 0 FROM generate_series(0, 40)", "FOREIGN KEY");
  both("INSERT INTO p SELECT 100 + value, value, '' FROM generate_series(60, 99)", "UNIQUE");
  both("INSERT INTO p SELECT value, 100 + value % 30, '' FROM generate_series(100, 130)", "UNIQUE");
  both("SAVEPOINT s; UPDATE p SET u = u - 1, v = v || length(datetime())");
  both("UPDATE p SET u = 5 WHERE id > 20", "UNIQUE");
  both("DELETE FROM p WHERE id IN (SELECT id FROM p WHERE u % 2 = 0) RETURNING id");
  both("ROLLBACK TO s; UPDATE p SET v = v || c.n FROM c WHERE c.p = p.id");
  both("UPDATE p SET id = id + 1000 WHERE id > 30");
  both("UPDATE c SET n = (SELECT sum(n) FROM c AS d WHERE d.id = c.id - 1) + 1 WHERE id > 1");
  both("UPDATE c SET n = n + (SELECT max(n) FROM c)");
  both("UPDATE c AS x SET n = (SELECT max(n) FROM c) - (SELECT count(*) FROM c WHERE n > x.n) WHERE p > 3 RETURNING id, n");
  both("UPDATE c SET n = (SELECT total(d.n) FROM c AS d WHERE d.p = c.p) % 17");
  both("UPDATE c SET n = (SELECT count(*) FROM c AS d WHERE d.n = c.n)");
  both("UPDATE c SET n = CASE WHEN id > 40 THEN (SELECT sum(n) FROM c) ELSE _rowid_ END");
  both("WITH w AS (SELECT * FROM c) UPDATE c SET (n, p) = (SELECT total(n) % 7, c.p FROM w WHERE w.id < c.id)");
  both("UPDATE c SET id = 500 + (SELECT max(d.id) FROM c AS d WHERE d.id >= c.id) WHERE id > 70");
  both("UPDATE p SET u = (SELECT max(u) FROM p) + 1", "UNIQUE");
  both("INSERT INTO late SELECT value FROM generate_series(0, 30)");
  both("COMMIT", "FOREIGN KEY");
  both("DELETE FROM late; COMMIT");
  both(
      "CREATE TABLE w (a, b, n, PRIMARY KEY (b DESC, a)) WITHOUT ROWID; INSERT INTO w SELECT id, u % 5, 1 FROM p;"
      "UPDATE w SET n = (SELECT sum(n) FROM w AS v WHERE v.a <= w.a) % 1000; SELECT * FROM w");
  both(
      "INSERT INTO p (id, u) SELECT 2000 + value, value % 70 FROM generate_series(40, 140) WHERE true ON CONFLICT (u) DO UPDATE "
      "SET v = v || excluded.id");
  both("INSERT OR IGNORE INTO p (u) SELECT value FROM generate_series(200, 230)");
  both("INSERT OR REPLACE INTO c SELECT id + 50, p, 7 FROM c");
  both("CREATE TRIGGER logs AFTER UPDATE ON p BEGIN INSERT INTO log VALUES (old.v || new.v); END; UPDATE p SET v = id");
  both("UPDATE p SET v = (SELECT count(*) FROM log WHERE what <> p.v)");
  both("CREATE TEMP TABLE staged AS SELECT value FROM generate_series(1, 50); INSERT INTO log SELECT * FROM staged");
  both(
      "BEGIN; UPDATE c SET n = 0; CREATE TABLE fresh AS SELECT * FROM c; CREATE INDEX by_n ON fresh (n, id); DELETE FROM log;"
      "CREATE TABLE brief AS SELECT * FROM p; DROP TABLE brief; COMMIT; SELECT * FROM fresh ORDER BY n, id");
}

TEST_CASE("the limit of a transaction counts neither overwritten rows nor new tables") {
  Database database;
  const auto session = database.session({.transaction_bytes_max = 100'000});
  const std::string rows = " SELECT zeroblob(30000) FROM generate_series(1, ";
  CHECK(script(*session, "PRAGMA disabled_mechanisms = 'write_in_memory'; CREATE TABLE old (a); BEGIN; INSERT INTO old" + rows +
                             "3); UPDATE old SET a = zeroblob(30001); CREATE TABLE new (a); INSERT INTO new" + rows +
                             "100); SAVEPOINT s; INSERT INTO new" + rows + "10)")
            .empty());
  CHECK(error_of(*session, "INSERT INTO old" + rows + "1)").sqlstate == "54000");
  CHECK(script(*session, "COMMIT; SELECT count(*) FROM old; SELECT count(*) FROM new") == "3\n110\n");
}
