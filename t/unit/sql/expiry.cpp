// Rows that expire: the rule in a table's text, which values are times, and what is deleted.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <array>

#include "env/random.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/table_expiry.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;

namespace {

constexpr int64_t expiry_now = 1'769'860'800'000'000;  // 2026-01-31 12:00:00

struct Expiring {
  explicit Expiring(std::string_view script) { REQUIRE(run(script) == ""); }

  std::string run(std::string_view script) { return test::script(*session, script); }
  std::string rules(std::string_view table = "t") {
    std::string text;
    for (const sql::ExpiryRule& rule : sql::expiry_rules(*session->schema().value()->find_table(table)))
      text += rule.column + ": " + rule.text() + ";";
    return text;
  }
  sql::ExpiryCounts expire(sql::ExpiryOptions options = {}, bool is_dry = false) {
    const auto own = database.session();
    const sql::Table table = *own->schema().value()->find_table("t");
    sql::TableExpiry expiry{*own, table, sql::expiry_rules(table).at(0), expiry_now, std::move(options)};
    const auto done = is_dry ? expiry.count() : expiry.erase();
    REQUIRE_MESSAGE(done, to_string(done.error()));
    return expiry.counts();
  }

  test::Database database;
  std::unique_ptr<sql::Session> session = database.session();
};

}  // namespace

TEST_CASE("a rule of expiry follows its column through each ALTER, and goes with it") {
  for (const std::string type : {"", "NOT NULL", "TEXT", "DATETIME DEFAULT CURRENT_TIMESTAMP"}) {
    CAPTURE(type);
    Expiring one{fmt::format("CREATE TABLE t (a, at {}); ALTER TABLE t ALTER COLUMN at EXPIRE AFTER '48h'", type)};
    CHECK(one.rules() == "at: 2 days;");
    for (const std::string change :
         {"ALTER at COMMENT 'when'", "ALTER at DROP NOT NULL", "ALTER at SET DEFAULT 'x'", "ALTER at DROP DEFAULT",
          "ADD COLUMN u DEFAULT (random())", "ALTER at TYPE TEXT USING at", "ADD COLUMN b", "DROP COLUMN a"}) {
      CAPTURE(change);
      CHECK(one.run(fmt::format("ALTER TABLE t {}", change)) == "");
      CHECK(one.rules() == "at: 2 days;");
    }
    CHECK(one.run("ALTER TABLE t RENAME at TO \"we*/ird\"; ALTER TABLE t RENAME TO r; ALTER TABLE r ALTER b EXPIRE AFTER '0 s' "
                  "IN UNIX SECONDS") == "");
    CHECK(one.rules("r") == "we*/ird: 2 days;b: 0 days in unix seconds;");
    CHECK(one.run("ALTER TABLE r DROP COLUMN b; ALTER TABLE r ALTER \"we*/ird\" EXPIRE AFTER '90 minutes'") == "");
    CHECK(one.rules("r") == "we*/ird: 90 minutes;");
    CHECK(one.run("BEGIN; ALTER TABLE r ALTER \"we*/ird\" EXPIRE NEVER; ROLLBACK") == "");
    CHECK(one.rules("r") == "we*/ird: 90 minutes;");
    CHECK(one.run("ALTER TABLE r DROP COLUMN \"we*/ird\"") == "");
    CHECK(one.rules("r") == "");
  }
}

TEST_CASE("a rule of expiry that is unclear is refused, and other comments are no rules") {
  Expiring one{"CREATE TABLE t (n INTEGER, s TEXT, -- /* ddb expire after 1 day */\n d /* x /* ddb expire after 1 day */ DATE)"};
  const std::string text = one.run("SELECT sql FROM sqlite_schema");
  for (const auto& [rule, error] : {std::pair<std::string, std::string>{"n EXPIRE AFTER '1 day'", "holds numbers"},
                                    {"s EXPIRE AFTER '1 day' IN UNIX SECONDS", "holds texts"},
                                    {"n EXPIRE AFTER '1 day' IN UNIX DAYS", "Unix times are in"},
                                    {"s EXPIRE AFTER '3 months'", "is no age"},
                                    {"s EXPIRE AFTER '-1 day'", "is no age"},
                                    {"s EXPIRE AFTER '30'", "is no age"},
                                    {"s EXPIRE AFTER ''", "is no age"},
                                    {"s EXPIRE AFTER 30", "is no age"},
                                    {"s EXPIRE AFTER '99999999999999999999 days'", "is no age"},
                                    {"none EXPIRE AFTER '1 day'", "no such column"}})
    CHECK_MESSAGE(one.run(fmt::format("ALTER TABLE t ALTER {}", rule)).contains(error), rule);
  CHECK(
      one.run("ALTER TABLE t ALTER s EXPIRE AFTER '1 week'; ALTER TABLE t ALTER s EXPIRE NEVER; SELECT sql FROM sqlite_schema") ==
      text);
  CHECK(one.run("ALTER TABLE t ALTER s COMMENT '/* ddb expire after 1 day */ /* ddb expire after 1 day'") == "");
  CHECK(one.rules() == "");
}

TEST_CASE("only times expire") {
  const sql::ExpiryRule texts;
  for (const std::string_view noon : {"2026-01-31 12:00", "2026-01-31T12:00:00Z", "2026-01-31 12:00:00.000000000",
                                      "2026-01-31 13:00:00+01", "2026-02-01T01:45+13:45", "2026-01-31 06:30:00 -0530"})
    CHECK_MESSAGE(texts.time_of(noon) == expiry_now, noon);
  CHECK(texts.time_of("1970-01-01 00:00:01.25") == 1'250'000);
  CHECK(texts.time_of("2024-02-29"));
  for (const std::string_view none :
       {"", "now", "12:30", "2440587.5", "1600000000", "0000-00-00", "0000-01-01", "2023-02-29", "2020-13-01", "2020-1-1",
        "2020-01-01 ", "2020-01-01 25:00", "2020-01-01x", "2020-01-01 10:00 BC", "20200101", "-infinity", "10000-01-01"})
    CHECK_MESSAGE(!texts.time_of(none), none);
  CHECK(!texts.time_of(int64_t{1'600'000'000}));
  CHECK(!texts.time_of(codec::BlobView{"2020-01-01"}));
  const sql::ExpiryRule millis{.column = {}, .ticks_per_second = 1000};
  CHECK(millis.time_of(expiry_now / 1000) == expiry_now);
  for (const int64_t none : {int64_t{0}, int64_t{-1}, expiry_now / 1'000'000, expiry_now, INT64_MAX, INT64_MIN})
    CHECK(!millis.time_of(none));
  CHECK(!millis.time_of("2020-01-01"));
}

TEST_CASE("expiry deletes what SQLite's date functions say, for each kind of key, in rounds and batches of any size") {
  uint64_t seed = 0;
  for (const std::string shape :
       {"(k INTEGER PRIMARY KEY, j, at TEXT)", "(k, j, at DATETIME)", "(k, j, at, PRIMARY KEY (j, k))",
        "(k TEXT PRIMARY KEY, j, at TEXT) WITHOUT ROWID", "(k, j, at TEXT, rowid, PRIMARY KEY (at, k))"}) {
    for (const std::string index : {"", "CREATE INDEX i ON t (at)", "PRAGMA spread_tables = 't'"}) {
      CAPTURE(shape);
      CAPTURE(index);
      Random random{++seed};
      Expiring one{fmt::format("CREATE TABLE t {}; ALTER TABLE t ALTER at EXPIRE AFTER '1 day'", shape)};
      CHECK(!one.run(index).contains("Error"));
      for (int k = 0; k < 60; ++k) {
        const std::string time = fmt::format("'2026-01-{}T{:02}:00:00{}'", 29 + random.below(3), 6 * random.below(4),
                                             std::array{"", "+14:00", "-12:00"}[random.below(3)]);
        one.run(fmt::format("INSERT INTO t (k, j, at) VALUES ({}, nullif({}, 0), {})", k, random.below(3),
                            random.one_in(5) ? std::array{"NULL", "'2001-xx'", "''"}[random.below(3)] : time));
      }
      const std::string kept =
          one.run("SELECT k FROM t WHERE coalesce(datetime(at) >= '2026-01-30 12:00:00', true) ORDER BY 0 + k");
      const auto counted = one.expire({}, true);
      CHECK(one.run("SELECT count(*), count(at) - count(datetime(at)) FROM t") == fmt::format("60|{}\n", counted.no_time));
      const auto batch_rows = static_cast<uint32_t>(1 + random.below(5));
      const auto done =
          one.expire({batch_rows, static_cast<uint32_t>(1 + random.below(9)), [&](size_t rows) { return rows <= batch_rows; }});
      CHECK(done.deleted == counted.expired);
      CHECK(one.run("SELECT k FROM t ORDER BY 0 + k") == kept);
    }
  }
}

TEST_CASE("foreign keys and triggers see expiry, and a row that they keep does not keep others") {
  Expiring one{R"(CREATE TABLE t (id INTEGER PRIMARY KEY, at INTEGER); ALTER TABLE t ALTER at EXPIRE AFTER '1h' IN UNIX SECONDS;
    CREATE TABLE cascades (t REFERENCES t ON DELETE CASCADE); CREATE TABLE restricts (t REFERENCES t); CREATE TABLE gone (id);
    CREATE TRIGGER notes AFTER DELETE ON t BEGIN INSERT INTO gone VALUES (old.id); END;
    CREATE TRIGGER refuses BEFORE DELETE ON t WHEN old.id = 3 BEGIN SELECT raise(ROLLBACK, 'not this one'); END;
    CREATE TRIGGER skips BEFORE DELETE ON t WHEN old.id = 4 BEGIN SELECT raise(IGNORE); END;
    INSERT INTO t SELECT value, 1700000000 FROM generate_series(1, 20); INSERT INTO t VALUES (21, 0), (22, 1769860000), (23, 'x');
    INSERT INTO cascades SELECT id FROM t; INSERT INTO restricts VALUES (7), (8))"};
  const auto done = one.expire({.batch_rows = 8});
  CHECK(done.deleted == 16);
  CHECK(done.failed == 3);
  CHECK(done.first_failure.value().message == "not this one");
  CHECK(one.run("SELECT group_concat(t), (SELECT count(*) FROM gone) FROM cascades") == "3,4,7,8,21,22,23|16\n");
  CHECK(one.run("CREATE INDEX i ON t (at)") == "");
  CHECK(one.expire({.round_rows = 2}).deleted == 0);  // and it ends
}

TEST_CASE("expiry keeps a row whose time was renewed after it was found, and stops when the rule changes") {
  Expiring one{R"(CREATE TABLE t (id INTEGER PRIMARY KEY, at TEXT); ALTER TABLE t ALTER at EXPIRE AFTER '1d';
    INSERT INTO t SELECT value, '2020-01-01' FROM generate_series(1, 8))"};
  int batches = 0;
  const auto meanwhile = [&](size_t) {
    return one.run(++batches == 1 ? "UPDATE t SET at = '2026-01-31' WHERE id = 3" : "ALTER TABLE t ALTER at EXPIRE AFTER '9999d'")
        .empty();
  };
  CHECK(one.expire({.batch_rows = 2, .pace = meanwhile}).deleted == 3);
  CHECK(one.run("SELECT group_concat(id) FROM t") == "3,5,6,7,8\n");
}

TEST_CASE("JB4: a date lasts until its end, and only times without a zone are local") {
  Expiring one{R"(CREATE TABLE t (id INTEGER PRIMARY KEY, at TEXT); ALTER TABLE t ALTER at EXPIRE AFTER '5h';
    INSERT INTO t (at) VALUES ('2026-01-29'), ('2026-01-30'), ('2026-01-31'), ('2026-01-31 04:00'), ('2026-01-31 04:00Z'))"};
  one.expire({.to_utc = [](int64_t local) { return local + int64_t{8} * 3'600'000'000; }});
  CHECK(one.run("SELECT group_concat(id) FROM t") == "2,3,4\n");
  one.expire();
  CHECK(one.run("SELECT group_concat(id) FROM t") == "3\n");
}

TEST_CASE("a column with a rule of expiry cannot get a type in which the rule finds no times") {
  Expiring one{R"(CREATE TABLE t (n INT, s TEXT); ALTER TABLE t ALTER n EXPIRE AFTER '1h' IN UNIX SECONDS;
    ALTER TABLE t ALTER s EXPIRE AFTER '1h')"};
  for (const std::string change : {"n TYPE timestamptz USING n", "n TYPE TEXT USING n", "s TYPE INT USING unixepoch(s)"})
    CHECK_MESSAGE(one.run("ALTER TABLE t ALTER " + change).contains("does not fit its new type"), change);
  CHECK(one.run("ALTER TABLE t ALTER n TYPE REAL USING n; ALTER TABLE t ALTER s TYPE date USING date(s)") == "");
}
