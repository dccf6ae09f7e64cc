// Numbers that never return are noted before they are given: stores report them to an oracle that has forgotten them (N5).
#include "sql/numbering/given_numbers.hpp"

#include <doctest/doctest.h>

#include "codec/archive.hpp"
#include "codec/key.hpp"
#include "env/dropped.hpp"
#include "sql/numbering/sequence.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;
using test::run;
using test::script;

namespace {

/// The highest number that is noted of a table; zero: none is.
int64_t noted(test::Database& db, std::string_view table) {
  const uint64_t id = db.catalog->schema()->find_table(table)->id;
  const auto txn = db.kv.begin({});
  REQUIRE(txn);
  const auto page = (*txn)->scan({.span = sql::GivenNumbers::span(id, id + 1)});
  REQUIRE(page);
  REQUIRE(page->rows.size() <= 1);
  if (page->rows.empty()) return 0;
  BytesView rest = page->rows.front().key;
  uint64_t system = 1, kind = 0;
  REQUIRE(codec::take_key_prefix(rest, system, kind));
  REQUIRE(codec::take_key_part(rest));
  return std::get<int64_t>(*codec::take_key_part(rest));
}

}  // namespace

TEST_CASE("N5: every number of a sequence is noted before it is given, in few commits") {
  test::Database db;
  const auto session = db.session();
  const sql::Sequence sequence{.start = 7, .increment = 10};
  CHECK(run(*session, sequence.create_text("s")).empty());
  const uint64_t table = db.catalog->schema()->find_table("s")->id;
  const uint64_t commits = db.kv.counters().commits;
  int64_t last = 0;
  for (int i = 0; i < 300'000; ++i) {
    last = **db.catalog->row_ids().next(table, course_of(sequence));
    if (i < 1000 || i % 1000 == 0) REQUIRE(noted(db, "s") >= last);
  }
  CHECK(noted(db, "s") >= last);
  CHECK((noted(db, "s") + 1 - last) % 10 == 0);  // a sequence that goes on there is in step
  CHECK(db.kv.counters().commits - commits < 10);
}

TEST_CASE("N5: gateways that draw one number each seldom write") {
  test::Database db;
  CHECK(run(*db.session(), "CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, v)").empty());
  const uint64_t table = db.catalog->schema()->find_table("t")->id;
  const uint64_t commits = db.kv.counters().commits;
  for (uint64_t i = 1; i <= 200; ++i) {
    sql::RowIds one{db.meta, db.kv, i};
    CHECK(*one.next(table, true) == static_cast<int64_t>(i));
    one.give_back();
  }
  CHECK(noted(db, "t") >= 200);
  CHECK(db.kv.counters().commits - commits == 1);
}

TEST_CASE("N5: so are ids that rows of AUTOINCREMENT tables bring, and what people set; of other tables nothing is") {
  test::Database db;
  const auto session = db.session();
  CHECK(script(*session,
               "CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, v); CREATE TABLE p (id INTEGER PRIMARY KEY, v);"
               "INSERT INTO t VALUES (5000, 1); DELETE FROM t; INSERT INTO p VALUES (5000, 1); INSERT INTO p (v) VALUES (2)")
            .empty());
  CHECK(noted(db, "t") >= 5000);
  CHECK(noted(db, "p") == 0);
  CHECK(run(*session, "UPDATE sqlite_sequence SET seq = 1000000 WHERE name = 't'").empty());
  CHECK(noted(db, "t") >= 1'000'000);
  CHECK(run(*session, sql::Sequence{.max = 100}.create_text("s")).empty());
  CHECK(run(*session, "SELECT nextval('s'), setval('s', 90), nextval('s')") == "1|90|91\n");
  CHECK(noted(db, "s") >= 91);
  CHECK(noted(db, "s") <= 100);  // one that goes on there still has numbers
}

TEST_CASE("what is noted of a table is dropped with it") {
  test::Database db;
  const auto session = db.session();
  CHECK(script(*session, "CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, v); INSERT INTO t (v) VALUES (1)").empty());
  const uint64_t table = db.catalog->schema()->find_table("t")->id;
  CHECK(run(*session, "DROP TABLE t").empty());
  const auto dropped = db.meta.range(env::dropped_prefix, prefix_end(env::dropped_prefix));
  REQUIRE(dropped);
  CHECK(std::ranges::any_of(dropped->entries, [&](const env::MetaEntry& entry) {
    return codec::decode<env::Dropped>(entry.value)->spans == std::vector{sql::GivenNumbers::span(table, table + 1)};
  }));
}
