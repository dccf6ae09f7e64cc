// Indexes that are filled while others write: whatever they do in between, rows and entries agree in the end.
#include <doctest/doctest.h>

#include <random>
#include <string>

#include "unit/sql/database.hpp"

using namespace ddb;
using test::run;

namespace {

constexpr int rows = 300;
constexpr int values = 60;

/// A database whose writers get a word in at each request of whoever fills an index, on a gateway of its own.
struct Disturbed {
  explicit Disturbed(uint32_t seed) : random{seed} {
    run(*writer, "CREATE TABLE t(id INTEGER PRIMARY KEY, a, b TEXT, g AS (a * 2))");
    for (int id = 1; id <= rows; ++id) write("INSERT INTO t VALUES(" + std::to_string(id) + ", " + value() + ", 'row')");
    sql::CatalogOptions options;
    options.now = [this] { return database.meta.now(); };
    options.sleep = [this](Duration by) {
      database.meta.advance(by);
      (void)database.catalog->tick();
    };
    options.backfill_rows = 4;  // many small transactions
    filler = *sql::Catalog::open(database.meta, database.kv, options);
  }

  uint32_t below(uint32_t limit) { return static_cast<uint32_t>(random()) % limit; }
  std::string value() { return below(20) == 0 ? "NULL" : std::to_string(below(values)); }
  void write(const std::string& sql) {
    const std::string answer = run(*writer, sql);
    CHECK_MESSAGE((answer.empty() || answer.starts_with("Error: UNIQUE")), sql << ": " << answer);
  }
  void disturb() {
    const std::string id = std::to_string(1 + below(rows));
    switch (below(5)) {
      case 0: return write("DELETE FROM t WHERE id = " + id);
      case 1: return write("INSERT OR REPLACE INTO t VALUES(" + id + ", " + value() + ", 'new')");
      case 2: return write("UPDATE t SET b = 'changed' WHERE id = " + id);
      case 3:  // away and back: the entry is what it was, and has been written
        write("UPDATE t SET a = a + 1000 WHERE id = " + id);
        return write("UPDATE t SET a = a - 1000 WHERE id = " + id + " AND a >= 1000");
      default: return write("UPDATE t SET a = " + value() + " WHERE id = " + id);
    }
  }

  /// Of requests, one in `one_in` is disturbed, and some commits are in vain.
  Result<void> create(const std::string& ddl, uint32_t one_in) {
    bool inside = false;
    database.kv.on_request = [&, one_in](const std::string& request) -> Result<void> {
      if (inside || below(one_in) != 0) return {};
      inside = true;
      disturb();
      inside = false;
      if (request == "commit" && below(4) == 0) return fail(Code::unknown_outcome, "lost on its way");
      return {};
    };
    const auto done = filler->execute(ddl);
    database.kv.on_request = nullptr;
    (void)database.catalog->tick();
    return done ? Result<void>{} : std::unexpected(done.error());
  }

  /// Cuts the filler off before this commit, and returns the rows that its second attempt reads.
  uint64_t rows_after_cut(const std::string& ddl, int commit) {
    const auto answer = [&](const char*) { return commit > 0 ? Result<void>{} : fail(Code::unavailable, "cut off"); };
    database.meta.on_request = answer;
    database.kv.on_request = [&](const char* request) {
      commit -= std::string_view{request} == "commit" ? 1 : 0;
      return answer(request);
    };
    REQUIRE_FALSE(filler->execute(ddl));
    database.meta.on_request = nullptr;
    database.kv.on_request = nullptr;
    for (int i = 0; i < 50; ++i) disturb();
    database.kv.reset_counters();
    REQUIRE(filler->execute(ddl));
    (void)database.catalog->tick();
    return database.kv.counters().rows;
  }

  test::Database database;
  std::unique_ptr<sql::Session> writer = database.session();
  std::mt19937 random;
  std::unique_ptr<sql::Catalog> filler;
};

}  // namespace

TEST_CASE("an index that is filled among writers has the entries that its rows have") {
  for (uint32_t seed = 1; seed <= 12; ++seed) {
    for (const std::string columns : {"(a)", "(b, a DESC)", "(g)", "(a) WHERE a > 20", "(a % 7, b)"}) {
      CAPTURE(seed);
      CAPTURE(columns);
      Disturbed world{seed};
      const auto made = world.create("CREATE INDEX i ON t" + columns, 1 + seed % 6);
      REQUIRE_MESSAGE(made, made.error().message);
      CHECK(run(*world.writer, "PRAGMA integrity_check") == "ok\n");
      const auto sum = [&](const char* hint) {
        return run(*world.writer, std::string{"SELECT count(*), sum(a), sum(id) FROM t "} + hint + " WHERE a > 20");
      };
      CHECK(sum("") == sum("NOT INDEXED"));
    }
  }
}

TEST_CASE("a unique index that is filled among writers is whole, or refused with the values that two rows have") {
  int made_ones = 0;
  int refused_ones = 0;
  for (uint32_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    Disturbed world{seed};
    // Nearly all have values of their own, which writers disturb.
    world.write("UPDATE t SET a = id + 1000 WHERE id > " + std::to_string(seed % 3));
    const auto made = world.create("CREATE UNIQUE INDEX i ON t(a)", 20);
    if (made) {
      ++made_ones;
      CHECK(run(*world.writer, "SELECT a FROM t WHERE a IS NOT NULL GROUP BY a HAVING count(*) > 1").empty());
    } else {
      ++refused_ones;
      CHECK(made.error().code == Code::exists);
      CHECK(made.error().message == "UNIQUE constraint failed: t.a");
      CHECK(made.error().hint.starts_with("a row with ("));
    }
    CHECK(run(*world.writer, "SELECT count(*) FROM sqlite_schema WHERE name = 'i'") == (made ? "1\n" : "0\n"));
    CHECK(run(*world.writer, "PRAGMA integrity_check") == "ok\n");
  }
  CHECK(made_ones > 0);
  CHECK(refused_ones > 0);
}

TEST_CASE("JB6: an index build goes on from its checkpoint") {
  for (int commit = 1; commit <= 5; ++commit) {
    CAPTURE(commit);
    Disturbed world{1};
    const uint64_t left = rows - 64 * (commit - 1);  // a section is one commit here
    CHECK(world.rows_after_cut("CREATE INDEX i ON t(a)", commit) < left + 10);
    CHECK(run(*world.writer, "PRAGMA integrity_check") == "ok\n");
  }
}

TEST_CASE("JB6: a rebuild goes on from its checkpoint") {
  Disturbed world{1};
  world.write("CREATE TABLE u(k INT NOT NULL)");
  world.write("INSERT INTO u SELECT 10 * a.id + b.id FROM t a, t b WHERE b.id <= 10");
  CHECK(world.rows_after_cut("ALTER TABLE u ADD PRIMARY KEY (k)", 34) < 1500);
  CHECK(run(*world.writer, "SELECT count(*), min(k), max(k) FROM u") == "3000|11|3010\n");
}

TEST_CASE("new rows do not make an index build read the old ones again") {
  Disturbed world{1};
  bool inside = false;
  int id = rows;
  world.database.kv.on_request = [&](const std::string& request) -> Result<void> {
    if (request != "commit" || std::exchange(inside, true)) return {};
    world.write("INSERT INTO t VALUES(" + std::to_string(++id) + ", 30, 'new')");
    inside = false;
    return {};
  };
  world.database.kv.reset_counters();
  REQUIRE(world.filler->execute("CREATE INDEX i ON t(a)"));
  world.database.kv.on_request = nullptr;
  CHECK(world.database.kv.counters().rows < rows + 10);
}

TEST_CASE("a duplicate that is deleted during the build of a unique index does not take the other row's entry along") {
  for (const std::string where : {"", " WHERE a > 5"}) {
    for (const int last : {40, rows}) {  // one section, and several
      CAPTURE(where);
      CAPTURE(last);
      Disturbed world{1};
      world.write("DELETE FROM t WHERE id > " + std::to_string(last));
      world.write("UPDATE t SET a = id");
      bool is_done = false;
      world.database.kv.on_request = [&](const std::string& request) -> Result<void> {
        if (request != "commit" || std::exchange(is_done, true)) return {};
        world.write("INSERT INTO t VALUES(0, " + std::to_string(last) + ", 'twin')");
        world.write("DELETE FROM t WHERE id = " + std::to_string(last));
        return {};
      };
      REQUIRE(world.filler->execute("CREATE UNIQUE INDEX i ON t(a)" + where));
      world.database.kv.on_request = nullptr;
      REQUIRE(world.database.catalog->tick());
      CHECK(run(*world.writer, "SELECT id FROM t WHERE a = " + std::to_string(last)) == "0\n");
      CHECK(run(*world.writer, "PRAGMA integrity_check") == "ok\n");
    }
  }
}

TEST_CASE("a unique index is refused for duplicates in different sections") {
  Disturbed world{1};
  world.write("UPDATE t SET a = id % 299");
  const auto made = world.filler->execute("CREATE UNIQUE INDEX i ON t(a)");
  REQUIRE_FALSE(made);
  CHECK(made.error().code == Code::exists);
}

TEST_CASE("a duplicate that is deleted during ADD PRIMARY KEY does not take the other row along") {
  Disturbed world{1};
  world.write("CREATE TABLE u(k INT NOT NULL)");
  world.write("INSERT INTO u SELECT id % 299 FROM t");
  int commits = 0;
  world.database.kv.on_request = [&](const std::string& request) -> Result<void> {
    if (request == "commit" && ++commits == 2) world.write("DELETE FROM u WHERE rowid = (SELECT max(rowid) FROM u)");
    return {};
  };
  REQUIRE(world.filler->execute("ALTER TABLE u ADD PRIMARY KEY (k)"));
  world.database.kv.on_request = nullptr;
  REQUIRE(world.database.catalog->tick());
  CHECK(run(*world.writer, "SELECT count(*) FROM u") == "299\n");
}
