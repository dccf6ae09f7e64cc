// RP1 to RP9: the plans of reports, and their answers beside those of stock SQLite.
#include <initializer_list>
#include <string>

#include "unit/sql/optimize/sampling.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

struct ReportCase {
  std::string query;
  std::string_view planned;  // a part of EXPLAIN QUERY PLAN
};

void check_reports(const std::string& tables, const std::string& mode, std::initializer_list<ReportCase> cases) {
  SamplingDatabase database;
  const auto session = database.session();
  Stock stock;
  REQUIRE(script(*session, tables + "ANALYZE; PRAGMA batches = " + mode) + stock.script(tables) == "");
  for (const ReportCase& one : cases) {
    const std::string plan = run(*session, "EXPLAIN QUERY PLAN " + one.query);
    INFO(one.query, "\n", plan);
    CHECK((one.planned.empty() ? !plan.contains("|BATCHES") : plan.contains(one.planned)));
    CHECK(run(*session, one.query) == stock.run(one.query));
    CHECK_FALSE(run(*session, "EXPLAIN ROUTE ANALYZE " + one.query).contains("declined"));
  }
}

void check_forced_reports(std::initializer_list<ReportCase> cases) {
  check_reports(R"(
    CREATE TABLE a(id INTEGER PRIMARY KEY, n INT, s TEXT COLLATE NOCASE, x); CREATE TABLE b(id INTEGER PRIMARY KEY, a INT, n INT, r REAL);
    INSERT INTO a VALUES (1, 5, 'a', 1), (2, 5, 'A', 1.0), (3, NULL, 'b', '5'), (4, 7, NULL, NULL), (5, 8, 'B', 2);
    INSERT INTO b VALUES (1, 1, 5, 0.1), (2, 1, NULL, 0.2), (3, 2, 7, 0.3), (4, NULL, 9, NULL), (5, 9, 5, 1), (6, 4, NULL, 2);)",
                "force", cases);
}

}  // namespace

TEST_CASE("reports: the remainder keeps names, affinities, collations and orders (RP1, RP8)") {
  check_forced_reports({
      {"SELECT n, n = '5', n + 0 = '5', count(*) = '2' FROM a GROUP BY n", "aggregate"},
      {"SELECT s, s = 'B', max(s || '') = 'B' FROM a GROUP BY id", "aggregate"},
      {"SELECT CAST(n + 1 AS TEXT) = 6, count(*) FROM a GROUP BY CAST(n + 1 AS TEXT)", "aggregate"},
      {"SELECT q.s FROM (SELECT s, count(*) FROM a GROUP BY s LIMIT 2) AS q WHERE q.s = 'A'", "top N"},
      {"SELECT -id AS n FROM a WHERE n > 0 ORDER BY n LIMIT 2 OFFSET 1", "top N"},
      {"SELECT b.* FROM a JOIN b ON b.n = a.n ORDER BY id DESC, a.id LIMIT 3", "top N"},
      {"SELECT n, count(*) FROM a GROUP BY n ORDER BY 2 DESC LIMIT 2", "top N"},
      {"SELECT count(*) FROM a WHERE n > 9 HAVING count(*) = 0", "filter"},
      {"SELECT n, rank() OVER (ORDER BY count(*)), (SELECT count(*) FROM b WHERE b.n = a.n) FROM a GROUP BY n", "aggregate"},
      {"SELECT s, max(id) FROM a GROUP BY n", "scan a (project)"},
      {"SELECT group_concat(s) FROM a WHERE n * 2 > 0", "scan a (where"},
      {"SELECT group_concat(b.id) FROM a LEFT JOIN b ON b.n = a.n", "shows the order"},
      {"SELECT sum(r) FROM b LEFT JOIN a ON a.id = b.a", "left hash"},
      {"SELECT sum(r / 3) FROM a LEFT JOIN b ON b.n = a.n", "sort"},
      {"SELECT sum(a.n / 4.0) FROM a JOIN b USING (n)", "inner hash"},
      {"SELECT a.id, row_number() OVER (ORDER BY b.id, a.id) FROM a JOIN b USING (n)", "check for ties"},
      {"SELECT count(*) FROM a WHERE abs(n) > 5 AND id > 2", "check for errors"},
      {"SELECT count(*) FROM a JOIN b USING (id) WHERE json_extract(a.n + b.n, '$')", "several tables may fail"},
  });
}

TEST_CASE("reports: a row beyond the LIMIT raises its error") {
  Database database;
  CHECK(script(*database.session(),
               "CREATE TABLE t(n INT); INSERT INTO t VALUES (-9223372036854775808), (1); PRAGMA batches = force;"
               "SELECT abs(n) FROM t ORDER BY n + 1 DESC LIMIT 1")
            .contains("integer overflow"));
}

TEST_CASE("reports: only closed queries run once (RP2)") {
  check_forced_reports({
      {"WITH c(k, m) AS (SELECT n, count(*) FROM b GROUP BY n LIMIT 9) SELECT id FROM a, c WHERE n = k AND m = (SELECT max(m) "
       "FROM c) "
       "ORDER BY 1",
       "subquery by rows"},
      {"WITH RECURSIVE c(k) AS (SELECT min(id) FROM a UNION SELECT n FROM c, a WHERE id = k) SELECT * FROM c", "may depend"},
      {"SELECT (SELECT n FROM b WHERE b.id > a.id ORDER BY id LIMIT 1) FROM a", "may depend"},
      {"SELECT (SELECT sum(a.n) FROM b) FROM a", "aggregates an outer"},
  });
}

TEST_CASE("reports: conditions and aggregates move down only where the answer stays (RP3, RP5)") {
  check_forced_reports({
      {"SELECT * FROM (SELECT s, count(*) AS m FROM a GROUP BY s) AS q, b WHERE (s GLOB 'a' AND b.id = 1) OR (s = 'c' AND b.id = "
       "2)",
       "filter"},
      {"SELECT a.id, m FROM a LEFT JOIN (SELECT a, coalesce(n, 0) AS m FROM b) AS q ON q.a = a.id ORDER BY 1, 2", "left hash"},
      {"SELECT a.id, b.id FROM a LEFT JOIN b ON b.a = a.id AND a.n = 5 WHERE b.n IS NULL ORDER BY 1, 2", "left hash"},
      {"SELECT count(*) FROM a LEFT JOIN b ON b.a = a.id WHERE b.n > 5", "inner hash"},
      {"SELECT a.id, count(*), count(b.n) FROM b RIGHT JOIN a ON b.a = a.id GROUP BY 1", "left hash"},
      {"SELECT quote(x), hex(s), count(*) FROM a GROUP BY 1, 2", "scan a (aggregate)"},
      {"SELECT count(*), sum(n) FROM a WHERE hex(s) = 'none'", "scan a (aggregate)"},
  });
}

TEST_CASE("reports: subqueries become joins (RP6)") {
  check_forced_reports({
      {"SELECT sum(id) FROM a WHERE EXISTS (SELECT 1 FROM b WHERE b.a = a.id AND b.id >= a.id LIMIT 1)", "semi hash"},
      {"SELECT sum(id) FROM a WHERE x IN (SELECT n FROM b GROUP BY n HAVING count(*) > 1)", "semi hash"},
      {"SELECT sum(id) FROM a WHERE n NOT IN (SELECT n FROM b)", "anti hash"},
      {"SELECT sum(id) FROM a WHERE NOT n IN (SELECT n FROM b WHERE id > 9)", "anti hash"},
      {"SELECT sum(id) FROM a WHERE n NOT IN (SELECT n FROM b WHERE b.a = a.id)", "anti hash"},
      {"SELECT sum(id) FROM b WHERE (a, r) IN (SELECT a, max(r) FROM b GROUP BY a)", "semi hash"},
      {"SELECT n, sum(id) FROM (SELECT id, n FROM a UNION ALL SELECT a, n FROM b) GROUP BY n HAVING n > 5 ORDER BY n", "append"},
      {"SELECT id FROM (SELECT id, rank() OVER (PARTITION BY n ORDER BY r DESC) AS k FROM b) WHERE k = 1 ORDER BY 1",
       "anti hash"},
      {"SELECT n, max(id) FROM a GROUP BY n HAVING count(*) > (SELECT count(*) FROM b WHERE b.n = a.n)", "left hash"},
      {"SELECT n IN (SELECT n FROM b), count(*) FROM a GROUP BY 1", "mark hash"},
      {"SELECT sum(id) FROM a WHERE (SELECT count(*) FROM b WHERE b.a = a.id) = 0", "left hash"},
      {"SELECT (SELECT total(r) + 1 FROM b WHERE b.a = a.id), (SELECT n FROM b WHERE b.id = a.n) = '5' FROM a ORDER BY id",
       "left hash"},
  });
}

TEST_CASE("reports: statistics choose between batches and indexes (RP4, RP7)") {
  const std::string tables = R"(
    CREATE TABLE item(id INTEGER PRIMARY KEY, kind INT); CREATE TABLE sale(id INTEGER PRIMARY KEY, item INT, buyer INT, n INT);
    WITH RECURSIVE c(i) AS (VALUES (1) UNION ALL SELECT i + 1 FROM c LIMIT 4000) INSERT INTO sale SELECT i, i % 90, i % 999, i % 7 FROM c;
    INSERT INTO item SELECT id, id % 10 FROM sale WHERE id <= 100; CREATE INDEX by_buyer ON sale(buyer);
    CREATE VIEW bought AS SELECT buyer, sum(n * n) AS m FROM sale GROUP BY buyer;)";
  check_reports(tables, "auto",
                {
                    {"SELECT sum(n * n) FROM sale WHERE id > 500", "scan sale (key range, where, aggregate)"},
                    {"SELECT kind, sum(n) FROM sale JOIN item ON item.id = item GROUP BY 1", "scan sale (aggregate)"},
                    {"SELECT item.id, count(n) FROM item LEFT JOIN sale ON item.id = item GROUP BY 1", "scan sale (aggregate)"},
                    {"SELECT count(*) FROM sale, item WHERE (item.id = item AND kind = 1 AND n = 1) OR (item.id = item AND kind "
                     "= 2 AND n > 4)",
                     "scan sale (where, key filter"},
                    {"SELECT count(*) FROM sale WHERE NOT EXISTS (SELECT 1 FROM item WHERE item.id = item AND kind = 1)",
                     "scan sale (aggregate)"},
                    {"SELECT id FROM sale ORDER BY n * item DESC LIMIT 3", "scan sale (top N)"},
                    {"SELECT max(m) FROM bought", "scan sale (aggregate)"},
                    {"SELECT m FROM bought WHERE buyer = 5", ""},
                    {"SELECT sum(kind) FROM sale JOIN item ON item.id = item WHERE buyer = 5 OR sale.id = 9", ""},
                    {"WITH c(k, m) AS (SELECT id, n FROM sale WHERE n * n > 9) SELECT m FROM c ORDER BY k LIMIT 3", ""},
                    {"SELECT id FROM sale ORDER BY buyer, id LIMIT 3 OFFSET 2500", ""},
                    {"SELECT min(buyer), max(id) FROM sale", ""},
                    {"SELECT EXISTS (SELECT 1 FROM sale WHERE n * n = 9)", ""},
                    {"SELECT id FROM sale WHERE n > 0", ""},
                });
}
