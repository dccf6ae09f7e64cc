// RN1 to RN4: when a session runs a query in batches, and what its transaction sees of that.
#include <fmt/format.h>

#include "base/memory_budget.hpp"
#include "unit/sql/optimize/sampling.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

struct BatchSession : Database {
  explicit BatchSession(int rows = 100, std::string_view mode = "force") {
    sql::CatalogOptions options;
    options.lease_ttl = std::chrono::hours{1};
    options.now = [this] { return meta.now(); };
    options.sleep = [this](Duration by) { meta.advance(by); };
    options.spawn = [](const std::function<void()>& job) { job(); };
    options.cluster_level = [this] { return level; };
    options.batch_counts = &counts;
    catalog = sql::Catalog::open(meta, kv, options).value();
    client = session();
    REQUIRE(say(fmt::format("CREATE TABLE t(id INTEGER PRIMARY KEY, n INT, s TEXT); CREATE TABLE other(a); PRAGMA batches = {};"
                            "INSERT INTO t SELECT value, value % 10, 's' || value FROM generate_series(1, {})",
                            mode, rows)) == "");
  }

  std::string say(const std::string& text) const { return script(*client, text); }
  /// The answer, after "batches " if these have computed it.
  std::string ask(const std::string& query, const std::vector<sql::Value>& values = {}) const {
    const uint64_t before = counts.finished;
    const std::string answer = run(*client, query, positional(values));
    return (counts.finished > before ? "batches " : "") + answer;
  }

  uint32_t level = 9;
  sql::BatchCounts counts;
  std::unique_ptr<sql::Session> client;
};

}  // namespace

TEST_CASE("batches: the setting, and the level of the cluster (UP1)") {
  BatchSession db;
  const std::string query = "SELECT sum(n * 2) FROM t";
  db.level = 8;
  CHECK(db.ask(query) == "900\n");
  CHECK(db.say("EXPLAIN QUERY PLAN " + query).contains("NO BATCHES: the cluster may have older nodes"));
  db.level = 9;
  REQUIRE(db.catalog->tick());
  CHECK(db.ask(query) == "batches 900\n");
  CHECK(db.say("EXPLAIN QUERY PLAN " + query).contains("scan t (aggregate)"));
  CHECK(db.say("PRAGMA batches = often").starts_with("Error: batches cannot be often"));
  CHECK(db.say("PRAGMA batches; PRAGMA batches = OFF; PRAGMA batches") == "force\noff\n");
  CHECK(db.ask(query) == "900\n");
}

TEST_CASE("batches: the EXPLAIN of an INSERT returns its plan, and not the rows of its source") {
  BatchSession db;
  const std::string plan = db.ask("EXPLAIN QUERY PLAN INSERT INTO other SELECT sum(n * 2) FROM t");
  CHECK(plan.contains("SCAN t"));
  CHECK_FALSE(plan.starts_with("batches"));
  CHECK(db.ask("EXPLAIN INSERT INTO other SELECT sum(n * 2) FROM t").contains("Halt"));
}

TEST_CASE("batches: unsent writes keep only their own table out (RN1)") {
  BatchSession db;
  REQUIRE(db.say("BEGIN; INSERT INTO other VALUES (1)") == "");
  CHECK(db.ask("SELECT sum(n * 2) FROM t") == "batches 900\n");
  REQUIRE(db.say("SAVEPOINT s; DELETE FROM t WHERE id = 9") == "");
  CHECK(db.ask("SELECT sum(n * 2) FROM t") == "882\n");
  REQUIRE(db.say("ROLLBACK TO s") == "");
  CHECK(db.ask("INSERT INTO t SELECT 200 + n, sum(n * 2), '' FROM t GROUP BY n") == "batches ");
  CHECK(db.ask("SELECT sum(n * 2) FROM t") == "2700\n");
}

TEST_CASE("batches: they read the transaction's snapshot, and their spans are validated (RN1)") {
  for (const int written : {40, 90}) {
    BatchSession db;
    const std::string query = "SELECT sum(n * 2) FROM t WHERE id <= 50";
    const std::string then = fmt::format(" AS OF SYSTEM TIME {}", db.kv.now()->value);
    REQUIRE(db.say("BEGIN") == "");
    CHECK(db.ask(query) == "batches 450\n");
    REQUIRE(run(*db.session(), fmt::format("UPDATE t SET n = 500 WHERE id = {}", written)) == "");
    CHECK(db.ask(query) == "batches 450\n");
    REQUIRE(db.say("INSERT INTO other VALUES (1)") == "");
    CHECK(db.client->execute("COMMIT").has_value() == (written > 50));
    CHECK(db.ask(query + then) == "batches 450\n");
  }
}

TEST_CASE("batches: a cached plan finds the keys for each run's parameters") {
  BatchSession db;
  Stock stock;
  const std::string tables = R"(
    CREATE TABLE d(a INT, b INT, PRIMARY KEY(a, b DESC)) WITHOUT ROWID; CREATE TABLE w(a TEXT, b TEXT COLLATE NOCASE, PRIMARY KEY(a, b));
    CREATE TABLE u(a, b, PRIMARY KEY(a DESC, b));
    WITH v(x) AS (VALUES (1), (2), (2.5), ('10'), ('a'), ('B'), (x'00')) INSERT INTO u SELECT * FROM v, v AS again;
    INSERT INTO d SELECT * FROM u; INSERT INTO w SELECT * FROM u; ALTER TABLE d ADD c DEFAULT 7;)";
  REQUIRE(db.say(tables) + stock.script(tables) == "");
  const std::pair<sql::Value, const char*> values[] = {
      {int64_t{2}, "2"}, {2.5, "2.5"}, {"10", "'10'"}, {"b", "'b'"}, {{}, "NULL"}};
  for (const char* const table : {"d", "w", "u"})
    for (const char* const condition : {"a =", "a <", "a >=", "a = 2 AND b <=", "a = '10' AND b >"})
      for (const auto& [value, literal] : values) {
        const std::string query = fmt::format("SELECT count(*) FROM {} WHERE {} ", table, condition);
        INFO(query, literal);
        CHECK(run(*db.client, query + "?", positional({value})) == stock.run(query + literal));
      }
  CHECK(db.counts.finished > 50);
  CHECK(db.ask("SELECT sum(c) FROM d") == "batches 343\n");
  CHECK(Analyzed{*db.client, "SELECT count(*) FROM d WHERE a = 2 AND b BETWEEN 2 AND 10"}.figure("examined") == 3);
}

TEST_CASE("batches: declines are invisible, and become rare (RN2, RN3)") {
  BatchSession db{5000, "auto"};
  const std::string query = "SELECT typeof(max(n * ?1)) FROM t";
  for (int i = 0; i < 5; ++i) CHECK(db.ask(query, {INT64_MAX}) == "real\n");
  CHECK(db.counts.declined == 2);
  CHECK(db.ask(query, {int64_t{2}}) == "batches integer\n");
  CHECK(db.ask("SELECT sum(n + 4611686018427387904) FROM t").starts_with("Error: integer overflow"));

  MemoryBudget& budget = MemoryBudget::of_process();
  const std::string wide = "SELECT count(DISTINCT s || printf('%300s', '')) FROM t";
  CHECK(db.ask(wide) == "batches 5000\n");
  const size_t limit = budget.limit();
  budget.set_limit(size_t{64} << 30);
  MemoryReservation others{MemoryUse::sort};
  others.resize(budget.capacity() / 4 * 3);
  CHECK(db.say("EXPLAIN ROUTE ANALYZE " + wide).contains("declined: the gateway lacks memory"));
  budget.set_limit(limit);
}

TEST_CASE("batches: an interrupt or a lost range is no decline") {
  BatchSession db;
  db.kv.on_request = [&](const char*) { return db.client->interrupt(), Result<void>{}; };
  CHECK(db.ask("SELECT sum(n * 2) FROM t").starts_with("Error: interrupted"));
  db.kv.on_request = [](const char*) -> Result<void> { return fail(Code::unavailable, "no leader"); };
  CHECK(error_of(*db.client, "SELECT sum(n * 2) FROM t").error.code == Code::unavailable);
  db.kv.on_request = {};
  CHECK(db.counts.declined == 0);
  CHECK(db.ask("SELECT sum(n * 2) FROM t") == "batches 900\n");
}

TEST_CASE("batches: only long reads use them (RN4)") {
  BatchSession db{5000, "auto"};
  CHECK(db.ask("SELECT s FROM t WHERE id BETWEEN 1 AND 2") == "s1\ns2\n");
  CHECK(db.ask("SELECT id FROM t ORDER BY id DESC LIMIT 1") == "5000\n");
  CHECK(db.ask("SELECT max(id) FROM t") == "5000\n");
  const std::string query = "SELECT sum(n * 2) FROM t WHERE id <= ?1";
  CHECK(db.ask(query, {int64_t{10}}) == "90\n");
  CHECK(db.ask(query, {int64_t{5000}}) == "45000\n");
  CHECK(db.ask(query, {int64_t{5000}}) == "batches 45000\n");
  CHECK(db.ask(query, {int64_t{10}}) == "90\n");
  CHECK(db.say("EXPLAIN QUERY PLAN SELECT max(random()) FROM t").contains("NO BATCHES: it calls a volatile function"));
}
