// INSERT ... SELECT and CREATE TABLE AS, which write while they scan one other table.
#include <doctest/doctest.h>

#include <memory>
#include <string_view>
#include <utility>

#include "database.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

/// 9 MB of rows: a new table has some of them stored long before the last one is read.
struct LargeSource {
  LargeSource() {
    run(*session, "CREATE TABLE s(i INTEGER PRIMARY KEY, b)");
    REQUIRE(run(*session, "INSERT INTO s SELECT value, zeroblob(300) FROM generate_series(1, 30000)").empty());
  }

  /// The first scan that follows a commit of rows meets a conflict.
  void fail_scan_behind_commit() {
    database.kv.on_request = [this, scans = 0, stored = false](std::string_view request) mutable -> Result<void> {
      stored = stored || (request == "commit" && scans > 2);
      if (request != "scan") return {};
      ++scans;
      return stored && !std::exchange(failed, true) ? fail(Code::conflict, "made to fail") : Result<void>{};
    };
  }

  Database database;
  std::unique_ptr<sql::Session> session = database.session();
  bool failed = false;
};

}  // namespace

TEST_CASE_FIXTURE(LargeSource, "a new table that loses its source after its first rows are stored gets no row twice") {
  run(*session, "PRAGMA transaction_isolation = read_committed");
  fail_scan_behind_commit();
  SUBCASE("by itself it begins again") {
    CHECK(run(*session, "CREATE TABLE n AS SELECT * FROM s").empty());
    CHECK(run(*session, "SELECT count(*), count(DISTINCT i) FROM n") == "30000|30000\n");
  }
  SUBCASE("a transaction ends") {
    run(*session, "BEGIN");
    CHECK(run(*session, "CREATE TABLE n AS SELECT * FROM s").starts_with("Error: made to fail"));
    CHECK(run(*session, "SELECT count(*) FROM n").starts_with("Error: no such table"));
  }
  CHECK(failed);
}

TEST_CASE_FIXTURE(LargeSource, "a new table is copied while its own rows and those of its copy are being stored") {
  run(*session, "BEGIN");
  run(*session, "CREATE TABLE n AS SELECT * FROM s");
  run(*session, "DELETE FROM n WHERE i % 1000 = 0");
  run(*session, "INSERT INTO n VALUES (50000, 1)");
  run(*session, "CREATE TABLE m AS SELECT * FROM n");
  CHECK(run(*session, "COMMIT").empty());
  CHECK(run(*session, "SELECT count(*), count(DISTINCT i), max(i) FROM m") == "29971|29971|50000\n");
}

TEST_CASE_FIXTURE(LargeSource, "a scan is read ahead for unless the transaction has written in the rest of it") {
  run(*session, "CREATE TABLE other(a)");
  const auto ahead = [&] {
    database.kv.reset_counters();
    CHECK(run(*session, "SELECT sum(length(b)) FROM s") == "9000000\n");
    return database.kv.counters().ahead;
  };
  run(*session, "BEGIN");
  run(*session, "INSERT INTO other VALUES (1)");
  CHECK(ahead() > 0);
  run(*session, "UPDATE s SET b = randomblob(300) WHERE i = 30000");
  CHECK(ahead() == 0);
}

TEST_CASE_FIXTURE(LargeSource, "rows of a new table that come in key order are stored in small batches after the first") {
  int commits = 0;
  database.kv.on_request = [&](std::string_view request) -> Result<void> {
    commits += request == "commit" ? 1 : 0;
    return {};
  };
  CHECK(run(*session, "CREATE TABLE n AS SELECT i, substr(b, 1, 200) AS b FROM s").empty());
  database.kv.on_request = nullptr;
  CHECK(commits >= 6);  // batches of 2 MB would be three
  CHECK(run(*session, "SELECT count(*), count(DISTINCT i), sum(length(b)) FROM n") == "30000|30000|6000000\n");
}
