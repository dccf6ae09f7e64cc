// FR1 to FR7, with workers that are other sessions of the test.
#include <fmt/format.h>

#include "codec/archive.hpp"
#include "env/random.hpp"
#include "sql/change/index_fragments.hpp"
#include "sql/fragment/column_cuts.hpp"
#include "sql/fragment/fragment_schedule.hpp"
#include "unit/sql/optimize/sampling.hpp"
#include "unit/sql/twin.hpp"
#include "unit/support/setting.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

/// Its three workers run one fragment after the other.
class SharedDatabase final : public Database, public sql::FragmentWorkers {
 public:
  SharedDatabase() { catalog = sampling_gateway(*this, this); }

  size_t count(bool) override { return 3; }
  Result<void> run(std::span<const sql::Fragment> fragments, sql::FragmentOutput& output,
                   const std::function<Result<void>()>&) override {
    if (meanwhile) std::exchange(meanwhile, nullptr)();
    if (!worker_) worker_ = session({.read_only = true});
    for (size_t i = 0; i < fragments.size(); ++i) {
      const auto sent = codec::decode<sql::Fragment>(codec::encode(fragments[i])).value();
      const auto* const index = std::get_if<sql::IndexFragment>(&sent.work);
      Pairs rows;
      auto summary = index != nullptr ? sql::run_index_fragment(kv, *index, sent.read_ts, rows)
                                      : worker_->run_fragment(std::get<sql::QueryFragment>(sent.work), sent.read_ts, rows);
      if (!summary) return std::unexpected(summary.error());
      REQUIRE(output.append(i, rows.all));
      output.parts()[i].summary = *std::move(summary);
    }
    ++runs;
    return {};
  }

  size_t runs = 0;                  // that have succeeded
  std::function<void()> meanwhile;  // happens before the next one

 private:
  struct Pairs final : sql::FragmentSink {
    Result<void> add(BytesView key, BytesView value) override {
      return all.push_back({Bytes{key}, Bytes{value}}), Result<void>{};
    }
    Result<void> yield() override { return {}; }
    std::vector<env::KeyValue> all;
  };

  std::unique_ptr<sql::Session> worker_;
};

/// A capital letter after % stands for one of its alternatives. Every answer is fully determined.
class ReportGrammar {
 public:
  explicit ReportGrammar(uint64_t seed) : random_{seed} {}

  std::string expand(std::string_view pattern) {
    std::string out;
    for (size_t i = 0; i < pattern.size(); ++i)
      out += pattern[i] == '%' ? expand(alternative(pattern[++i])) : std::string(1, pattern[i]);
    return out;
  }

 private:
  std::string_view pick(std::initializer_list<std::string_view> all) { return all.begin()[random_.below(all.size())]; }

  std::string_view alternative(char symbol) {
    switch (symbol) {
      case 'N': return pick({"0", "1", "2", "3", "7"});
      case 'S': return pick({"'a'", "'A'", "'b'", "'B'", "'3'", "'10'", "''", "NULL"});
      case 'V': return pick({"%N", "%N", "%N", "%S", "NULL", "2.5"});
      case 'C': return pick({"x.a", "x.n", "x.s", "x.u"});
      case 'E':
        return pick({"%C", "%C", "x.n * 2", "lower(x.c)", "x.c = 'a'", "CAST(x.s AS INT)", "%C > %V", "coalesce(%C, ?1)"});
      case 'W':
        return pick({"1", "1", "0", "%E < %V", "x.id > 15 OR %C IS NULL", "x.id BETWEEN ?1 AND 25", "x.n = %N", "x.a > 0",
                     "%C IN (SELECT a FROM p)", "NOT EXISTS (SELECT 1 FROM q WHERE q.id = x.a)"});
      case 'F': return pick({"", "", " FILTER (WHERE %E < %V)"});
      case 'G':
        return pick({"count(*)%F", "count(%E)%F", "sum(%E)%F", "avg(%E)", "total(%E)%F", "min(%E)%F", "max(%E) = %V",
                     "lower(max(x.c))", "max(x.s COLLATE NOCASE) = 'b'", "count(DISTINCT %E)%F", "count(DISTINCT x.c)",
                     "sum(DISTINCT x.n)%F", "sum(iif(x.id < 9, 9e999, -9e999) * (x.id IN (1, 2, 29)))",
                     "length(group_concat(x.n))"});
      case 'T':
        return pick(
            {"p", "p", "q", "r", "z", "computed", "(SELECT * FROM q WHERE n <> 3)", "(SELECT * FROM p LIMIT -1 OFFSET 0)"});
      case 'R':
        return pick({"%T x", "%T x", "%T x JOIN %T y ON y.n = x.n", "%T x LEFT JOIN q y ON y.id = x.n",
                     "p y LEFT JOIN %T x ON x.id = y.n", "p y RIGHT JOIN q x ON x.id = y.n", "p x JOIN q y USING (id)"});
      case 'D': return pick({"", " DESC", " NULLS LAST"});
      default:
        return pick({"SELECT %G, %G FROM %R WHERE %W",
                     "SELECT %G FROM %R",
                     "SELECT %E, %G, %G FROM %R WHERE %W GROUP BY 1 ORDER BY 1%D",
                     "SELECT %E AS k, %G AS g FROM %R GROUP BY k HAVING k > %V OR g > 2 ORDER BY g, k%D LIMIT 4",
                     "SELECT upper(x.c), x.c = 'B', x.s = 3, x.a < '3', %G FROM %R GROUP BY x.c, x.s, x.a ORDER BY x.c, x.s, x.a",
                     "SELECT 2, %E, %G FROM %R GROUP BY 1, 2 ORDER BY 2",
                     "SELECT x.s, max(x.id) FROM %T x WHERE %W",
                     "SELECT x.n, rank() OVER (ORDER BY %G) FROM %R GROUP BY x.n ORDER BY 1",
                     "SELECT DISTINCT %E, %E FROM %R WHERE %W ORDER BY 1%D, 2",
                     "SELECT DISTINCT likely(x.n) FROM %T x ORDER BY 1",
                     "SELECT x.n > 1 AND 0, x.n, count(*) FROM %T x GROUP BY 1, 2 ORDER BY 1, 2",
                     "SELECT * FROM %T x WHERE %W ORDER BY %E%D, id LIMIT 5 OFFSET ?1",
                     "SELECT x.id, %E AS n FROM %T x ORDER BY n%D, n + 0, 1 LIMIT %N",
                     "SELECT x.id FROM %R WHERE %W ORDER BY x.c, 1",
                     "SELECT x.id, x.n + 1 AS m FROM %T x WHERE \"m\" > 2 ORDER BY 1",
                     "SELECT s = 3, g FROM (SELECT x.s, %G AS g FROM %R GROUP BY 1) ORDER BY s",
                     "WITH w AS (SELECT * FROM %T x WHERE %W) SELECT %G FROM w x",
                     "SELECT (SELECT %G FROM %R WHERE %W), (SELECT count(*) FROM %R)",
                     "SELECT o, (SELECT count(*) FROM %T x WHERE x.n = \"o\") FROM (SELECT id AS o FROM p) ORDER BY 1",
                     "SELECT x.n, (SELECT count(*) FROM p WHERE p.a = x.n) FROM %T x GROUP BY 1 ORDER BY 1",
                     "SELECT x.n, count(*) FROM %R GROUP BY 1 UNION ALL SELECT 99, %G FROM %R ORDER BY 1"});
    }
  }

  Random random_;
};

constexpr std::string_view split_everything = "PRAGMA disabled_mechanisms = fragment_costs";

std::string numbers_table(int rows) {
  return fmt::format(
      "CREATE TABLE t(id INTEGER PRIMARY KEY, n INT, s TEXT); CREATE TABLE other(a);"
      "INSERT INTO t SELECT value, value % 10, 's' || value FROM generate_series(1, {});",
      rows);
}

/// The last line of the plan.
std::string fragments_of(sql::Session& session, const std::string& query) {
  Rows plan;
  REQUIRE(session.execute("EXPLAIN QUERY PLAN " + query, {}, plan));
  return std::get<std::string>(plan.rows.back().at(3));
}

}  // namespace

TEST_CASE("fragments: random queries give SQLite's answers (FR1)") {
  const uint64_t first = setting("DDB_SEED", 1);
  for (uint64_t seed = first; seed < first + setting("DDB_PLAN_SEEDS", 8); ++seed) {
    constexpr size_t queries = 150;
    ReportGrammar grammar{seed};
    std::string tables = fmt::format(R"(
      CREATE TABLE p(id INTEGER PRIMARY KEY, {0}); CREATE TABLE r(id INT, {0}); CREATE TABLE z(id INT, {0}, PRIMARY KEY(u, id));
      CREATE TABLE q(id INT, {0}, PRIMARY KEY(n DESC, id)) WITHOUT ROWID;
      CREATE VIEW computed AS SELECT id, +a AS a, n + 0 AS n, CAST(u AS TEXT) AS s, s COLLATE NOCASE AS c, coalesce(u, 3) AS u FROM p;)",
                                     "a INT, n INT NOT NULL, s TEXT, c TEXT COLLATE NOCASE, u");
    for (const char table : std::string_view{"pqrz"})
      for (int id = 1; id <= 30; ++id)
        tables += grammar.expand(fmt::format("INSERT INTO {} VALUES ({}, %V, %N, %S, %S, %V);", table, id));
    Stock stock;
    SharedDatabase database;
    const auto session = database.session();
    REQUIRE(stock.script(tables + "PRAGMA automatic_index = OFF") == "");
    REQUIRE(script(*session, fmt::format("{} CREATE INDEX by_a ON p(a); {}", tables, split_everything)) == "");
    for (size_t i = 0; i < queries; ++i) {
      const std::string query = grammar.expand("%Q");
      const std::vector<sql::Value> values(query.contains('?') ? 1 : 0, static_cast<int64_t>(i % 5) - 1);
      INFO("seed ", seed, ": ", query);
      Rows rows;
      const auto done = session->execute(query, positional(values), rows);
      CHECK((done ? show(rows.rows) : done.error().error.message) == show(run_query(stock.get(), query, values)));
    }
    CHECK(database.runs > queries / 2);
  }
}

TEST_CASE("fragments: they read at the statement's timestamp, and their reads are validated (FR2)") {
  SharedDatabase database;
  const auto session = database.session(), writer = database.session();
  REQUIRE(script(*session, fmt::format("{} {}; BEGIN", numbers_table(100), split_everything)) == "");
  bool conflicts = false;
  SUBCASE("a row that they have read") { conflicts = true; }
  SUBCASE("another one") {}
  database.meanwhile = [&] {
    REQUIRE(run(*writer, fmt::format("UPDATE t SET n = 500 WHERE id = {}", conflicts ? 40 : 90)) == "");
  };
  CHECK(run(*session, "SELECT sum(n * 2) FROM t WHERE id <= 50") == "450\n");
  CHECK(database.runs == 1);
  REQUIRE(run(*session, "INSERT INTO other VALUES (1)") == "");
  CHECK(session->execute("COMMIT").has_value() == !conflicts);
}

TEST_CASE("fragments: what only this session knows keeps a query local (FR2, FR3, FR5, FR7)") {
  SharedDatabase database;
  const auto session = database.session();
  REQUIRE(script(*session, fmt::format("{} {}", numbers_table(100), split_everything)) == "");
  CHECK(fragments_of(*session, "SELECT sum(n * 2) FROM t") == "6 FRAGMENTS OF t BY id: where and groups");
  CHECK(fragments_of(*session, "SELECT max(random()) FROM t").contains("random is volatile"));
  CHECK(fragments_of(*session, "SELECT count(*) FROM t WHERE s < date('NOW')").contains("date is volatile"));
  CHECK(fragments_of(*session, "SELECT (SELECT avg(n) FROM t) = (SELECT avg(n) FROM t)").contains("sums of floats"));
  CHECK(run(*session, "SELECT sum(abs(-9223372036854775807 - n)) FROM t") == "Error: integer overflow\n");
  CHECK(script(*session, "BEGIN; DELETE FROM t WHERE id > 3; SELECT sum(n * 2) FROM t; ROLLBACK") == "12\n");
  CHECK(script(*session, "BEGIN; INSERT INTO other VALUES (3); SELECT count(*) FROM t WHERE n IN other; ROLLBACK") == "10\n");
  CHECK(script(*session, "PRAGMA case_sensitive_like = ON; SELECT count(*) FROM t WHERE s LIKE 'S%'") == "0\n");
  CHECK(script(*session,
               "PRAGMA case_sensitive_like = OFF; CREATE TEMP TABLE other(a); INSERT INTO other VALUES (1);"
               "SELECT count(*) FROM t JOIN other ON a = n") == "10\n");
  CHECK(database.runs == 0);
}

TEST_CASE("fragments: only large work is shared") {
  SharedDatabase database;
  const auto session = database.session();
  REQUIRE(script(*session, numbers_table(80'000) + "PRAGMA batches = off") == "");
  CHECK(Analyzed{*session, "SELECT n, sum(id * 2) FROM t GROUP BY n"}.figure("rows") < 4 * 10);
  CHECK(fragments_of(*session, "SELECT id FROM t ORDER BY n * id LIMIT 3") == "3 FRAGMENTS OF t BY id: where and first rows");
  CHECK(fragments_of(*session, "SELECT id FROM t WHERE s LIKE '%77%'") == "3 FRAGMENTS OF t BY id: where");
  CHECK(fragments_of(*session, "SELECT sum(n * 2) FROM t WHERE id < 900") == "NO FRAGMENTS: it reads few rows");
  CHECK(fragments_of(*session, "SELECT id FROM t WHERE s LIKE '%77%' LIMIT 1") == "NO FRAGMENTS: its LIMIT ends it early");
  CHECK(fragments_of(*session, "SELECT s, sum(n * 2) FROM t GROUP BY s") ==
        "NO FRAGMENTS: they would return too many of its rows");
  CHECK(fragments_of(*session, "SELECT group_concat(s) FROM t") == "NO FRAGMENTS: group_concat() needs all rows in one place");
  CHECK(
      fragments_of(*session, "SELECT * FROM (SELECT n, sum(id * 2) FROM t GROUP BY n) WHERE n = 1").starts_with("NO FRAGMENTS"));
  database.runs = 0;
  REQUIRE(run(*session, "CREATE UNIQUE INDEX by_s ON t(s)") == "");
  CHECK(database.runs == 1);
  CHECK(run(*session, "SELECT count(*) FROM t INDEXED BY by_s WHERE s > 's79990' AND s < 's8'") == "9\n");
  CHECK(run(*session, "CREATE UNIQUE INDEX twice ON t(id % 79999)").contains("UNIQUE"));
}

TEST_CASE("fragments: cuts follow the ranges, and divide the large ones") {
  const std::vector<Bytes> samples{"a", "b", "c", "d", "e", "f", "g", "h"};
  CHECK(sql::choose_cuts(samples, {}, 4) == std::vector<Bytes>{"c", "e", "g"});
  CHECK(sql::choose_cuts(samples, {"bb", "bb"}, 4) == std::vector<Bytes>{"bb", "e", "g"});
  CHECK(sql::choose_cuts({"a", "a", "a", "a"}, {}, 4) == std::vector<Bytes>{"a"});
  CHECK(sql::choose_cuts({}, {"k"}, 4) == std::vector<Bytes>{"k"});
}

TEST_CASE("fragments: workers take those beside them, and others take over after a failure (FR4, FR6)") {
  const auto at = [](std::string leader, std::string follower) {
    return env::RangePlace{{}, {}, {}, std::move(leader), {std::move(follower)}};
  };
  sql::FragmentSchedule schedule{{{"a:1"}, {"b:1"}, {"far:1", true}}, {at("b:7", "a:7"), at("a:7", "c:7")}};
  CHECK_FALSE(schedule.next());
  for (size_t worker = 0; worker < 3; ++worker) schedule.connected(worker);
  const auto first = schedule.next().value(), second = schedule.next().value();
  CHECK(std::pair{first.worker, first.fragment} == std::pair<size_t, size_t>{0, 1});
  CHECK(std::pair{second.worker, second.fragment} == std::pair<size_t, size_t>{1, 0});
  schedule.failed(first);
  CHECK_FALSE(schedule.next());
  schedule.finished(second);
  const auto again = schedule.next().value();
  CHECK(again.worker == 1);
  CHECK_FALSE(again.is_beside_replica);
  schedule.failed(again);
  CHECK_FALSE(schedule.next());
  CHECK(schedule.is_stuck());
}
