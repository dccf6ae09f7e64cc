// Two rows never have one rowid, where rows are stored by another key.
#include <doctest/doctest.h>

#include <array>
#include <string>

#include "env/random.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

/// Sessions 0 and 1 are of one gateway, 2 and 3 of another. Gateways hear of each other only while somebody waits.
struct RowidGateways {
  RowidGateways() {
    meta.advance(std::chrono::hours{1});
    sql::CatalogOptions options;
    options.now = [this] { return meta.now(); };
    options.sleep = [this](Duration by) {
      meta.advance(by);
      for (size_t i = 0; i < running; ++i) (void)catalogs.at(i)->tick();
    };
    for (auto& catalog : catalogs) catalog = *sql::Catalog::open(meta, kv, options);
    running = catalogs.size();
    for (size_t i = 0; i < sessions.size(); ++i) sessions.at(i) = *sql::Session::open(kv, *catalogs.at(i / 2));
    REQUIRE(say(0, "CREATE TABLE t (k TEXT PRIMARY KEY)").empty());
  }

  std::string say(size_t session, const std::string& text) { return script(*sessions.at(session), text); }
  std::string insert(size_t session, const std::string& rowid = "NULL") {
    return say(session, "INSERT INTO t (rowid, k) VALUES (" + rowid + ", 'k" + std::to_string(++keys) + "')");
  }
  std::string counts() { return say(1, "SELECT count(*), count(DISTINCT rowid + 0) FROM t"); }
  uint64_t version() { return (*catalogs[0]->newest_schema())->version; }

  MemoryMeta meta;
  MemoryKv kv;
  size_t running = 0;
  int keys = 0;
  std::array<std::unique_ptr<sql::Catalog>, 2> catalogs;
  std::array<std::unique_ptr<sql::Session>, 4> sessions;
};

}  // namespace

TEST_CASE_FIXTURE(RowidGateways, "SC20: an explicit rowid in another gateway's block is not drawn again") {
  SUBCASE("that gateway runs") {}
  SUBCASE("it stands still until its lease has ended") { running = 1; }
  CHECK(insert(2).empty());
  const uint64_t before = version();
  for (const char* rowid : {"2", "3", "7"}) CHECK(insert(0, rowid).empty());
  CHECK(say(0, "UPDATE t SET rowid = 5 WHERE rowid = 1; REPLACE INTO t (rowid, k) VALUES (4, 'r')").empty());
  CHECK(version() == before + 1);
  for (int i = 0; i < 10; ++i) CHECK(insert(2).empty());
  CHECK(counts() == "15|15\n");
}

TEST_CASE_FIXTURE(RowidGateways, "SC20: one gateway numbers rows as SQLite does, and publishes nothing") {
  const uint64_t before = version();
  for (const char* rowid : {"NULL", "5", "NULL", "3", "NULL", "900", "40", "NULL"}) CHECK(insert(0, rowid).empty());
  CHECK(say(0, "SELECT group_concat(rowid) FROM t") == "1,5,6,3,7,900,40,901\n");
  CHECK(version() == before);
}

TEST_CASE("SC21: of two open transactions with one rowid only the first commits, and with two rowids both do") {
  using enum env::Isolation;
  for (const env::Isolation level : {serializable, snapshot, read_committed}) {
    for (int variant = 0; variant < 16; ++variant) {
      CAPTURE(level);
      CAPTURE(variant);
      const size_t other = (variant & 1) != 0 ? 1 : 2;
      const bool draws = (variant & 2) != 0, is_first = (variant & 4) != 0, clashes = (variant & 8) != 0;
      RowidGateways all;
      for (auto& session : all.sessions) REQUIRE(session->isolation(level));
      CHECK(all.say(0, "BEGIN").empty());
      CHECK(all.insert(0, draws ? "NULL" : "1").empty());
      CHECK(all.say(other, "BEGIN").empty());
      CHECK(all.insert(other, clashes ? "1" : "2").empty());
      CHECK(all.say(is_first ? 0 : other, "COMMIT") == "");
      CHECK(all.say(is_first ? other : 0, "COMMIT").starts_with("Error") == clashes);
      CHECK(all.counts() == (clashes ? "1|1\n" : "2|2\n"));
    }
  }
}

TEST_CASE("SC20, SC21: random transactions with drawn and explicit rowids") {
  for (uint64_t seed = 0; seed < 12; ++seed) {
    CAPTURE(seed);
    Random random{seed};
    RowidGateways all;
    for (auto& session : all.sessions) REQUIRE(session->isolation(static_cast<env::Isolation>(random.next() % 3)));
    for (int step = 0; step < 150; ++step) {
      const size_t session = random.next() % 4;
      const int64_t near = all.sessions.at(random.next() % 4)->last_insert_rowid();
      switch (random.next() % 3) {
        case 0: all.say(session, all.sessions.at(session)->in_transaction() ? "COMMIT" : "BEGIN"); break;
        case 1: all.insert(session, std::to_string(near + static_cast<int64_t>(random.next() % 3))); break;
        default: all.insert(session);
      }
    }
    for (size_t session = 0; session < 4; ++session) all.say(session, "COMMIT");
    CHECK(all.say(0, "SELECT count(*) > 20, count(*) - count(DISTINCT rowid + 0) FROM t") == "1|0\n");
  }
}
