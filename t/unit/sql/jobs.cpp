// Schema changes whose gateway dies or gives up, and which another one finishes.
#include <doctest/doctest.h>

#include "sql/catalog/job_list.hpp"
#include "sql/catalog/regrouper.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;

namespace {

struct AbandonedJobs {
  explicit AbandonedJobs(std::string_view setup) {
    run("CREATE TABLE t (id INT, firm INT); INSERT INTO t SELECT value, value % 3 FROM generate_series(1, 20)");
    REQUIRE(!run(setup).contains("Error"));
  }

  std::string run(std::string_view script) { return test::script(*database.session(), script); }
  std::string state() {
    return run("SELECT sql FROM sqlite_schema; PRAGMA table_groups; SELECT count(*), sum(id) FROM t; PRAGMA integrity_check");
  }
  std::vector<sql::Job> jobs() { return sql::list_jobs(database.meta, sql::JobSearch::all, 0).value().jobs; }

  /// The oracle stops answering at the statement's write number `fatal`. Returns false if it has not come so far.
  bool interrupt(std::string_view statement, int fatal) {
    int writes = 0;
    database.meta.on_request = [&](std::string_view request) {
      writes += request == "txn" ? 1 : 0;
      return writes > fatal ? fail(Code::unavailable, "cut off") : Result<void>{};
    };
    run(statement);
    database.meta.on_request = nullptr;
    return writes > fatal;
  }

  void restart() {
    database.catalog.reset();
    database.catalog = test::gateway(database);
    REQUIRE(database.catalog->settle());
  }

  Result<void> finish(const sql::Job& job) const {
    sql::Catalog& catalog = *database.catalog;
    return job.record.group ? catalog.regrouper().rejoin(job.table_id, *job.record.group) : catalog.finish_change(job.table_id);
  }

  test::Database database;
};

}  // namespace

TEST_CASE("JB1, JB3: a change that is cut off at any write has happened wholly or not at all once its job has run") {
  const std::string group = "PRAGMA group_tables = 'g(t.firm)'", spread = "PRAGMA spread_tables = t",
                    index = "CREATE INDEX i ON t (firm)";
  const std::vector<std::pair<std::string, std::string>> changes{{"", index},
                                                                 {"", "CREATE UNIQUE INDEX i ON t (firm)"},
                                                                 {"", "BEGIN; " + index + "; COMMIT"},
                                                                 {index, "DROP INDEX i"},
                                                                 {"", "ALTER TABLE t ADD PRIMARY KEY (id)"},
                                                                 {"", "ALTER TABLE t ADD PRIMARY KEY (firm)"},
                                                                 {index, group},
                                                                 {group, spread},
                                                                 {spread, "PRAGMA ungroup_tables = t"},
                                                                 {group, "ALTER TABLE t ALTER id TYPE REAL USING id + 0.5"}};
  for (const auto& change : changes) {
    CAPTURE(change.second);
    AbandonedJobs whole{change.first};
    const std::string before = whole.state();
    whole.run(change.second);
    const std::string after = whole.state();
    CHECK(whole.database.meta.range(sql::job_prefix, prefix_end(sql::job_prefix))->entries.empty());
    int taken_over = 0;
    for (int fatal = 0;; ++fatal) {
      CAPTURE(fatal);
      AbandonedJobs one{change.first};
      if (!one.interrupt(change.second, fatal)) break;
      one.restart();
      REQUIRE(one.database.catalog->tick());
      const auto jobs = one.jobs();
      for (const sql::Job& job : jobs) {
        CHECK(job.state == sql::JobState::waiting);
        CHECK(one.finish(job).has_value() == (before != after));
        ++taken_over;
      }
      CHECK(one.jobs().empty());
      if (jobs.empty()) CHECK((one.state() == before || one.state() == after));
      else CHECK(one.state() == (change.second == "DROP INDEX i" ? before : after));
    }
    CHECK(taken_over > 1);
  }
}

TEST_CASE("JB2: a gateway that lives on gives up the job of a statement that has failed") {
  AbandonedJobs one{""};
  REQUIRE(one.interrupt("PRAGMA spread_tables = t", 3));
  CHECK(one.jobs().at(0).state == sql::JobState::running);
  REQUIRE(one.database.catalog->tick());
  CHECK(one.jobs().at(0).state == sql::JobState::waiting);
}

TEST_CASE("JB2: a job without a record waits, unless a gateway of an earlier release may run it") {
  AbandonedJobs one{""};
  REQUIRE(one.interrupt("PRAGMA spread_tables = t", 3));
  test::MemoryMeta& meta = one.database.meta;
  REQUIRE(meta.txn({}, {{sql::job_prefix, std::nullopt, prefix_end(sql::job_prefix), {}}}));
  CHECK(one.jobs().at(0).state == sql::JobState::waiting);
  REQUIRE(meta.txn({}, {{"gateway/old", "", {}, meta.grant(10'000).value()}}));
  CHECK(one.jobs().at(0).state == sql::JobState::running);
  CHECK(sql::list_jobs(meta, sql::JobSearch::all, UINT64_MAX)->jobs.at(0).state == sql::JobState::waiting);
}
