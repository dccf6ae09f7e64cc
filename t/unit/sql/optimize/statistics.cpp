// How statistics are gathered, shared, refreshed and shown.
#include "sql/statistics/statistics.hpp"

#include <fmt/format.h>

#include "unit/sql/optimize/sampling.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

struct SampledTable : SamplingDatabase {
  SampledTable() { REQUIRE(client->execute("CREATE TABLE t(id INTEGER PRIMARY KEY, kind TEXT, n INT)")); }

  void add(int rows) const {
    REQUIRE(client->execute(fmt::format(
        "INSERT INTO t(kind, n) SELECT iif(value % 10, 'usual', NULL), value % 2000 FROM generate_series(1, {})", rows)));
  }
  static std::shared_ptr<const sql::TableStatistics> seen_by(sql::Catalog& gateway) {
    const std::atomic<bool> interrupted = false;
    return gateway.statistics().of(*gateway.schema()->find_table("t"), &interrupted);
  }
  void pass_time(sql::Catalog& gateway) {
    meta.advance(std::chrono::seconds{10});
    REQUIRE(gateway.tick());
  }
  size_t stored_keys() { return meta.range("statistics/", prefix_end("statistics/"))->entries.size(); }

  std::unique_ptr<sql::Session> client = session();
};

}  // namespace

TEST_CASE_FIXTURE(SampledTable, "statistics: a sample that the ranges take estimates the whole table") {
  add(30000);
  kv.reset_counters();
  const auto sampled = seen_by(*catalog);
  CHECK(kv.counters().rows < 20000);
  const auto about = [](double figure) { return doctest::Approx{figure}.epsilon(0.15).scale(0); };
  const auto form = [](const sql::ValueView& value) { return sql::sampled_form(value, {}); };
  CHECK(sampled->rows == about(30000));
  CHECK(sampled->find(1)->distinct == about(30000));
  CHECK(sampled->find(1)->range_share(form(9000), form(12000)) == about(0.1));
  CHECK(sampled->find(2)->null_share() == about(0.1));
  CHECK(sampled->find(2)->equal_share(form("usual")) == about(0.9));
  CHECK(sampled->find(2)->equal_share(form("rare")) < 0.001);
  CHECK(sampled->find(3)->distinct == about(2000));
}

TEST_CASE_FIXTURE(SampledTable, "statistics: they follow changes, at this gateway and at others") {
  const auto other = sampling_gateway(*this);
  CHECK(seen_by(*other)->rows == 0);
  CHECK(stored_keys() == 0);
  add(2000);
  CHECK(seen_by(*catalog)->rows == 2000);  // at once after a bulk change
  kv.reset_counters();
  pass_time(*other);
  CHECK(seen_by(*other)->rows == 2000);
  CHECK(kv.counters().scans == 0);

  add(300);
  pass_time(*catalog);
  pass_time(*other);
  CHECK(seen_by(*other)->rows == 2000);
  add(300);  // the writer only reports, because it has no use for statistics now
  pass_time(*catalog);
  CHECK(kv.counters().scans == 0);
  pass_time(*other);
  CHECK(seen_by(*other)->rows == 2600);

  add(1);
  CHECK(run(*client, "ANALYZE t") == "");
  CHECK(seen_by(*catalog)->rows == 2601);
}

TEST_CASE_FIXTURE(SampledTable, "statistics: a writer stops reporting changes once a new sample is due") {
  add(2000);
  CHECK(seen_by(*catalog)->rows == 2000);
  pass_time(*catalog);
  for (int round = 0; round < 6; ++round) {
    add(300);
    pass_time(*catalog);
  }
  CHECK(sql::StoredStatistics{meta, catalog->schema()->find_table("t")->id}.read_head()->changes == 600);
}

TEST_CASE_FIXTURE(SampledTable, "statistics: they follow definitions, and survive failures and damage") {
  add(1000);
  kv.on_request = [](const char*) -> Result<void> { return fail(Code::unavailable, "no leader"); };
  CHECK(seen_by(*catalog) == nullptr);
  CHECK(run(*client, "ANALYZE").contains("no leader"));
  kv.on_request = {};
  pass_time(*catalog);
  REQUIRE(seen_by(*catalog) != nullptr);

  CHECK(run(*client, "CREATE INDEX odd ON t(n % 2)") == "");
  CHECK(run(*client, "PRAGMA statistics(t)").contains("n % 2|1000|0.0|2|0 0.5, 1 0.5\n"));
  REQUIRE(meta.txn({}, {{fmt::format("statistics/{}/data", catalog->schema()->find_table("t")->id), "damaged", {}, {}}}));
  CHECK(seen_by(*sampling_gateway(*this))->rows == 1000);
  CHECK(stored_keys() == 2);
  CHECK(run(*client, "DROP TABLE t") == "");
  CHECK(stored_keys() == 0);
}

TEST_CASE_FIXTURE(SampledTable, "statistics: statements by key cause no sampling") {
  add(1000);
  kv.reset_counters();
  CHECK(script(*client, "UPDATE t SET n = 0 WHERE id = 5; SELECT n FROM t WHERE id = 5") == "0\n");
  pass_time(*catalog);
  CHECK(kv.counters().scans == 0);
  CHECK(stored_keys() == 0);
}

TEST_CASE_FIXTURE(SampledTable, "statistics: a role sees those of the columns that it may read") {
  add(100);
  REQUIRE(run(*client, "CREATE ROLE clerk") == "");
  const auto clerk = session({.role = catalog->schema()->access->find("clerk")->id});
  CHECK(run(*clerk, "PRAGMA statistics(t)") == "Error: no such table: t\n");
  REQUIRE(run(*client, "GRANT SELECT (n) ON t TO clerk") == "");
  CHECK(run(*clerk, "PRAGMA statistics(t)") == "n|100|0.0|100|\n");
  CHECK(run(*client, "PRAGMA statistics(t)").contains("kind|100|0.1|1|'usual' 0.9\n"));
  add(1);
  CHECK(run(*clerk, "ANALYZE") == "");
  CHECK(seen_by(*catalog)->rows == 100);
}
