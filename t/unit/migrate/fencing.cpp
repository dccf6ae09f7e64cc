// A process hangs at each of its requests in turn. Another one replaces its work, and then it wakes up (JB8).
#include <doctest/doctest.h>

#include "migrate/phases.hpp"
#include "sql/catalog/job_claims.hpp"
#include "unit/sql/memory_kv.hpp"
#include "unit/sql/memory_meta.hpp"

using namespace ddb;

namespace {

/// A gateway that runs statements and migrations.
struct FencedProcess {
  FencedProcess(test::MemoryMeta& meta, test::MemoryKv& store)
      : kv{store},
        catalog{open(meta, store)},
        phases{{*catalog, kv, meta, [this] { return sql::Session::open(kv, *catalog); }, "ada@home", 1,
                "2026-01-31 12:00:00.000"}} {}

  static std::unique_ptr<sql::Catalog> open(test::MemoryMeta& meta, test::MemoryKv& store) {
    sql::CatalogOptions options;
    options.now = [&] { return meta.now(); };
    options.sleep = [&](Duration by) { meta.advance(by); };
    return sql::Catalog::open(meta, store, options).value();
  }
  /// Returns the number of rows; nullopt: it has failed.
  std::optional<uint64_t> run(const std::string& statement) const {
    const auto done = sql::Session::open(kv, *catalog).value()->execute(statement);
    return done ? std::optional<uint64_t>{done->rows} : std::nullopt;
  }
  Result<std::string> start(const std::string& up, bool finish) {
    return phases.start({{{.name = "2",
                           .checksum = std::to_string(std::hash<std::string>{}(up)),
                           .up = {.file = "2.sql", .text = up},
                           .down = {}}},
                         {}},
                        finish);
  }
  sql::Table table() const { return *catalog->newest_schema().value()->find_table("t"); }

  test::MemoryKv& kv;
  std::unique_ptr<sql::Catalog> catalog;
  migrate::Phases phases;
};

struct HangSchedule {
  std::function<void(FencedProcess&)> prepare = [](FencedProcess&) {};
  std::function<void(FencedProcess&)> hangs;
  std::function<bool(FencedProcess&)> replaces;  // false: there is nothing to replace at this request
  std::string holds = "SELECT 1";                // a query that has one row in the end
  bool times_out = false;                        // the request that hung fails
};

/// Checks that the process changes neither definitions nor records of migrations after it has woken up.
void check_fenced(const HangSchedule& schedule) {
  int replaced = 0;
  for (int hang_at = 0, requests = 1; requests >= hang_at; ++hang_at) {
    CAPTURE(hang_at);
    test::MemoryMeta meta;
    test::MemoryKv kv;
    FencedProcess first{meta, kv};
    REQUIRE(first.run("CREATE TABLE t (id INT, n INT)"));
    REQUIRE(first.run("INSERT INTO t VALUES (1, 1), (2, 2)"));
    schedule.prepare(first);
    const auto definitions = [&] {
      std::vector<std::vector<env::MetaEntry>> all;
      for (const BytesView prefix : {"schema/table/", "schema/migration/", "migration/"})
        all.push_back(meta.range(prefix, prefix_end(prefix))->entries);
      return all;
    };
    std::vector<std::vector<env::MetaEntry>> left;
    requests = 0;
    meta.on_request = kv.on_request = [&](const char*) -> Result<void> {
      if (requests++ != hang_at) return {};
      meta.advance(std::chrono::minutes{2});
      FencedProcess second{meta, kv};
      if (schedule.replaces(second)) left = definitions();
      return schedule.times_out ? fail(Code::try_again, "timed out") : Result<void>{};
    };
    schedule.hangs(first);
    meta.on_request = kv.on_request = nullptr;
    if (left.empty()) continue;
    ++replaced;
    CHECK((definitions() == left));
    CHECK((FencedProcess{meta, kv}.run(schedule.holds) == 1U));
  }
  CHECK(replaced > 3);
}

std::string migration_by(int factor) {
  const std::string number = std::to_string(factor);
  return "ALTER TABLE t ADD m INT; UPDATE t SET m = n * " + number + "; CREATE TABLE s (a); INSERT INTO s VALUES (" + number +
         ");";
}

bool correct_migration(FencedProcess& process) {
  if (!process.phases.abort("2")) return false;
  REQUIRE(process.start(migration_by(100), false));
  REQUIRE(process.phases.advance("2", 100));
  return true;
}

/// Finishes the change of table t, as upkeep does, and runs the statements.
std::function<bool(FencedProcess&)> finish_job_and(const std::vector<std::string>& statements) {
  return [statements](FencedProcess& process) {
    if (!sql::has_unfinished_change(process.table())) return false;
    (void)process.catalog->finish_change(process.table().id);
    for (const std::string& statement : statements) REQUIRE(process.run(statement));
    return true;
  };
}

}  // namespace

TEST_CASE("JB8: an aborted start leaves the corrected migration alone") {
  check_fenced({.hangs = [](FencedProcess& process) { (void)process.start(migration_by(10), true); },
                .replaces = correct_migration,
                .holds = "SELECT * FROM s"});
}

TEST_CASE("JB8: finish and abort leave a later attempt alone") {
  for (const bool finishes : {true, false}) {
    check_fenced(
        {.prepare = [](FencedProcess& process) { REQUIRE(process.start(migration_by(10), false)); },
         .hangs =
             [&](FencedProcess& process) { (void)(finishes ? process.phases.finish("2", false) : process.phases.abort("2")); },
         .replaces =
             [requests = 0](FencedProcess& process) mutable {
               return requests++ > 0 && correct_migration(process);  // the first request chooses the attempt
             }});
  }
}

TEST_CASE("JB8: a migration that another process has completed is neither repeated nor set back") {
  for (const bool finishes : {true, false}) {
    check_fenced({.hangs = [](FencedProcess& process) { (void)process.start(migration_by(10), false); },
                  .replaces =
                      [&](FencedProcess& process) {
                        return process.start(migration_by(10), finishes) && (finishes || process.phases.advance("2", 100));
                      },
                  .holds = "SELECT * FROM s"});
  }
}

TEST_CASE("JB8: a migration in one transaction runs once") {
  // Large seeds need one transaction, and nothing in these statements keeps them from running twice.
  const std::string up = "CREATE TABLE IF NOT EXISTS s (a); INSERT INTO s VALUES ('" + std::string(270'000, 'x') + "');";
  check_fenced({.hangs = [&](FencedProcess& process) { (void)process.start(up, true); },
                .replaces = [&](FencedProcess& process) { return process.start(up, true).has_value(); },
                .holds = "SELECT * FROM s"});
}

TEST_CASE("a migration in one transaction runs again after it was reverted") {
  test::MemoryMeta meta;
  test::MemoryKv kv;
  FencedProcess process{meta, kv};
  const migrate::Migration migration{
      .name = "1",
      .checksum = "1",
      .up = {.file = "1.sql", .text = "CREATE TABLE s (a); INSERT INTO s VALUES ('" + std::string(270'000, 'x') + "');"},
      .down = migrate::Script{.file = "1.sql", .text = "DROP TABLE s;"}};
  for (int round = 0; round < 2; ++round) {
    REQUIRE(process.phases.start({{migration}, {}}, true));
    REQUIRE((process.run("SELECT * FROM s") == 1U));
    REQUIRE(process.phases.revert("1", {migration}, true));
  }
}

TEST_CASE("JB8: a failed index build drops neither the finished index nor another of its name") {
  const auto build = [](FencedProcess& process) { process.run("CREATE INDEX i ON t (n)"); };
  check_fenced({.hangs = build, .replaces = finish_job_and({}), .times_out = true});
  check_fenced({.hangs = build, .replaces = finish_job_and({"DROP INDEX i", "CREATE INDEX i ON t (id)"}), .times_out = true});
}

TEST_CASE("JB8: a move that was finished and reversed does not begin again") {
  check_fenced({.hangs = [](FencedProcess& process) { process.run("PRAGMA spread_tables = t"); },
                .replaces = finish_job_and({"PRAGMA ungroup_tables = t"})});
}

TEST_CASE("JB8: a new primary key leaves the copy of a later move alone") {
  check_fenced({.hangs = [](FencedProcess& process) { (void)process.catalog->execute("ALTER TABLE t ADD PRIMARY KEY (id)"); },
                .replaces =
                    [](FencedProcess& process) {
                      if (!finish_job_and({})(process)) return false;
                      process.catalog->watch_work(
                          [](const sql::WorkProgress&) -> Result<void> { return fail(Code::try_again, "stopped"); });
                      return !process.run("PRAGMA spread_tables = t") && !process.table().second.empty();
                    }});
}
