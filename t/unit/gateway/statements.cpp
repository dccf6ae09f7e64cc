#include "gateway/statements.hpp"

#include <doctest/doctest.h>

#include "gateway/sessions.hpp"
#include "unit/net/loopback.hpp"

using namespace ddb;
using gateway::Protocol;
using std::chrono::milliseconds;

namespace {

std::string shape_text(std::string_view sql, Protocol protocol = Protocol::postgresql) {
  return gateway::shape_of(sql, protocol).text;
}
uint64_t shape_id(std::string_view sql) { return gateway::shape_of(sql, Protocol::postgresql).id; }
gateway::Account account_of(std::string user) {
  return {7, Protocol::postgresql, 1, std::move(user), "shop", [] { return false; }};
}

}  // namespace

TEST_CASE("a shape has no value and no comment") {
  CHECK(shape_text("SELECT a1, 'it''s', 1.5e-3, x'00' /* c /* d */ e */\n FROM \"t 1\" WHERE a=-5 AND b - 2 > $7; -- f") ==
        "SELECT a1, $1, $2, $3 FROM \"t 1\" WHERE a=$4 AND b - $5 > $6");
  CHECK(shape_text("SELECT E'a\\'b', $x$ $$ ' $x$, d ? 'k', a[1]::int") == "SELECT $1, $2, d ? $3, a[$4]::int");
  CHECK(shape_text("SELECT ?, ?2, :a, @b, $c, '\\' /* /* */ FROM t", Protocol::rpc) == "SELECT $1, $2, $3, $4, $5, $6 FROM t");
  CHECK(shape_text("ALTER ROLE a PASSWORD \"secret\"") == "ALTER ROLE a PASSWORD $1");
  CHECK(shape_text("SELECT 'unfinished") == "SELECT $1");
  CHECK(shape_text("RELEASE SAVEPOINT s17_x1") == "RELEASE SAVEPOINT $1");
  CHECK(shape_text("SELECT a FROM t WHERE a IN (1, 2) AND b IN (c, 2) ORDER BY 1") ==
        "SELECT a FROM t WHERE a IN ($1 /*, ... */) AND b IN (c, $2) ORDER BY 1");
  CHECK(shape_text("INSERT INTO t VALUES (1, f(2)), (3, 4), (5, (6)) RETURNING a") ==
        "INSERT INTO t VALUES ($1, f($2)) /*, ... */ RETURNING a");
}

TEST_CASE("shapes are equal whatever the case and spacing, and differ behind the part that is shown") {
  CHECK(shape_id("select a from t where a=1") == shape_id("SELECT a\nFROM t WHERE a = $1"));
  CHECK(shape_id("SELECT \"a\"") != shape_id("SELECT \"A\""));
  CHECK(shape_id("SELECT a b") != shape_id("SELECT ab"));
  const std::string beginning = "SELECT " + std::string(2000, 'a');
  CHECK(shape_id(beginning + " FROM t") != shape_id(beginning + " FROM u"));
  CHECK(shape_text(beginning).size() == gateway::statement_bytes_shown);
  CHECK(gateway::shape_of("WITH a AS (SELECT 1) DELETE FROM t", Protocol::rpc).verb == gateway::Verb::erase);
  CHECK(gateway::shape_of("EXPLAIN SELECT 1", Protocol::rpc).verb == gateway::Verb::other);
}

TEST_CASE("totals are by user and shape, and those of gateways add up") {
  net::Loop loop;
  gateway::Statements one{loop}, other{loop};
  one.add(account_of("ada"), {"SELECT 1", 1}, milliseconds{2});
  one.add(account_of("ada"), {"SELECT 2", 3}, milliseconds{4});
  one.add(account_of("bob"), {"SELECT 2", 1}, milliseconds{1});
  one.add(account_of("ada"), {"SELECT secret", 0, "42703"}, milliseconds{1});
  other.add(account_of("ada"), {"SELECT 3", 0, "57014"}, milliseconds{900});
  auto all = one.totals();
  all.push_back(other.totals().at(0));
  all = gateway::merged(all);
  REQUIRE(all.size() == 2);
  const gateway::StatementTotals& ada = all[0];
  CHECK(std::tuple{ada.user, ada.calls, ada.errors, ada.rows, ada.total, ada.least, ada.most} ==
        std::tuple{"ada", 2u, 1u, 4u, 6000, 2000, 4000});
}

TEST_CASE("a flood of shapes is bounded, and does not push out the statement that took long") {
  net::Loop loop;
  gateway::Statements statements{loop};
  const auto ada = account_of("ada");
  statements.add(ada, {"SELECT slow"}, milliseconds{5000});
  for (size_t i = 0; i < 2 * gateway::Statements::totals_max; ++i)
    statements.add(ada, {"SELECT c" + std::to_string(i)}, milliseconds{1});
  CHECK(statements.totals().size() <= gateway::Statements::totals_max);
  CHECK(statements.totals().front().text == "SELECT slow");
}

TEST_CASE("a slow statement is charged its own waits only, and its shape is logged once a second") {
  net::Loop loop;
  gateway::TimedFibers fibers{loop};
  std::vector<std::string> lines;
  gateway::Statements statements{loop, {{milliseconds{1}, [&](const std::string& line) { lines.push_back(line); }, fibers}}};
  const auto account = account_of("a\" b=c");
  const auto run = [&](const char* sql, int rounds) {
    fibers.spawn([&, sql, rounds] {
      gateway::Statements::Run measured{statements, account};
      for (int i = 0; i < rounds; ++i) {
        const auto parking = std::make_shared<client::Scheduler::Parking>();
        net::Timer timer{loop};
        timer.after(milliseconds{2}, [parking] { parking->wake(); });
        fibers.park(parking);
      }
      measured.end({sql});
    });
  };
  run("SELECT a, 'secret'", 2);
  run("SELECT b", 5);
  net::run_until(loop, [&] { return lines.size() == 2 && fibers.count() == 0; });
  CHECK(lines[0].contains(" rounds=2 "));
  CHECK(lines[0].contains(" user=\"a\\\" b=c\" "));
  CHECK(lines[0].ends_with(" statement=\"SELECT a, $1\""));
  CHECK(lines[1].contains(" rounds=5 "));
  for (int i = 0; i < 100; ++i) statements.add(account, {"SELECT c"}, milliseconds{1});
  CHECK(lines.size() < 10);
}

TEST_CASE("a signal misses a session that only has the same number") {
  gateway::Sessions sessions{1};
  int signals = 0;
  const uint32_t number = sessions.next_number();
  sessions.add(number, {[&] { return gateway::Activity{.process = number, .connected_at = 5}; }, [&](bool) { ++signals; }});
  CHECK(!sessions.signal(number, 6, true));
  CHECK(sessions.signal(number, 5, true));
  CHECK(signals == 1);
}
