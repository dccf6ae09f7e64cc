// Table groups and spread tables: answers, layout, conflicts, changes of the schema, and moves that are cut short.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <set>

#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "env/dropped.hpp"
#include "env/random.hpp"
#include "unit/sql/database.hpp"

using namespace ddb;
using test::run;
using test::script;

namespace {

// A key that is the tenant, a global id, a key that begins with the tenant, a global key of text, and none.
constexpr const char* shop_tables =
    "CREATE TABLE firm(id INTEGER PRIMARY KEY, n INT);"
    "CREATE TABLE orders(id INTEGER PRIMARY KEY, firm INT REFERENCES firm ON UPDATE CASCADE ON DELETE SET NULL, n INT UNIQUE);"
    "CREATE INDEX by_firm ON orders(firm, n DESC);"
    "CREATE TABLE line(id INT REFERENCES orders ON DELETE CASCADE, firm INT, n INT, PRIMARY KEY(firm, id)) WITHOUT ROWID;"
    "CREATE TABLE tag(id TEXT PRIMARY KEY, firm INT, n INT) WITHOUT ROWID;"
    "CREATE TABLE log(id INT, firm INT, n INT);"
    "INSERT INTO firm VALUES(1, 0), (2, 0), (3, 0); INSERT INTO orders VALUES(1, 2, 1), (2, 1, 2), (3, NULL, 3);"
    "INSERT INTO line VALUES(1, 2, 0), (2, 1, 0); INSERT INTO tag VALUES('1', 1, 0); INSERT INTO log VALUES(1, 2, 0), (2, 1, 0);";
constexpr const char* group_shop = "PRAGMA group_tables = 'shop(firm.id, orders.firm, line.firm, tag.firm, log.firm)'";
constexpr const char* spread_shop = "PRAGMA spread_tables = 'firm, orders, line, tag, log'";
constexpr const char* ungroup_shop = "PRAGMA ungroup_tables = 'firm, orders, line, tag, log'";

struct GroupedShop {
  GroupedShop() {
    stock.run("PRAGMA foreign_keys = ON");
    both(shop_tables);
  }

  void move(const std::string& pragma) const {
    const std::string said = run(*one, pragma);
    REQUIRE_MESSAGE(!said.contains("Error"), said);
  }
  void both(const std::string& sql) { REQUIRE_MESSAGE(script(*one, sql) == stock.script(sql), sql); }
  void compare() {
    for (const std::string table : {"firm", "orders", "line", "tag", "log"}) both("SELECT * FROM " + table + " ORDER BY 1, 2, n");
    REQUIRE(run(*one, "PRAGMA integrity_check") == "ok\n");
  }

  void write_at_random(Random& random) {
    constexpr const char* tables[] = {"orders", "orders", "line", "tag", "log"};
    constexpr const char* forms[] = {"INSERT INTO {0} VALUES({1}, {2}, {3})",
                                     "REPLACE INTO {0} VALUES({1}, {2}, {3})",
                                     "INSERT INTO {0} VALUES({1}, {2}, {3}) ON CONFLICT DO NOTHING",
                                     "UPDATE {0} SET firm = {2} WHERE id = {1}",
                                     "UPDATE {0} SET n = {3} WHERE firm = {2} AND id = {1}",
                                     "UPDATE {0} SET id = {1} WHERE n = {3}",
                                     "DELETE FROM {0} WHERE id = {1} AND firm IS {2}",
                                     "INSERT INTO firm VALUES({1}, 0)",
                                     "UPDATE firm SET id = {1} WHERE id = {2}",
                                     "DELETE FROM firm WHERE id = {3}"};
    const char* const table = tables[random.below(std::size(tables))];
    const uint64_t id = random.below(8), firm = random.below(4), n = random.below(20);
    const std::string sql =
        fmt::format(fmt::runtime(forms[random.below(std::size(forms))]), table, id, firm == 0 ? "NULL" : std::to_string(firm), n);
    const std::string said = run(*one, sql);
    REQUIRE_MESSAGE(said.empty() == stock.run(sql).empty(), sql << ": " << said);
  }

  /// The keys in groups that stay when the stores have cleared what is dropped.
  std::vector<Bytes> grouped_keys() {
    std::vector<Bytes> keys;
    for (const env::KeyValue& pair : database.kv.all())
      if (codec::is_stored_in_group(pair.key)) keys.push_back(pair.key);
    const auto dropped = database.meta.range(env::dropped_prefix, prefix_end(env::dropped_prefix)).value();
    for (const env::MetaEntry& entry : dropped.entries) {
      const env::KeySpan span = codec::decode<env::Dropped>(entry.value)->spans.front();
      std::erase_if(keys, [&](const Bytes& key) { return codec::contains(span, key); });
    }
    return keys;
  }

  /// Runs the statement at a gateway of its own, which dies before its write number `last`. False: it has finished before that.
  bool move_until(const char* pragma, int last, const std::function<void()>& meanwhile) {
    bool is_mover = true;
    const auto as_other = [&](const std::function<void()>& act) {
      is_mover = false;
      act();
      is_mover = true;
    };
    sql::CatalogOptions options;
    options.backfill_rows = 2;
    options.now = [&] { return database.meta.now(); };
    options.sleep = [&](Duration by) {
      database.meta.advance(by);
      as_other([&] { (void)database.catalog->tick(); });
    };
    auto gateway = sql::Catalog::open(database.meta, database.kv, options).value();
    database.meta.on_request = database.kv.on_request = [&](std::string_view request) -> Result<void> {
      if (is_mover && last >= 0 && (request == "txn" || request == "commit") && --last >= 0) as_other(meanwhile);
      return is_mover && last < 0 ? fail(Code::unavailable, "killed") : Result<void>{};
    };
    const std::string said = run(*sql::Session::open(database.kv, *gateway).value(), pragma);
    gateway.reset();
    database.meta.on_request = database.kv.on_request = nullptr;
    database.meta.advance(options.lease_ttl * 2);
    REQUIRE(database.catalog->tick());
    REQUIRE_MESSAGE((last < 0 || !said.contains("Error")), said);
    return last < 0;
  }

  test::Database database;
  test::Stock stock;
  std::unique_ptr<sql::Session> one = database.session();
};

}  // namespace

TEST_CASE_FIXTURE(GroupedShop, "GR4, GR5: rows and indexes of a tenant are stored together, and the others are listed") {
  const std::string listed = run(*one, group_shop);
  CHECK(listed == run(*one, "PRAGMA table_groups"));
  for (const char* line :
       {"shop|firm|id|rows|tenant|\n", "shop|orders|firm|index by_firm|tenant|\n", "|PRIMARY KEY (orders.id)|outside|two-phase",
        "|UNIQUE (orders.n)|outside|two-phase", "shop|log|firm|rows|tenant|a search by rowid"})
    CHECK_MESSAGE(listed.contains(line), listed);
  std::map<Bytes, int> by_tenant;
  for (const Bytes& key : grouped_keys()) ++by_tenant[Bytes{codec::tenant_prefix(key)}];
  std::string counts;
  for (const auto& [tenant, count] : by_tenant) counts += std::to_string(count);
  CHECK(counts == "2651");  // of NULL, 1, 2 and 3
  for (const char* sql :
       {"SELECT type, name, sql FROM sqlite_schema ORDER BY name", "PRAGMA index_list(orders)",
        "SELECT rowid, * FROM log ORDER BY rowid", "INSERT INTO orders VALUES(1, 3, 9)", "INSERT INTO orders VALUES(1, 2, 9)",
        "INSERT INTO orders VALUES(0, 3, 1)", "INSERT INTO tag VALUES('1', 2, 0)", "INSERT INTO log(rowid, firm) VALUES(1, 3)",
        "INSERT INTO line VALUES(9, 1, 0)", "INSERT INTO orders(firm) VALUES(1) RETURNING id",
        "INSERT OR IGNORE INTO orders(firm) VALUES(2), (3) RETURNING id",
        "INSERT INTO orders VALUES(2, 3, 7) ON CONFLICT(id) DO UPDATE SET firm = excluded.firm",
        "REPLACE INTO log(rowid, firm) VALUES(1, 3)", "SELECT max(id), min(id), sum(firm), count(*) FROM orders",
        "SELECT rowid FROM orders WHERE firm IS NULL"})
    both(sql);
  compare();
  const uint64_t version = database.catalog->schema()->version;
  move(group_shop);
  CHECK(database.catalog->schema()->version == version);
}

TEST_CASE_FIXTURE(GroupedShop, "GR6: a scan over tenants conflicts with writes to its own table alone") {
  const auto two = database.session();
  for (const char* layout : {group_shop, spread_shop}) {
    move(layout);
    for (const std::string table : {"log", "tag"}) {
      script(*one, "BEGIN; SELECT count(*) FROM tag; UPDATE firm SET n = n + 1 WHERE id = 1");
      REQUIRE(run(*two, "INSERT INTO " + table + " SELECT count(*) + 1, 7, 0 FROM tag").empty());
      database.kv.reset_counters();
      CHECK(run(*one, "COMMIT").empty() == (table == "log"));
      CHECK(database.kv.counters().commits == 1);
    }
  }
}

TEST_CASE_FIXTURE(GroupedShop, "GR7: changes of the schema keep the group, and DROP clears only its own keys") {
  move(group_shop);
  both(
      "ALTER TABLE orders ADD COLUMN c DEFAULT 5; ALTER TABLE orders RENAME COLUMN firm TO owner; ALTER TABLE orders RENAME TO "
      "sale;"
      "CREATE INDEX by_c ON sale(owner, c); CREATE INDEX by_n ON log(firm, n); DROP INDEX by_firm; ALTER TABLE sale RENAME TO "
      "orders");
  CHECK(run(*one, "ALTER TABLE tag DROP COLUMN firm").contains("column firm is the tenant of table tag in group shop"));
  CHECK(run(*one, "ALTER TABLE log ADD PRIMARY KEY(id)").empty());
  both(
      "BEGIN; CREATE TABLE new_tag(id TEXT PRIMARY KEY, firm INT, n INT); INSERT INTO new_tag SELECT * FROM tag; DROP TABLE tag;"
      "ALTER TABLE new_tag RENAME TO tag; COMMIT");
  compare();
  CHECK(grouped_keys().size() == 16);
  both("DROP TABLE log");
  CHECK(grouped_keys().size() == 12);
  move("PRAGMA ungroup_tables = 'firm, orders, line, tag'");
  CHECK(grouped_keys().empty());
  CHECK(run(*one, "PRAGMA table_groups").empty());
}

TEST_CASE_FIXTURE(GroupedShop, "GR4: a bad request for a group changes nothing") {
  script(*one, "CREATE VIRTUAL TABLE words USING fts5(body); CREATE TABLE made(a INT, b INT AS (a))");
  const uint64_t version = database.catalog->schema()->version;
  for (const auto& [value, words] :
       std::vector<std::pair<std::string, std::string>>{{"", "takes a name"},
                                                        {"g()", "takes a name"},
                                                        {"g(firm)", "takes a name"},
                                                        {"g(firm.id,)", "takes a name"},
                                                        {"g(firm.id); x", "takes a name"},
                                                        {"g(firm.id, none.id)", "no such table: none"},
                                                        {"g(firm.x)", "no such column: firm.x"},
                                                        {"g(log.id, LOG.n)", "named twice"},
                                                        {"g(firm.id, tag.id)", "differ in type"},
                                                        {"g(words.body)", "full-text table"},
                                                        {"g(made.b)", "generated column"}})
    CHECK_MESSAGE(run(*one, "PRAGMA group_tables = '" + value + "'").contains(words), value);
  CHECK(script(*one, "BEGIN; PRAGMA spread_tables = log; ROLLBACK").empty());
  CHECK(script(*database.session(), "PRAGMA query_only = ON; PRAGMA spread_tables = log").contains("Error"));
  CHECK(database.catalog->schema()->version == version);
  REQUIRE(run(*one, "INSERT INTO log VALUES(9, zeroblob(70000), 0)").empty());
  CHECK(run(*one, group_shop).contains("a key of table log takes"));
  CHECK(run(*one, "PRAGMA table_groups").empty());
  CHECK(grouped_keys().empty());
  CHECK(script(*one, "BEGIN; PRAGMA spread_tables = log; COMMIT; PRAGMA table_groups").contains("|log||rows|bucket|"));
}

TEST_CASE("GR9: a move beside writers that dies before any of its writes is finished, or undone, by another gateway") {
  const std::pair<const char*, const char*> moves[] = {
      {ungroup_shop, group_shop}, {group_shop, spread_shop}, {group_shop, ungroup_shop}};
  for (const auto& [from, to] : moves) {
    int last = 0;
    for (bool died = true; died; ++last) {
      CAPTURE(last);
      Random random{static_cast<uint64_t>(last) + 1};
      GroupedShop shop;
      shop.move(from);
      died = shop.move_until(to, last, [&] { shop.write_at_random(random); });
      for (int i = 0; i < 10; ++i) shop.write_at_random(random);
      shop.compare();
      if (run(*shop.one, "PRAGMA table_groups").contains("second copy"))
        CHECK(script(*shop.one, "BEGIN; ALTER TABLE log ADD COLUMN x; COMMIT").contains("is joining or leaving a group"));
      const char* const goal = random.one_in(2) ? from : to;
      shop.move(goal);
      shop.compare();
      CHECK_FALSE(run(*shop.one, "PRAGMA table_groups").contains("second copy"));
      CHECK(shop.grouped_keys().empty() == (goal == ungroup_shop));
    }
    CHECK(last > 10);
  }
}

TEST_CASE_FIXTURE(GroupedShop, "GR9: a rowid that was given within another gateway's block is not drawn in the group") {
  {
    const auto other = test::gateway(database);
    REQUIRE(run(*sql::Session::open(database.kv, *other).value(), "INSERT INTO log(rowid, firm) VALUES(3, 1)").empty());
  }
  move(group_shop);
  CHECK(script(*one, "INSERT INTO log(firm) VALUES(2); SELECT count(DISTINCT rowid) FROM log") == "4\n");
}

TEST_CASE_FIXTURE(GroupedShop, "GR6, GR12: queries over many tenants or all buckets keep their order, in few requests") {
  both(
      "CREATE TABLE event(id INTEGER PRIMARY KEY, at INT, who INT); CREATE INDEX by_time ON event(at DESC);"
      "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 3000) INSERT INTO event SELECT i, i / 3, i * 7 % "
      "1000 FROM n");
  for (const char* layout : {"PRAGMA group_tables = 'g(event.who, log.firm)'", "PRAGMA spread_tables = event"}) {
    move(layout);
    for (const char* sql :
         {"SELECT * FROM event ORDER BY id", "SELECT id FROM event WHERE id < 2900 ORDER BY id DESC LIMIT 700",
          "SELECT max(id) FROM event", "SELECT * FROM event WHERE at BETWEEN 10 AND 400 ORDER BY at DESC, id",
          "SELECT count(*), sum(who) FROM event", "SELECT who, sum(id) FROM event GROUP BY who",
          "SELECT id FROM event ORDER BY who DESC, id LIMIT 20", "SELECT sum(b.at) FROM event a JOIN event b ON b.id = a.who"}) {
      database.kv.reset_counters();
      both(sql);
      CHECK_MESSAGE(database.kv.counters().reads() <= 20, sql);
    }
    CHECK(script(*one, "ANALYZE event; PRAGMA statistics(event)").contains("3000"));
  }
}
