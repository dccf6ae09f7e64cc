// A gateway stands still at any of its requests, for longer than others are patient or than its lease lasts, and then goes on as if
// nothing had been (SC3 to SC6). Meanwhile another one changes the same schema and the same rows.
#include <doctest/doctest.h>

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sql/catalog/schema_change.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;
using std::chrono::milliseconds;
using std::chrono::seconds;
using test::run;
using test::script;

namespace {

/// Two gateways whose timers tick whenever one of them waits. The first one stands still at one of its requests.
class Standstill {
 public:
  Standstill() {
    database_.catalog.reset();
    first = open();
    second = open();
    one = *sql::Session::open(database_.kv, *first);
    two = *sql::Session::open(database_.kv, *second);
    CHECK(script(*one,
                 "CREATE TABLE old(v INTEGER PRIMARY KEY, w); INSERT INTO old VALUES(1, 'a'), (2, 'b'); CREATE TABLE gone(x);")
              .empty());
  }

  /// Before its request number `at` from now on is carried out.
  void stand_still(int at, Duration length, std::function<void()> meanwhile) {
    database_.meta.on_request =
        database_.kv.on_request = [this, at, length, meanwhile = std::move(meanwhile)](const char*) -> Result<void> {
      if (aside_ || requests_++ != at) return {};
      aside_ = true;
      for (Duration stood{}; stood < length; stood += seconds{1}) {
        database_.meta.advance(seconds{1});
        CHECK(second->tick());
      }
      meanwhile();
      aside_ = false;
      return {};
    };
  }
  /// Nobody hears so many of its requests from number `at` on.
  void cut_off(int at, int count) {
    database_.meta.on_request = database_.kv.on_request = [this, at, count](const char*) -> Result<void> {
      if (aside_ || requests_++ < at || requests_ > at + count) return {};
      return fail(Code::unavailable, "no answer");
    };
  }
  /// `act` is called before each of its requests.
  void on_request(std::function<void(const char*)> act) {
    database_.meta.on_request = database_.kv.on_request = [this, act = std::move(act)](const char* request) -> Result<void> {
      if (std::exchange(aside_, true)) return {};
      act(request);
      aside_ = false;
      return {};
    };
  }
  /// It has come to that request.
  bool came_to(int at) const { return requests_ > at; }
  env::Kv& kv() { return database_.kv; }
  void go_on() { database_.meta.on_request = database_.kv.on_request = nullptr; }

  /// Both hear of all that there is.
  void catch_up() {
    for (int i = 0; i < 3; ++i) {
      database_.meta.advance(seconds{1});
      for (sql::Catalog* const gateway : {first.get(), second.get()}) {
        gateway->look_soon();
        CHECK(gateway->tick());
      }
    }
  }

 private:
  std::unique_ptr<sql::Catalog> open() {
    sql::CatalogOptions options;
    options.now = [this] { return database_.meta.now(); };
    options.sleep = [this](Duration by) {
      database_.meta.advance(by);
      if (!aside_ && first) (void)first->tick();
      const bool was_aside = std::exchange(aside_, true);
      if (second) (void)second->tick();
      aside_ = was_aside;
    };
    return *sql::Catalog::open(database_.meta, database_.kv, options);
  }

  test::Database database_;
  bool aside_ = false;  // whoever asks now is not the first gateway
  int requests_ = 0;

 public:
  std::unique_ptr<sql::Catalog> first, second;
  std::unique_ptr<sql::Session> one, two;
};

/// Up to the first error, which ends the transaction, too.
std::string run_whole(sql::Session& session, const std::vector<std::string>& transaction) {
  std::string said;
  for (size_t i = 0; said.empty() && i < transaction.size(); ++i) said = run(session, transaction[i]);
  session.rollback();
  return said;
}

constexpr Duration lengths[] = {seconds{3}, seconds{30}};  // longer than others are patient, and than a lease lasts

/// Runs `act` anew for each of its requests at which the gateway may stand still, while the other one does what `meanwhile` says, and
/// looks at what has become of all that.
void at_each_request(const std::function<void(Standstill&)>& begin, const std::function<std::string(Standstill&)>& act,
                     const std::string& meanwhile, const std::function<void(Standstill&, const std::string& said)>& look) {
  for (const Duration length : lengths) {
    CAPTURE(length.count());
    int at = 0;
    for (bool stood = true; stood; ++at) {
      CAPTURE(at);
      Standstill world;
      if (begin) begin(world);
      std::string others;
      world.stand_still(at, length, [&] { others = script(*world.two, meanwhile); });
      const std::string said = act(world);
      stood = world.came_to(at);
      world.go_on();
      CAPTURE(said);
      CHECK(others.empty());
      world.catch_up();
      for (const auto* const session : {&world.one, &world.two}) CHECK(run(**session, "PRAGMA integrity_check") == "ok\n");
      look(world, said);
    }
    CHECK(at > 3);
  }
}

}  // namespace

TEST_CASE("SC4: who stands still amid a commit of rows and definitions has done both or neither, and says which") {
  const auto look = [](const std::string& table, const std::string& row, bool comes) {
    return [=](Standstill& world, const std::string& said) {
      for (const auto* const session : {&world.one, &world.two}) {
        const bool has_table = run(**session, "SELECT count(*) FROM sqlite_schema WHERE name = '" + table + "'") == "1\n";
        const bool has_row = run(**session, "SELECT count(*) FROM old WHERE v = " + row) == "1\n";
        CHECK(has_table == has_row);
        CHECK(said.empty() == (has_row == comes));
      }
    };
  };
  for (const char* const level : {"serializable", "snapshot", "read_committed"}) {
    CAPTURE(level);
    const auto isolate = [=](Standstill& world) { run(*world.one, std::string{"PRAGMA transaction_isolation = "} + level); };
    const auto commit = [](const std::vector<std::string>& transaction) {
      return [=](Standstill& world) { return run_whole(*world.one, transaction); };
    };
    const std::string meanwhile = "CREATE TABLE other(x); INSERT INTO other SELECT count(*) FROM old; CREATE INDEX i ON old(w);";
    at_each_request(isolate,
                    commit({"BEGIN", "CREATE TABLE t(a)", "INSERT INTO t VALUES(7)", "INSERT INTO old VALUES(3, 'c')", "COMMIT"}),
                    meanwhile, look("t", "3", true));
    at_each_request(isolate, commit({"BEGIN", "DROP TABLE gone", "DELETE FROM old WHERE v = 1", "COMMIT"}), meanwhile,
                    look("gone", "1", false));
  }
}

TEST_CASE("SC4: who is cut off for a moment amid a commit holds nobody up") {
  for (const int count : {1, 2, 3, 5, 8, 13}) {
    CAPTURE(count);
    bool came = true;
    for (int at = 0; came; ++at) {
      CAPTURE(at);
      Standstill world;
      world.cut_off(at, count);
      const std::string said = run_whole(*world.one, {"BEGIN", "CREATE TABLE t(a)", "INSERT INTO old VALUES(3, 'c')", "COMMIT"});
      came = world.came_to(at);
      world.go_on();
      CAPTURE(said);
      CHECK(run(*world.two, "CREATE TABLE later(x)").empty());
      world.catch_up();
      const std::string table = run(*world.two, "SELECT count(*) FROM sqlite_schema WHERE name = 't'");
      CHECK(run(*world.two, "SELECT count(*) FROM old WHERE v = 3") == table);
      if (said.empty()) CHECK(table == "1\n");
    }
  }
}

TEST_CASE("SC4: definitions come with their rows, however many others begin to define something meanwhile") {
  constexpr int others_max = 25;
  Standstill world;
  std::vector<std::unique_ptr<sql::Session>> others;
  bool has_rows = false;
  CHECK(script(*world.one, "BEGIN; CREATE TABLE t(a); INSERT INTO old VALUES(3, 'c');").empty());
  world.on_request([&](const char* request) {
    has_rows = has_rows || std::string_view{request} == "commit";
    if (!has_rows || std::string_view{request} != "txn" || others.size() == others_max) return;
    others.push_back(*sql::Session::open(world.kv(), *world.second));  // each takes ids for it
    CHECK(script(*others.back(), "BEGIN; CREATE TABLE own" + std::to_string(others.size()) + "(x);").empty());
  });
  CHECK(run(*world.one, "COMMIT").empty());
  world.go_on();
  CHECK(others.size() == others_max);
  CHECK(run(*world.two, "SELECT count(*) FROM old, (SELECT count(*) FROM t) WHERE v = 3") == "1\n");
}

TEST_CASE("SC12: whoever has seen a row finds the definitions that were committed with it, at another gateway, too") {
  const auto commits = [](const std::string& definition, const std::function<void(Standstill&, bool seen)>& look) {
    CAPTURE(definition);
    Standstill world;
    CHECK(
        script(*world.one, "CREATE VIEW all_old AS SELECT v FROM old; BEGIN; " + definition + "; INSERT INTO old VALUES(3, 'c');")
            .empty());
    int seen = 0, unseen = 0;
    world.on_request([&](const char*) {
      const bool is_there = run(*world.two, "SELECT count(*) FROM old WHERE v = 3") == "1\n";
      ++(is_there ? seen : unseen);
      look(world, is_there);
    });
    CHECK(run(*world.one, "COMMIT").empty());
    world.go_on();
    CHECK(seen > 0);
    CHECK(unseen > 0);
  };
  const auto two = [](Standstill& world, const std::string& statement) { return run(*world.two, statement); };
  // Rows may come between the two looks, so that "not yet" says nothing.
  commits("CREATE TABLE t(a)", [&](Standstill& world, bool seen) {
    if (seen) CHECK(two(world, "SELECT count(*) FROM t") == "0\n");
  });
  commits("DROP TABLE gone", [&](Standstill& world, bool seen) {
    if (seen) CHECK(two(world, "SELECT count(*) FROM gone").starts_with("Error: no such table"));
  });
  commits("ALTER TABLE gone ADD COLUMN y DEFAULT 7", [&](Standstill& world, bool seen) {
    if (seen) CHECK(two(world, "SELECT count(y) FROM gone") == "0\n");
  });
  commits("DROP VIEW all_old; CREATE VIEW all_old AS SELECT 'new' AS v", [&](Standstill& world, bool seen) {
    if (seen) CHECK(two(world, "SELECT v FROM all_old") == "new\n");
  });
  commits("CREATE TABLE t(a)", [&](Standstill& world, bool seen) {
    if (seen) CHECK(two(world, "SELECT count(*) FROM sqlite_schema WHERE name = 't'") == "1\n");
  });
  commits("CREATE TABLE t(a)", [&](Standstill& world, bool) {  // within one transaction, whatever it is
    for (const char* const level : {"serializable", "snapshot", "read_committed"}) {
      CAPTURE(level);
      CHECK(two(world, std::string{"PRAGMA transaction_isolation = "} + level).empty());
      CHECK(two(world, "BEGIN").empty());
      const bool has_row = two(world, "SELECT count(*) FROM old WHERE v = 3") == "1\n";
      const std::string table = two(world, "SELECT count(*) FROM t");
      if (has_row) CHECK(table == "0\n");
      if (!has_row && std::string_view{level} != "read_committed") CHECK(table.starts_with("Error: no such table"));
      CHECK(two(world, "ROLLBACK").empty());
    }
    CHECK(two(world, "PRAGMA transaction_isolation = serializable").empty());
  });
}

TEST_CASE("SC12: at read committed a transaction finds what others have defined since it began") {
  Standstill world;
  CHECK(
      script(*world.two,
             "PRAGMA transaction_isolation = read_committed; BEGIN; INSERT INTO old VALUES(4, 'd'); SELECT count(*) FROM old;") ==
      "3\n");
  CHECK(script(*world.one, "CREATE TABLE t(a); INSERT INTO t VALUES(1);").empty());
  world.catch_up();
  CHECK(run(*world.two, "SELECT count(*) FROM t") == "1\n");
  CHECK(run(*world.two, "COMMIT").empty());
  CHECK(run(*world.one, "SELECT count(*) FROM old") == "3\n");
}

/// Before COMMIT returns, others write what a constraint forbids.
TEST_CASE("a COMMIT that fails has committed nothing, and one that has committed does not fail") {
  struct Case {
    const char* define;
    const char* others;
  };
  for (const Case& one :
       {Case{"CREATE UNIQUE INDEX i ON old(w)", "INSERT INTO old VALUES(9, 'a')"},
        Case{"ALTER TABLE old ADD CONSTRAINT c CHECK (v < 9)", "INSERT INTO old VALUES(9, 'z')"},
        Case{"ALTER TABLE old ALTER COLUMN w SET NOT NULL", "INSERT INTO old VALUES(9, NULL)"},
        Case{"ALTER TABLE gone ADD PRIMARY KEY (x)", "INSERT INTO gone VALUES(1), (1)"},
        Case{"ALTER TABLE gone ADD CONSTRAINT f FOREIGN KEY (x) REFERENCES old(v)", "INSERT INTO gone VALUES(77)"}}) {
    CAPTURE(one.define);
    bool late = false;
    for (int at = 0; !late; ++at) {
      CAPTURE(at);
      Standstill world;
      int requests = 0;
      CHECK(script(*world.one, std::string{"BEGIN; INSERT INTO old VALUES(3, 'c'); "} + one.define + ";").empty());
      world.on_request([&](const char*) {
        if (requests++ == at) (void)run(*world.two, one.others);
      });
      const std::string said = run(*world.one, "COMMIT");
      late = requests <= at;
      world.go_on();
      CAPTURE(said);
      world.catch_up();
      CHECK(run(*world.two, "SELECT count(*) FROM old WHERE v = 3") == (said.empty() ? "1\n" : "0\n"));
      if (!said.empty())
        CHECK(run(*world.two,
                  "SELECT count(*) FROM sqlite_schema WHERE sql LIKE '%CHECK%' OR sql LIKE '%NOT NULL%' OR name IN ('i')") ==
              "0\n");
      CHECK(run(*world.one, "PRAGMA integrity_check") == "ok\n");
    }
  }
}
