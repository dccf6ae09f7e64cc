// Functions cost what their bodies cost, and EXPLAIN shows the joins that result.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include "unit/pg/talk.hpp"

namespace ddb::pg::function_cost_tests {

/// Each buyer has three sales.
struct Shop : Talk {
  explicit Shop(int buyers = 1000) {
    REQUIRE(does(*this, fmt::format(R"(
      CREATE TABLE buyer (id int PRIMARY KEY, name text);
      CREATE TABLE sale (id int PRIMARY KEY, k int, v int);
      CREATE INDEX ON sale (k);
      INSERT INTO buyer SELECT i, 'b' || i FROM generate_series(1, {0}) i;
      INSERT INTO sale SELECT i, i % {0} + 1, i % 7 FROM generate_series(1, 3 * {0}) i;
      CREATE FUNCTION sales(least_v int) RETURNS SETOF sale LANGUAGE sql STABLE AS 'SELECT * FROM sale WHERE v >= least_v';
      CREATE FUNCTION totals() RETURNS TABLE (k int, v bigint) LANGUAGE sql STABLE AS 'SELECT k, sum(v) FROM sales(0) GROUP BY k';
      CREATE FUNCTION name_of(int) RETURNS text LANGUAGE sql STABLE SECURITY DEFINER AS 'SELECT name FROM buyer WHERE id = $1')",
                                    buyers)));
    REQUIRE(does(*this, "ANALYZE"));
  }

  int figure(const std::string& name, const std::string& statement) {
    const std::string plan = sql("EXPLAIN (ANALYZE, FORMAT JSON) " + statement), key = '"' + name + "\": ";
    REQUIRE_MESSAGE(plan.contains(key), plan);
    return std::stoi(plan.substr(plan.find(key) + key.size()));
  }
};

TEST_CASE("a join for one key reads no more of ten times the rows, also through functions") {
  Shop small{1000}, large{10'000};
  for (const std::string inner : {"sales(0)", "totals()"}) {
    for (const char* const nesting :
         {"{}", "(SELECT k, max(v) v FROM {} GROUP BY k)", "(SELECT k, v FROM {} UNION ALL SELECT id, 1 FROM buyer)",
          "(SELECT k, sum(v) OVER (PARTITION BY k) v FROM {})"}) {
      const std::string query = fmt::format("SELECT count(x.v) FROM buyer b LEFT JOIN {} x ON x.k = b.id WHERE b.id = 77",
                                            fmt::format(fmt::runtime(nesting), inner));
      CAPTURE(query);
      CHECK(large.figure("examined", query) < 50);
      CHECK(large.figure("examined", query) <= 2 * small.figure("examined", query));
      CHECK(large.figure("trips", query) <= 2 * small.figure("trips", query));
    }
  }
}

TEST_CASE_FIXTURE(Shop, "ddb.inline_functions switches inlining off, also for a statement that has run") {
  const auto is_inlined = [&] { return rows(*this, "EXPLAIN SELECT id FROM sales(0) WHERE k = 7").contains("sale_k_idx"); };
  CHECK(is_inlined());
  REQUIRE(does(*this, "SET ddb.inline_functions = off"));
  CHECK_FALSE(is_inlined());
}

TEST_CASE_FIXTURE(Shop, "the calls of a stable function share the table that they search, but only within their query") {
  const std::string query = "SELECT count(*) FROM sale WHERE name_of(k) LIKE 'b7%'";
  CHECK(rows(*this, query) == "333");
  CHECK(figure("trips", query) < 50);
  REQUIRE(does(*this, "BEGIN; UPDATE buyer SET name = 'b7' WHERE id = 1"));
  CHECK(rows(*this, query) == "336");
  REQUIRE(does(
      *this,
      R"(CREATE FUNCTION rename(int) RETURNS int LANGUAGE sql AS $$ UPDATE buyer SET name = 'b7' WHERE id = $1 + 1 RETURNING 1 $$)"));
  CHECK(rows(*this, "SELECT count(rename(id)), count(*) FILTER (WHERE name_of(id) LIKE 'b7%') FROM buyer WHERE id <= 100") ==
        "100|12");
  CHECK(rows(*this, "SELECT count(*) FROM buyer WHERE id <= 100 AND name_of(id) LIKE 'b7%'") == "100");
  REQUIRE(does(*this, "ROLLBACK; PRAGMA disabled_mechanisms = shared_loads"));
  CHECK(rows(*this, query) == "333");
  CHECK(figure("trips", query) > 1000);
}

TEST_CASE_FIXTURE(Shop, "EXPLAIN (FORMAT JSON) has PostgreSQL's nodes") {
  REQUIRE(does(*this, R"(CREATE FUNCTION plan_of(q text) RETURNS jsonb LANGUAGE plpgsql AS $$
                         DECLARE j json; BEGIN EXECUTE 'EXPLAIN (VERBOSE, FORMAT JSON) ' || q INTO j; RETURN j -> 0 -> 'Plan'; END $$)"));
  CHECK(
      rows(
          *this,
          R"(SELECT p ->> 'Node Type', p #>> '{Plans,0,Join Type}', p #>> '{Plans,0,Plans,1,Index Name}', p #>> '{Plans,0,Plans,1,Plan Rows}'
                       FROM plan_of('SELECT * FROM buyer b LEFT JOIN sale s ON k = b.id WHERE b.id = 4 ORDER BY v') p)") ==
      "Sort|Left|sale_k_idx|3");
  CHECK(rows(*this, R"q(SELECT plan_of('SELECT * FROM buyer "a(b) rows=007"') ->> 'Node Type')q") == "Seq Scan");
  CHECK(rows(*this, "SELECT plan_of('INSERT INTO buyer VALUES (0)') ? 'Node Type'") == "t");
  REQUIRE(does(*this, "PREPARE p (int) AS SELECT * FROM sale WHERE k = $1"));
  CHECK(sql("EXPLAIN (VERBOSE, FORMAT JSON) EXECUTE p (7)").contains(R"("Node Type": "Index Scan")"));
}

}  // namespace ddb::pg::function_cost_tests
