// Joins whose work must not grow with the product of their sides, and look-ups that must share their requests.
#include <fmt/format.h>

#include "unit/sql/optimize/sampling.hpp"

namespace ddb::test::join_cost_tests {

struct Ledger : SamplingDatabase {
  Ledger() {
    REQUIRE(script(*client, R"(
      CREATE TABLE account(id INTEGER PRIMARY KEY, name TEXT);
      CREATE TABLE entry(id INTEGER PRIMARY KEY, account INT, day INT NOT NULL, at INT, amount INT);
      CREATE INDEX by_account ON entry(account, day);
      CREATE INDEX by_day ON entry(day);
      CREATE INDEX by_time ON entry(at);
      INSERT INTO account SELECT value, 'a' || value FROM generate_series(1, 2000);
      INSERT INTO entry SELECT value, value * 7 % 2000 + 1, value / 10, value * 7919 % 20011, value % 50 FROM generate_series(1, 20000);
      ANALYZE;)") == "");
    REQUIRE(run(*plain, "PRAGMA disabled_mechanisms = 'join_indexes, limits, batch_lookups, semi_joins'") == "");
    REQUIRE(run(*plain, "PRAGMA batches = off") == "");
  }

  /// Also checks the answer.
  int64_t figure(std::string_view name, const std::string& sql) {
    CHECK(run(*client, sql) == run(*plain, sql));
    return Analyzed{*client, sql}.figure(name);
  }

  std::unique_ptr<sql::Session> client = session(), plain = session();
};

TEST_CASE_FIXTURE(Ledger, "a subquery that is joined by an equality is searched, and not scanned for each row") {
  const std::string parts = R"(WITH g AS (SELECT account k, account + 1 next, sum(amount) s FROM entry WHERE id < 300 GROUP BY 1),
                                    w AS (SELECT account k, rank() OVER (ORDER BY id) r FROM entry WHERE id < 300) )";
  for (const char* const join :
       {"g a FULL JOIN g b ON b.k = a.k + 7", "g a FULL JOIN g b ON b.next = a.k", "account a RIGHT JOIN g b ON b.k = a.id",
        "g a FULL JOIN g c ON c.s = a.s FULL JOIN w b ON b.k = coalesce(a.k, c.k)", "account a LEFT JOIN g b ON b.next = a.id",
        "w a LEFT JOIN w b ON b.r = a.r + 1", "account a LEFT JOIN w b ON b.k = a.id AND b.r > 5"}) {
    const std::string sql = parts + "SELECT count(*), sum(b.k) FROM " + join, plan = run(*client, "EXPLAIN QUERY PLAN " + sql);
    INFO(join, "\n", plan);
    CHECK(plan.contains("SEARCH b USING AUTOMATIC"));
    CHECK_FALSE(plan.contains("SCAN b"));
    CHECK(run(*client, sql) == run(*plain, sql));
  }
}

TEST_CASE_FIXTURE(Ledger, "look-ups by bounds and by the arms of OR share their requests") {
  std::string pairs = "0", spans = "0";
  for (int id = 19'000; id > 0; id -= 190) {
    pairs += fmt::format(" OR account = {} AND day = {}", id * 7 % 2000 + 1, id / 10);
    spans += fmt::format(" OR at BETWEEN {} AND {}", id, id + 2);
  }
  for (const std::string& from :
       {"entry e WHERE " + pairs.substr(5), "entry e WHERE " + spans.substr(5),
        std::string{"generate_series(1900, 1, -19) d LEFT JOIN entry e ON e.day >= d.value AND e.day < d.value + 2"},
        std::string{"account a LEFT JOIN entry e ON e.at BETWEEN 20000 - a.id * 90 AND 20003 - a.id * 90 WHERE a.id < 200"}}) {
    CAPTURE(from.substr(0, 100));
    CHECK(figure("trips", "SELECT count(*), sum(e.amount) FROM " + from) <= 8);
  }
}

TEST_CASE_FIXTURE(Ledger, "a page of one key reads little, although another index has only its order") {
  REQUIRE(script(*client,
                 "DROP INDEX by_day; CREATE INDEX by_day ON entry(day DESC); CREATE INDEX by_amount ON entry(amount, day DESC); "
                 "ANALYZE") == "");
  CHECK(figure("examined", "SELECT * FROM entry WHERE amount = 7 ORDER BY day DESC, id DESC LIMIT 5") < 200);
}

TEST_CASE_FIXTURE(Ledger, "a join of few rows by two bounds searches its index") {
  REQUIRE(script(*client, "CREATE INDEX by_amount ON entry(amount, at); ANALYZE") == "");
  for (const char* const bounds : {"e.at BETWEEN a.id * 90 AND a.id * 90 + 50", "e.at >= a.id * 90 AND e.at < a.id * 90 + 50"}) {
    const std::string join = fmt::format("entry a JOIN entry e ON e.amount = a.id AND {}", bounds);
    const std::string query = fmt::format("SELECT count(*), sum(e.day) FROM {} WHERE a.id <= 49", join);
    CHECK(figure("examined", query) < 1000);
  }
}

TEST_CASE_FIXTURE(Ledger, "LIMIT ends the read below windows that look only back, and below IN") {
  for (const char* const window :
       {"lag(id) OVER (ORDER BY at NULLS LAST)", "rank() OVER (PARTITION BY amount ORDER BY at NULLS LAST)",
        "sum(amount) OVER (ORDER BY at NULLS LAST ROWS BETWEEN 2 PRECEDING AND CURRENT ROW)"})
    CHECK(figure("examined", fmt::format("SELECT {} FROM entry ORDER BY at NULLS LAST LIMIT 4", window)) < 200);
  for (const char* const window :
       {"lead(id) OVER (ORDER BY at NULLS LAST)", "lag(id, -1) OVER (ORDER BY at NULLS LAST)",
        "ntile(4) OVER (ORDER BY at NULLS LAST)", "cume_dist() OVER (ORDER BY at NULLS LAST)",
        "percent_rank() OVER (ORDER BY at NULLS LAST)", "rank() OVER (ORDER BY at DESC)", "count(*) OVER ()",
        "sum(amount) OVER (ORDER BY at NULLS LAST ROWS BETWEEN CURRENT ROW AND 1 FOLLOWING EXCLUDE CURRENT ROW)"})
    CHECK(figure("examined", fmt::format("SELECT {} FROM entry ORDER BY at NULLS LAST LIMIT 4", window)) >= 20'000);
  CHECK(figure("examined", R"(SELECT id FROM entry WHERE id IN (SELECT e.id FROM entry e JOIN account a ON a.id = e.account
                              WHERE a.name <> 'a1' AND e.id IS NOT NULL) ORDER BY id DESC LIMIT 5)") < 200);
}

TEST_CASE_FIXTURE(Ledger, "the expression of a partial index is not computed for the sake of another index") {
  REQUIRE(script(*client, R"(CREATE TABLE t(a TEXT, c TEXT, doc TEXT);
    CREATE INDEX i1 ON t(lower(a)); CREATE INDEX i2 ON t(json_extract(doc, '$.k')) WHERE json_valid(doc);
    INSERT INTO t VALUES ('x', '', 'oops');)") == "");
  CHECK(run(*client, "SELECT count(*) FROM t WHERE lower(a) = 'x' OR length(c) > 3") == "1\n");
  CHECK(run(*client, "EXPLAIN QUERY PLAN SELECT * FROM t ORDER BY lower(a) LIMIT 10").contains("i1"));
}

TEST_CASE_FIXTURE(Ledger, "ADD FOREIGN KEY in a transaction reads the parents in batches") {
  const uint64_t before = kv.counters().reads();
  REQUIRE(script(*client, "BEGIN; ALTER TABLE entry ADD CONSTRAINT f FOREIGN KEY (account) REFERENCES account; COMMIT") == "");
  CHECK(kv.counters().reads() - before < 100);
  CHECK(run(*client, "BEGIN") == "");
  CHECK(run(*client, "ALTER TABLE entry ADD CONSTRAINT g FOREIGN KEY (day) REFERENCES account")
            .contains("FOREIGN KEY constraint failed"));
}

}  // namespace ddb::test::join_cost_tests
