#include "sql/row/time_slice.hpp"

#include <doctest/doctest.h>
#include <sqlite3.h>

#include <thread>

#include "sql/row/query.hpp"
#include "sql/row/sqlite_values.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;

namespace {

struct CountingYielder final : env::Yielder {
  bool offer() override { return ++offers < offers_max; }
  void restart() override {}

  int offers = 0;
  int offers_max = INT32_MAX;
};

void wait_for_tick(sqlite3_context*, int, sqlite3_value**) {
  for (sql::TimeSlice slice{{}}; !slice.is_over();) std::this_thread::sleep_for(std::chrono::milliseconds{1});
}

}  // namespace

TEST_CASE("TS1: a statement of few but slow steps yields every few rows") {
  test::Database database;
  int yields = 0;
  const auto extend = [](sqlite3* db) {
    sqlite3_create_function(db, "slow", 0, SQLITE_UTF8, nullptr, wait_for_tick, nullptr, nullptr);
    return Result<void>{};
  };
  const auto session = database.session({.yield = [&] { ++yields; }, .extend = extend});
  CHECK(test::run(*session, "SELECT count(slow()) FROM generate_series(1, 100)") == "0\n");
  CHECK(yields >= 7);
}

TEST_CASE("one call offers to yield in proportion to its work, a cheap one never, and a long one can be stopped") {
  const sql::PrivateDb db;
  for (const char* const call : {"?1 REGEXP '(a|b| )*c'", "to_tsvector('simple', ?1)"}) {
    CAPTURE(call);
    const auto query = sql::Query::prepare(db.get(), std::string{"SELECT "} + call).value();
    const auto offers_for = [&](int words, int offers_max = INT32_MAX) {
      std::string text;
      while (words-- > 0) text += "abababababababa ";
      CountingYielder yielder;
      yielder.offers_max = offers_max;
      const env::YieldScope scope{&yielder};
      query.bind(1, std::string_view{text});
      CHECK(query.step() == (offers_max == INT32_MAX ? SQLITE_ROW : SQLITE_INTERRUPT));
      query.reset();
      return yielder.offers;
    };
    CHECK(offers_for(10) == 0);
    CHECK(offers_for(11'000, 2) == 2);
    const int few = offers_for(1100);
    CHECK(few > 0);
    CHECK(offers_for(11'000) >= 9 * few);
  }
}

TEST_CASE("TS1: an interrupt does not hide a temporary table from the planner") {
  test::Database database;
  std::unique_ptr<sql::Session> session;
  bool interrupts = false;
  int sent = 0;
  session = database.session({.yield = [&] { interrupts ? (++sent, session->interrupt()) : void(); }});
  std::string tables = "CREATE TABLE t (n);";
  for (int i = 0; i < 100; ++i) tables += "CREATE TEMP TABLE other" + std::to_string(i) + " (n);";
  REQUIRE(test::script(*session, tables + "CREATE TEMP TABLE t (n)").empty());
  // Time slices decide where an interrupt comes, and only some end within the planner's query.
  for (int i = 0; sent < 2000; ++i) {
    const std::string insert = "INSERT INTO t VALUES (" + std::to_string(i) + ")";
    interrupts = true;
    const bool is_done = session->execute(insert).has_value();
    interrupts = false;
    REQUIRE((is_done || session->execute(insert).has_value()));
  }
  CHECK(test::run(*session, "SELECT count(*) FROM main.t") == "0\n");
}
