// A join for one key reads no more of ten times the rows, through any nesting of subqueries.
#include <fmt/format.h>

#include <array>
#include <functional>
#include <ranges>

#include "unit/sql/optimize/sampling.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

/// Each buyer has three sales.
struct Shop : SamplingDatabase {
  explicit Shop(int buyers) {
    REQUIRE(script(*client, fmt::format(R"(
      CREATE TABLE buyer(id INTEGER PRIMARY KEY, name TEXT);
      CREATE TABLE article(id INTEGER PRIMARY KEY, price INT);
      CREATE TABLE sale(id INTEGER PRIMARY KEY, k INT, v INT);
      CREATE INDEX by_buyer ON sale(k);
      CREATE INDEX by_article ON sale(v);
      CREATE VIEW bought AS SELECT k, count(*) AS n FROM sale GROUP BY 1;
      CREATE VIEW card AS SELECT b.*, n FROM buyer b LEFT JOIN bought ON k = b.id;
      INSERT INTO buyer SELECT value, 'b' || value FROM generate_series(1, {0});
      INSERT INTO article SELECT value, value % 7 FROM generate_series(1, {0});
      INSERT INTO sale SELECT value, value % {0} + 1, (value * 7 + value / {0}) % {0} + 1 FROM generate_series(1, 3 * {0});)",
                                        buyers)) == "");
    REQUIRE(run(*plain, "PRAGMA disabled_mechanisms = join_keys") == "");
  }

  std::unique_ptr<sql::Session> client = session(), plain = session();
};

/// Each makes a relation with the columns k and v of another.
constexpr std::array<std::string_view, 7> nestings{"(SELECT k, v FROM {0} WHERE v > 0)",
                                                   "(SELECT k, max(v) AS v FROM {0} GROUP BY k)",
                                                   "(SELECT DISTINCT k, v FROM {0})",
                                                   "(SELECT k, sum(v) OVER (PARTITION BY k) AS v FROM {0})",
                                                   "(SELECT k, v FROM {0} UNION ALL SELECT id, 1 FROM buyer)",
                                                   "(SELECT id AS k, 1 AS v FROM buyer UNION SELECT k, v FROM {0})",
                                                   "(SELECT s.k, a.id AS v FROM {0} s LEFT JOIN article a ON a.id = s.v)"};

std::vector<std::string> relations_of_depth(int depth) {
  if (depth == 0) return {"sale"};
  std::vector<std::string> all;
  for (const std::string& inner : relations_of_depth(depth - 1))
    for (const std::string_view nesting : nestings) all.push_back(fmt::format(fmt::runtime(nesting), inner));
  return all;
}

void check_does_not_grow(Shop& small, Shop& large, const std::string& sql) {
  INFO(sql, "\n", run(*large.client, "EXPLAIN QUERY PLAN " + sql));
  const Analyzed few{*small.client, sql}, many{*large.client, sql};
  CHECK(many.figure("examined") < 200);
  CHECK(many.figure("examined") <= 2 * few.figure("examined"));
  CHECK(many.figure("trips") <= 2 * few.figure("trips"));
  CHECK(run(*small.client, sql) == run(*small.plain, sql));
}

}  // namespace

TEST_CASE("optimizer: a join for few keys reads as much of ten times the rows") {
  Shop small{1100}, large{11000};
  for (const int depth : {1, 2, 3})
    for (const std::string& relation : relations_of_depth(depth))
      for (const char* const join : {"JOIN", "LEFT JOIN"})
        check_does_not_grow(
            small, large,
            fmt::format("SELECT name, v FROM buyer b {} {} r ON r.k = b.id WHERE b.id = 77 ORDER BY 2", join, relation));
  for (const char* const sql : {
           "SELECT n FROM card WHERE id IN (5, 77, 0) ORDER BY id",
           "SELECT n FROM card WHERE id IN (SELECT e.value FROM generate_series(5, 7) e) ORDER BY id",
           ("WITH t(n, b) AS (SELECT v, k FROM sale UNION SELECT 0, id FROM buyer) SELECT n FROM buyer JOIN t ON b = id "
            "WHERE id = 7 ORDER BY 1"),
           "SELECT n FROM sale s LEFT JOIN bought USING (k) WHERE s.id = 77",
           "SELECT n FROM (SELECT id AS k FROM buyer) JOIN bought USING (K) WHERE k IN (5, 77) ORDER BY k",
           "SELECT n FROM bought, buyer WHERE id = k AND id BETWEEN 70 AND 72 ORDER BY id",
           "WITH t AS (SELECT k, sum(v) AS n FROM sale GROUP BY k) SELECT n FROM buyer LEFT JOIN t ON k = id WHERE id = 7",
           "SELECT price FROM buyer b LEFT JOIN (sale s JOIN article a ON a.id = s.v) ON s.k = b.id WHERE b.id = 77 ORDER BY 1",
           "SELECT n FROM article a JOIN sale s ON s.v = a.id JOIN bought o ON o.k = s.k WHERE a.id = 9 ORDER BY s.id",
           "SELECT n FROM article a LEFT JOIN sale s ON s.v = a.id LEFT JOIN bought o ON o.k = s.k WHERE a.id = 9 ORDER BY s.id",
       })
    check_does_not_grow(small, large, sql);
  CHECK(Analyzed{*small.plain, "SELECT n FROM card WHERE id IN (5, 77, 0)"}.figure("examined") > 3000);
}

TEST_CASE("optimizer: a change passes the keys of its joins too") {
  const auto contents = [](Shop& shop) {
    return run(*shop.client,
               "SELECT * FROM buyer WHERE name NOT LIKE 'b%' UNION SELECT * FROM article WHERE price > 6 ORDER BY 1, 2");
  };
  Shop small{1100}, large{11000}, unoptimized{1100};
  std::vector<std::string> changes{
      "UPDATE buyer SET name = n FROM bought o WHERE o.k = buyer.id AND buyer.id BETWEEN 70 AND 72",
      "UPDATE buyer SET id = -id, name = n FROM bought o WHERE buyer.id = o.k AND buyer.id IN (5, 6)",
      "WITH t AS (SELECT k, count(*) AS n FROM sale GROUP BY k) UPDATE buyer AS b SET name = n FROM t WHERE k = b.id AND b.id = "
      "9",
      "INSERT INTO buyer SELECT -100 - id, n FROM buyer b LEFT JOIN bought ON k = b.id WHERE b.id = 11"};
  const auto has_window = [](const std::string& relation) { return relation.contains("OVER"); };
  for (const std::string& relation : relations_of_depth(2) | std::views::filter(std::not_fn(has_window)))
    changes.push_back(
        fmt::format("UPDATE article AS b SET price = price + r.n FROM (SELECT k, count(v) AS n FROM {} GROUP BY k) r WHERE r.k = "
                    "b.id AND b.id = 70",
                    relation));
  for (const std::string& sql : changes) {
    CAPTURE(sql);
    const Analyzed few{*small.client, sql}, many{*large.client, sql};
    CHECK(many.figure("examined") < 200);
    CHECK(many.figure("examined") <= 2 * few.figure("examined"));
    REQUIRE(run(*unoptimized.plain, sql) == "");
    CHECK(contents(small) == contents(unoptimized));
  }
}

TEST_CASE("optimizer: UPDATE FROM of a view runs its trigger") {
  Shop shop{1100};
  REQUIRE(script(*shop.client, R"(
    CREATE TRIGGER renames INSTEAD OF UPDATE ON card BEGIN UPDATE buyer SET name = new.name WHERE id = old.id; END;
    UPDATE card SET name = 'has ' || o.n FROM bought o WHERE o.k = card.id AND card.id = 7;
    UPDATE card SET name = 'has ' || (SELECT o.n FROM bought o WHERE o.k = card.id) WHERE id = 8)") == "");
  CHECK(run(*shop.client, "SELECT id FROM buyer WHERE name = 'has 3' ORDER BY 1") == run(*shop.client, "VALUES (7), (8)"));
}

TEST_CASE("optimizer: both queries of a change break a tie alike (ST4)") {
  Shop shop{1100};
  REQUIRE(script(*shop.client, "DROP INDEX by_buyer; CREATE INDEX by_buyer ON sale(k, id DESC); ANALYZE") == "");
  for (const char* const first :
       {"SELECT k, id FROM sale GROUP BY k",
        "SELECT d.* FROM buyer JOIN (SELECT DISTINCT k, id FROM sale) d ON k = buyer.id WHERE buyer.id = 7 LIMIT 1",
        "SELECT * FROM (SELECT k, id, row_number() OVER (PARTITION BY k) AS n FROM sale) WHERE n = 1"}) {
    CAPTURE(first);
    REQUIRE(run(*shop.client, fmt::format("UPDATE article AS a SET price = -1 - abs(random() % 2) FROM buyer b, ({}) r "
                                          "WHERE r.k = b.id AND b.id = 7 AND a.id = r.id / 1100 + 1",
                                          first)) == "");
    CHECK(run(*shop.client, "UPDATE article SET price = 0 WHERE price < 0 RETURNING 1") == run(*shop.client, "SELECT 1"));
  }
}

TEST_CASE("optimizer: keys do not pass where the other rows count") {
  Shop shop{1100};
  for (const char* const relation : {
           "(SELECT k, v FROM sale ORDER BY id LIMIT 50)",
           "(SELECT k, v FROM sale UNION ALL SELECT id, 1 FROM buyer ORDER BY 1 LIMIT 50)",
           "(SELECT k, count(*) OVER () AS v FROM sale)",
           "(SELECT k, rank() OVER (ORDER BY k) AS v FROM sale)",
           "(SELECT k, rank() OVER (PARTITION BY k) + count(*) OVER w AS v FROM sale WINDOW w AS (PARTITION BY v))",
           "(SELECT k, max(id) AS v FROM sale)",
           "(SELECT DISTINCT k, (SELECT max(sale.id)) AS v FROM sale)",
           "(SELECT DISTINCT k, (VALUES (max(sale.id))) AS v FROM sale)",
           "(SELECT DISTINCT k, (SELECT count(*) FROM buyer x WHERE x.id < max(sale.id)) AS v FROM sale)",
           "(SELECT k, max(id) AS v FROM sale GROUP BY id % 2)",
           "(SELECT sale.v AS k, max(id) AS v FROM sale GROUP BY k)",
           "(SELECT k, 1 AS v FROM sale UNION SELECT '77', 2)",
           "(SELECT k, v FROM sale UNION ALL SELECT name, id FROM buyer)",
       }) {
    const std::string sql =
        fmt::format("SELECT v FROM buyer b LEFT JOIN {} r ON r.k = b.id WHERE b.id = 77 ORDER BY 1", relation);
    CAPTURE(sql);
    CHECK(run(*shop.client, sql) == run(*shop.plain, sql));
  }
  for (
      const char* const sql : {
          "WITH t AS (SELECT * FROM bought) SELECT n, (SELECT sum(n) FROM t) FROM buyer JOIN t ON k = id WHERE id = 7",
          "SELECT count(n) FROM buyer b LEFT JOIN article a ON b.id = 7 AND a.id = 1 LEFT JOIN bought ON k = b.id",
          "SELECT * FROM (SELECT b.id, (SELECT max(g.k)) FROM buyer b JOIN bought g ON g.k = b.id) WHERE id = 1",
          "SELECT b.id FROM buyer b JOIN (SELECT DISTINCT k, v AS \"true\" FROM sale) g ON g.k = b.id WHERE b.id = TRUE",
          ("SELECT n FROM buyer b JOIN (WITH article(id) AS (VALUES (1)) SELECT k, count(*) n FROM sale GROUP BY k) ON k = b.id "
           "WHERE b.id = 1100 AND b.id IN (SELECT (SELECT max(id) FROM article))"),
          "WITH t(b) AS (SELECT DISTINCT k FROM sale) SELECT 8 IN t FROM buyer JOIN t ON b = id WHERE id = 7",
          ("WITH t(b) AS (SELECT id FROM article WHERE id = 6 UNION SELECT a.id FROM t JOIN article a ON a.id = b + 1 AND b < 9) "
           "SELECT b FROM buyer JOIN t ON b = id WHERE id = 7"),
          ("WITH t(k) AS (SELECT id FROM buyer UNION SELECT k FROM t JOIN buyer b ON b.id = k) SELECT name FROM buyer WHERE id = "
           "7"),
          "SELECT count(n) FROM buyer b RIGHT JOIN bought ON k = b.id AND b.id = 7",
          "SELECT count(*) FROM bought LEFT JOIN buyer b ON k = b.id AND b.id = 7",
          "SELECT sum(n) FROM (SELECT * FROM card ORDER BY n DESC, id LIMIT 3) WHERE id = 77",
      }) {
    CAPTURE(sql);
    CHECK(run(*shop.client, sql) == run(*shop.plain, sql));
  }
}
