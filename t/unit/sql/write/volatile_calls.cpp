// Statements that call a volatile function, on a session and on stock SQLite: they have the same results, and make the same calls (BI6, ST4).
// SQLite does not define the order of calls, nor which of several plans it takes. So a result depends only on how often the function had
// the same arguments before, and each statement has one sensible plan. DDB_SEED=N begins there, DDB_CALL_SEEDS=N goes on for longer.
#include "sql/condition/volatile_calls.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sqlite3.h>

#include <algorithm>
#include <map>

#include "env/random.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/write/dry_pass.hpp"
#include "unit/sql/database.hpp"
#include "unit/support/setting.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

/// die(place, argument): from 0 to 7.
class CountingDie {
 public:
  explicit CountingDie(uint64_t seed) : seed_{seed} {}

  void add_to(sqlite3* db) {
    sql::declare_volatile("die");
    sqlite3_create_function(db, "die", 2, SQLITE_UTF8, this, roll, nullptr, nullptr);
  }
  /// As the library for SQLite's programs does.
  void begin_pass(sql::TriggerPass pass) { is_dry_pass_ = pass == sql::TriggerPass::dry; }
  std::string take_calls() { return ++seed_, fmt::format("{}", std::exchange(calls_, {})); }

 private:
  static void roll(sqlite3_context* context, int, sqlite3_value** values) {
    auto& self = *static_cast<CountingDie*>(sqlite3_user_data(context));
    if (self.is_dry_pass_) return sql::set_error(context, sql::end_of_dry_pass());
    const std::pair arguments{sqlite3_value_int(values[0]), sqlite3_value_int(values[1])};
    uint64_t seed = self.seed_;
    for (const int part : {arguments.first, arguments.second, self.calls_[arguments]++}) seed = Random{seed + part}.next();
    sqlite3_result_int(context, static_cast<int>(seed % 8));
  }

  uint64_t seed_;
  bool is_dry_pass_ = false;
  std::map<std::pair<int, int>, int> calls_;
};

class DicePair {
 public:
  explicit DicePair(uint64_t seed) : seed_{seed}, our_die_{seed << 20}, their_die_{seed << 20} {
    their_die_.add_to(stock_.get());
    session_ = database_.session({.extend = [this](sqlite3* db) { return our_die_.add_to(db), Result<void>{}; },
                                  .triggers_run = [this](sql::TriggerPass pass) { our_die_.begin_pass(pass); }});
    run(*session_, "PRAGMA foreign_keys = ON");
  }

  bool same(const std::string& text) {
    std::string ours = sorted_lines(run(*session_, text)), theirs = sorted_lines(stock_.run(text));
    const bool is_refused = theirs.contains("constraint failed");  // the two may have come to different rows by then
    const std::string our_calls = our_die_.take_calls(), their_calls = their_die_.take_calls();
    if (!is_refused) ours += fmt::format("changes {}, calls {}", session_->changes(), our_calls);
    if (!is_refused) theirs += fmt::format("changes {}, calls {}", stock_.changes(), their_calls);
    const bool is_known = !theirs.starts_with("Error") || is_refused;
    const bool agree = is_refused ? ours.contains("constraint failed") : ours == theirs;
    if (!agree || !is_known)
      FAIL_CHECK("seed " << seed_ << "\n" << last_ << "\n" << text << "\n-- ddb:\n" << ours << "\n-- sqlite3:\n" << theirs);
    if (!text.starts_with("SELECT * FROM")) last_ = text;
    return agree;
  }
  void prepare(const std::string& statements) {
    REQUIRE(stock_.script(statements) == "");
    REQUIRE(script(*session_, statements) == "");
    our_die_.take_calls(), their_die_.take_calls();
  }
  sql::Session& session() { return *session_; }
  Database& database() { return database_; }

 private:
  static std::string sorted_lines(const std::string& text) {
    std::vector<std::string> lines;
    for (size_t at = 0; at < text.size(); at += lines.back().size() + 1)
      lines.push_back(text.substr(at, text.find('\n', at) - at));
    std::ranges::sort(lines);
    return fmt::format("{}\n", fmt::join(lines, "\n"));
  }

  const uint64_t seed_;
  CountingDie our_die_, their_die_;
  Database database_;
  Stock stock_;
  std::unique_ptr<sql::Session> session_;
  std::string last_;
};

/// Of table item, which has keys on id, a, b and d.
constexpr const char* die_conditions[] = {
    "die(1, item.id) % 2",
    "die(1, c) > 2 AND die(2, item.id) > 2",
    "item.id = die(1, 0)",
    "item.id = die(1, 0) || ''",
    "item.id > die(1, 0)",
    "item.id IN (die(1, 0), die(2, 0), NULL)",
    "item.id BETWEEN die(1, 0) AND 6",
    "a = die(1, 0)",
    "die(1, 0) = a",
    "(a) IS nullif(die(1, 0), 3)",
    "a <= die(1, 0) + 0.5",
    "a >= die(1, 0) % 2 AND a < die(2, 0) + 3",
    "a BETWEEN die(1, 0) % 2 AND die(2, 0) + 2",
    "a IN (die(1, 0), die(2, 0))",
    "a = die(1, 0) OR a = die(2, 0)",
    "a = die(1, 0) OR b = die(2, 0)",
    "a = die(1, 0) AND die(2, item.id) > 1",
    "unlikely(a = die(1, 0))",
    "b = die(1, 0)",
    "b = CAST(die(1, 0) AS TEXT)",
    "b >= die(1, 0)",
    "b IN (die(1, 0), die(2, 0) || '')",
    "d = die(1, 0)",
    "d = die(1, 0) || ''",
    "d < die(1, 0)",
    "c = die(1, 0) % 3",
    "c > die(1, 0) % 3",
    "c <> die(1, 0) % 3",
    "c IS NOT die(1, 0) % 3",
    "c IN (die(1, 0), die(2, 0))",
    "c BETWEEN die(1, 0) - 4 AND 2",
    "item.id > 2 AND c < die(1, 0)",
    "NOT c = die(1, 0)",
    "c + 0 = die(1, 0)",
    "b LIKE die(1, item.id) || '%'",
    "item.id IN (SELECT ref FROM other WHERE die(1, other.id) % 2)",
    "item.id IN (SELECT ref FROM other ORDER BY die(1, other.id), other.id LIMIT 3)",
    "b = (SELECT note FROM other ORDER BY die(1, other.id), other.id LIMIT 1)",
    "item.id IN (SELECT ref FROM lucky)",
    "item.id IN (SELECT ref FROM by_key)",
    "EXISTS (SELECT 1 FROM other WHERE other.id = die(1, item.id))",
    "(SELECT count(*) FROM other WHERE other.ref = die(1, item.id)) > 0",
};

/// A trigger can have them. @ stands for a condition.
constexpr const char* die_changes[] = {
    "UPDATE item SET c = c + 1 WHERE @",
    "UPDATE item SET a = die(8, item.id), d = c WHERE @",
    "UPDATE OR IGNORE item SET b = 'x' || item.id || die(8, item.id) WHERE @",
    "UPDATE item SET c = one.x + die(8, item.id), d = one.y FROM (SELECT 5 AS x, x'00ff' AS y) AS one WHERE @",
    ("UPDATE item SET (c, d) = (SELECT ref, note FROM other WHERE other.id > item.id + 2 ORDER BY ref, other.id), (a, parent) = "
     "(one.x, NULL) "
     "FROM (SELECT 5 AS x) AS one WHERE @"),
    "UPDATE item SET c = other.ref + die(8, item.id) FROM other WHERE other.id = item.id AND die(1, other.id + item.id) % 2",
    ("UPDATE item SET c = few.roll FROM (SELECT id, die(1, id) AS roll FROM other ORDER BY 2, 1 LIMIT 3) AS few WHERE few.id = "
     "item.id"),
    "DELETE FROM item WHERE @",
    "INSERT INTO log SELECT item.id FROM item WHERE @",
    ("INSERT INTO item(id, a) VALUES (die(1, 0) + 4, die(2, 0)) ON CONFLICT(id) DO UPDATE SET c = die(3, excluded.a) WHERE "
     "die(4, "
     "0) > 1"),
    "INSERT OR REPLACE INTO other VALUES (die(1, 0) + 4, die(2, 0), 'new')",
    "INSERT OR IGNORE INTO other VALUES (die(1, 0) + 4, 1, 'one'), (die(2, 0) + 4, 2, 'two')",
    "INSERT INTO other SELECT die(1, item.id) + 4, 0, '' FROM item WHERE item.id = 2 ON CONFLICT DO UPDATE SET ref = die(2, 0)",
    "INSERT INTO other VALUES (die(1, 0) + 7, 1, 'plain')",
    "REPLACE INTO rolled(id, n) VALUES (9, die(1, 0))",
    "UPDATE rolled SET n = n + 1 WHERE id = die(1, 0)",
};

constexpr const char* die_statements[] = {
    "SELECT item.id FROM item WHERE @",
    "SELECT count(*), sum(c), max(a) FROM item WHERE @",
    "SELECT c, count(*) FROM item WHERE @ GROUP BY c",
    "SELECT item.id FROM item WHERE @ ORDER BY c + 0, item.id + 0 LIMIT 2",
    "SELECT other.id, item.id FROM other CROSS JOIN item ON a = die(1, other.id)",
    "SELECT other.id, item.id FROM other LEFT JOIN item ON b = die(1, other.id)",
    "SELECT other.id, item.id FROM other CROSS JOIN item ON item.id > die(1, other.id)",
    ("SELECT o.id, item.id FROM other AS o CROSS JOIN item ON b = (SELECT note FROM other WHERE id > o.id ORDER BY die(1, id), "
     "id "
     "LIMIT 1)"),
    "SELECT item.id FROM (SELECT die(1, id) AS roll FROM other) AS rolls CROSS JOIN item ON a = rolls.roll",
    "WITH rolls(roll) AS (SELECT die(1, id) FROM other) SELECT item.id FROM rolls CROSS JOIN item ON b = roll",
    "SELECT id FROM item WHERE (id, c) = (die(1, 0), 1)",
    "SELECT id FROM item WHERE id >= die(1, 0) ORDER BY id LIMIT 1",
    "SELECT ref FROM by_key WHERE NULL IS NULL OR ref = 1",
    "SELECT id FROM named WHERE (1 IS NULL OR 2 > 1)",
    "SELECT id FROM item ORDER BY id LIMIT die(1, 0)",
    "UPDATE words SET body = 'word again' WHERE words MATCH 'word' AND die(1, rowid) % 2",
    "UPDATE item SET c = 9 WHERE @ RETURNING item.id, die(8, item.id)",
    "DELETE FROM item WHERE @ RETURNING id, die(8, id)",
    ("WITH few AS MATERIALIZED (SELECT id, die(1, id) AS roll FROM other ORDER BY 2, 1 LIMIT 3) "
     "UPDATE item SET c = (SELECT roll FROM few WHERE few.id = item.id) WHERE id IN (SELECT id FROM few)"),
    ("WITH few AS MATERIALIZED (SELECT id, die(1, id) AS roll, note FROM other ORDER BY 2, 1 LIMIT 3) DELETE FROM item "
     "WHERE id IN (SELECT id FROM few) RETURNING id, (SELECT roll || (note = 3) FROM few WHERE few.id = item.id)"),
    ("WITH few(id, roll) AS MATERIALIZED (SELECT id, die(1, id) FROM other ORDER BY 2, 1 LIMIT 3) UPDATE item SET c = few.roll "
     "FROM few WHERE few.id = item.id RETURNING c, (SELECT sum(roll) FROM few)"),
    "UPDATE shown SET c = 7 WHERE a = die(1, 0)",
    "DELETE FROM shown WHERE die(1, id) % 2",
};

/// Only some builds of SQLite take them.
constexpr const char* die_limited_changes[] = {
    "DELETE FROM item WHERE @ ORDER BY c + 0, item.id + 0 LIMIT 2",
    "DELETE FROM item ORDER BY die(1, id), id LIMIT 2",
    "DELETE FROM item ORDER BY id LIMIT 1",
    "UPDATE item SET c = die(8, id) ORDER BY id DESC LIMIT die(1, 0)",
};

std::string die_schema(Random& random) {
  static constexpr std::pair<const char*, const char*> keys[] = {
      {"INTEGER PRIMARY KEY", ""}, {"INT PRIMARY KEY", ""}, {"INT PRIMARY KEY", "WITHOUT ROWID"}};
  static constexpr const char* actions[] = {"", "REFERENCES item ON DELETE SET NULL", "REFERENCES item ON DELETE CASCADE"};
  const auto& [key, kind] = keys[random.below(3)];
  return fmt::format(R"(
    CREATE TABLE item(id {}, a INT, b TEXT UNIQUE, c INT, d, parent INT {}) {};
    CREATE INDEX item_a ON item(a); CREATE INDEX item_d ON item(d);
    CREATE TABLE other(id INTEGER PRIMARY KEY, ref INT, note TEXT); CREATE INDEX other_ref ON other(ref);
    CREATE TABLE rolled(id INTEGER PRIMARY KEY, n, m DEFAULT (die(7, 0)) UNIQUE);
    CREATE TABLE log(what); CREATE TABLE go(id INTEGER PRIMARY KEY);
    CREATE VIRTUAL TABLE words USING fts5(body);
    CREATE VIEW lucky AS SELECT ref FROM other WHERE die(5, id) % 2;
    CREATE VIEW by_key(ref) AS SELECT id FROM other WHERE ref = die(5, 0);
    CREATE VIEW named AS SELECT id, b FROM item WHERE a = die(5, 0);
    CREATE VIEW shown AS SELECT id, a, c FROM item;
    CREATE TRIGGER shown_update INSTEAD OF UPDATE ON shown BEGIN UPDATE item SET c = new.c WHERE id = old.id AND die(2, id) % 2; END;
    CREATE TRIGGER shown_delete INSTEAD OF DELETE ON shown BEGIN DELETE FROM other WHERE ref = die(2, old.id); END;
    {})",
                     key, actions[random.below(3)], kind,
                     random.one_in(2) ? ""
                                      : "CREATE TRIGGER gone AFTER DELETE ON item BEGIN "
                                        "DELETE FROM other WHERE id = old.id AND die(9, old.id) % 2; END;");
}

std::string die_rows(Random& random) {
  std::string items, others;
  for (int id = 0; id < 8; ++id) {
    const auto some = [&] { return random.one_in(8) ? std::string{"NULL"} : std::to_string(random.below(8)); };
    const std::string a = some(), d = random.one_in(3) ? "'" + some() + "'" : some();
    items +=
        fmt::format(", ({0}, {1}, '{2}', {3}, {4}, {5})", id, a, 7 - id, id % 3, d, id > 5 ? std::to_string(id - 6) : "NULL");
    others += fmt::format(", ({}, {}, '{}')", id, some(), id * 3 % 8);
  }
  return fmt::format(
      "DELETE FROM item; DELETE FROM other; DELETE FROM log; DELETE FROM words; DELETE FROM rolled; INSERT INTO item VALUES {}; "
      "INSERT INTO other VALUES {}; INSERT INTO words(rowid, body) SELECT id, 'word ' || id FROM other;"
      "INSERT INTO rolled SELECT id, id, id + 4 FROM other;",
      items.substr(1), others.substr(1));
}

template <size_t N>
std::string die_statement(Random& random, const char* const (&forms)[N]) {
  std::string text = forms[random.below(N)];
  if (const size_t at = text.find('@'); at != text.npos)
    text.replace(at, 1, die_conditions[random.below(std::size(die_conditions))]);
  return text;
}

void run_dice(uint64_t seed) {
  Random random{seed};
  DicePair both{seed};
  both.prepare(die_schema(random));
  const bool takes_limits = sqlite3_compileoption_used("ENABLE_UPDATE_DELETE_LIMIT") != 0;
  bool has_deleted = false;
  for (int i = 0; i < 40; ++i) {
    // SQLite evaluates an upper bound only once it has found a row.
    if (i % 4 == 0 || has_deleted) both.prepare(die_rows(random));
    const uint64_t kind = random.below(takes_limits ? 10 : 9);
    std::string text = kind < 3   ? die_statement(random, die_statements)
                       : kind < 9 ? die_statement(random, die_changes)
                                  : die_statement(random, die_limited_changes);
    if (kind >= 6 && kind < 9) {
      // The first statement leaves rows in the stage that the second one does not choose.
      both.prepare(
          fmt::format("DELETE FROM go; DROP TRIGGER IF EXISTS goes; CREATE TRIGGER goes AFTER INSERT ON go BEGIN "
                      "UPDATE item SET c = c WHERE id % 2; {}; END;",
                      text));
      text.insert(0, "INSERT INTO go VALUES (1) -- ");
    }
    has_deleted = text.contains("DELETE FROM item");
    if (!both.same(text)) return;
    for (const char* table : {"item", "other", "log", "rolled", "words"})
      if (!both.same(std::string{"SELECT * FROM "} + table)) return;
  }
}

}  // namespace

TEST_CASE("volatile functions: random statements call them as stock SQLite does (BI6, ST4)") {
  const uint64_t first = setting("DDB_SEED", 1);
  for (uint64_t seed = first; seed < first + setting("DDB_CALL_SEEDS", 30); ++seed) run_dice(seed);
}

TEST_CASE("volatile functions: a change in pieces chooses its rows once (ST4)") {
  DicePair both{1};
  both.prepare(
      "CREATE TABLE t(id INTEGER PRIMARY KEY, n); "
      "WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 6000) INSERT INTO t SELECT i, 0 FROM s;");
  for (const char* text : {"UPDATE t SET n = 1 WHERE die(1, id) > 0", "DELETE FROM t WHERE die(1, id) > 0", "SELECT * FROM t"})
    CHECK(both.same(text));
}

TEST_CASE("volatile functions: keys that are no rowids name the chosen rows (ST4)") {
  DicePair both{2};
  both.prepare(
      "CREATE TABLE t(name TEXT COLLATE NOCASE, part, n, PRIMARY KEY(name COLLATE BINARY, part)) WITHOUT ROWID; CREATE TABLE "
      "go(x);"
      "INSERT INTO t VALUES ('a', 1, 1), ('A', 1, 2), ('a', '1', 3), ('A', x'31', 4), ('b', 1.5, 5), ('B', 1.5, 6);"
      "CREATE TRIGGER goes AFTER INSERT ON go BEGIN UPDATE t SET n = n; UPDATE t SET n = n + 10 WHERE die(1, n) % 2;"
      "UPDATE t SET n = n + one.x FROM (SELECT 100 AS x) AS one WHERE die(2, n) % 2; END;");
  for (int i = 0; i < 5; ++i) CHECK((both.same("INSERT INTO go VALUES (1)") && both.same("SELECT name, quote(part), n FROM t")));
}

TEST_CASE("volatile functions: random() picks one row by a key, and costs no more requests") {
  Database database;
  const auto session = database.session();
  script(
      *session,
      "CREATE TABLE t(id INTEGER PRIMARY KEY, name TEXT UNIQUE); "
      "WITH RECURSIVE s(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM s WHERE i < 499) INSERT INTO t SELECT i, 'n' || i FROM s;");
  const auto reads = [&](const std::string& number) {
    database.kv.reset_counters();
    CHECK(run(*session, "SELECT count(*) FROM t WHERE name = 'n' || " + number) == "1\n");
    return database.kv.counters().reads();
  };
  reads("7");  // statistics
  for (int i = 0; i < 10; ++i) CHECK(reads("abs(random() % 500)") <= reads("abs(7)"));
  script(*session,
         "CREATE VIRTUAL TABLE words USING fts5(body); INSERT INTO words(rowid, body) SELECT id, 'word' FROM t WHERE id < 9");
  for (const std::string source : {"words", "words('word')"})
    CHECK(run(*session, "SELECT count(*) FROM t CROSS JOIN " + source +
                            " ON words.rowid = abs(random() % 9) || '' WHERE id < 20") == "20\n");
}

TEST_CASE("volatile functions: a CHECK does not keep a stored row out of the stage") {
  Database database;
  const auto session = database.session();
  script(*session,
         "CREATE TABLE t(id INTEGER PRIMARY KEY, CHECK (random() % 2)); "
         "WITH RECURSIVE s(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM s WHERE i < 99) INSERT OR IGNORE INTO t SELECT i FROM s;");
  CHECK(script(*session, "DELETE FROM t WHERE id >= 0; SELECT count(*) FROM t") == "0\n");
}

TEST_CASE("volatile functions: set_new() sees the value that is written") {
  Database database;
  const auto session = database.session();
  REQUIRE(script(*session,
                 "CREATE TABLE t(id INTEGER PRIMARY KEY, a DEFAULT (random()), b, c, d);"
                 "CREATE TRIGGER i BEFORE INSERT ON t BEGIN SELECT set_new('b', NEW.a), set_new('c', random()); SELECT "
                 "set_new('d', NEW.c); END;"
                 "CREATE TRIGGER u BEFORE UPDATE ON t BEGIN SELECT set_new('b', NEW.a), set_new('c', random()); SELECT "
                 "set_new('d', NEW.c); END;") == "");
  for (const char* change : {"INSERT INTO t(id) VALUES (1), (2), (3)", "REPLACE INTO t(id, a) SELECT id, random() FROM t",
                             "UPDATE t SET a = random()", "UPDATE t AS x SET a = random() FROM t AS y WHERE y.id = x.id",
                             "INSERT INTO t(id) VALUES (1), (2), (3) ON CONFLICT DO UPDATE SET a = random() / 2 + excluded.id"}) {
    CHECK(run(*session, change) == "");
    CHECK_MESSAGE(run(*session, "SELECT count(DISTINCT a), count(DISTINCT c) FROM t WHERE a = b AND c = d") == "3|3\n", change);
  }
}

TEST_CASE("volatile functions: an upsert gives each sequence's numbers to its own calls") {
  Database database;
  const auto session = database.session();
  for (const char* name : {"low", "high"})
    REQUIRE(run(*session, sql::Sequence{.start = *name == 'l' ? 1 : 1000}.create_text(name)) == "");
  CHECK(script(*session,
               "CREATE TABLE t(name UNIQUE, n DEFAULT (nextval('low')), later); INSERT INTO t(name) VALUES ('a');"
               "INSERT INTO t(name) VALUES ('a'), ('b') ON CONFLICT DO UPDATE SET later = nextval('high'); SELECT * FROM t") ==
        "a|1|1000\nb|3|\n");
}

TEST_CASE("volatile functions: names of columns and errors are those of the user's text") {
  DicePair both{3};
  both.prepare("CREATE TABLE t(id INTEGER PRIMARY KEY, n)");
  Rows rows;
  REQUIRE(both.session().execute("SELECT (SELECT n FROM t WHERE n = die(1, 0))", {}, rows));
  CHECK(rows.names.at(0).name == "(SELECT n FROM t WHERE n = die(1, 0))");
  const sql::SqlError error = error_of(both.session(), "DELETE FROM t WHERE die(1, 0) AND nothing_there");
  CHECK(error.error.message == "no such column: nothing_there");
  CHECK(error.position.value_or(sql::Position{}).offset == 34);
  CHECK(run(both.session(), "UPDATE t SET (id, n) = (SELECT 1, 2, 3) FROM t AS u WHERE die(1, 0)").contains("assigned 3 values"));
  CHECK(run(both.session(), "SELECT \"$volatile\"(n, 1) FROM t").contains("is reserved"));
}
