// Statements by key beside the ordinary path: two databases get the same statements, one of them in a form that is not recognized.
#include <doctest/doctest.h>
#include <fmt/format.h>
#include <sqlite3.h>

#include <cmath>
#include <random>

#include "database.hpp"
#include "sql/write/plain_stage.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

using KeyValues = std::vector<codec::Value>;

std::string in_ordinary_form(std::string text) {
  if (text.starts_with("INSERT")) return text.insert(sizeof "INSERT", "OR ABORT ");
  return text.insert(text.find(" WHERE ") + sizeof " WHERE", "1 AND ");
}

std::string with_class(const codec::Value& value) {
  const auto* const real = std::get_if<double>(&value);
  return std::to_string(value.index()) + (real != nullptr && std::signbit(*real) ? "-:" : ":") + to_text(codec::to_view(value));
}

/// A database that tells all that a statement has done.
struct Observed {
  Observed() {
    database.kv.on_request = [this](const char* request) { return requests += request, fault ? fault() : Result<void>{}; };
  }

  Result<void> watch(sqlite3* db) {
    const auto ran = [](unsigned, void* self, void* statement, void*) {
      const std::string_view text = sqlite3_sql(static_cast<sqlite3_stmt*>(statement));
      static_cast<Observed*>(self)->ordinary |=
          (text.contains(" FROM ") && !text.contains("$one_row")) || text.contains("$w\" AS");
      return 0;
    };
    const auto count = [](sqlite3_context* context, int, sqlite3_value**) {
      sqlite3_result_int(context, ++static_cast<Observed*>(sqlite3_user_data(context))->calls);
    };
    sqlite3_trace_v2(db, SQLITE_TRACE_STMT, ran, this);
    sqlite3_create_function_v2(db, "counted", 0, SQLITE_UTF8, this, count, nullptr, nullptr, nullptr);
    return {};
  }

  std::string run(const std::string& text, const KeyValues& values) {
    std::vector<sql::Parameter> parameters;
    for (const codec::Value& value : values) parameters.push_back({.name = {}, .value = value});
    Rows rows;
    requests.clear();
    ordinary = false;
    database.kv.reset_counters();
    const auto done = session->execute(text, parameters, rows);
    std::string said =
        done ? done->tag + " " + std::to_string(done->changes) : done.error().sqlstate + " " + done.error().error.message;
    for (const auto& column : rows.names) said += " " + column.name + ":" + column.declared_type;
    for (const auto& row : rows.rows)
      for (const codec::Value& value : row) said += " " + with_class(value);
    const auto asked = database.kv.counters();
    for (const int64_t number :
         {session->changes(), session->total_changes(), session->last_insert_rowid(), int64_t{calls},
          static_cast<int64_t>(asked.updates), static_cast<int64_t>(asked.nows), int64_t{session->in_transaction()}})
      said += "," + std::to_string(number);
    return said + " " + requests;
  }

  Database database;
  std::string requests;
  std::function<Result<void>()> fault;
  bool ordinary = false;  // SQLite has run a statement on a read table or a stage
  int calls = 0;
  std::unique_ptr<sql::Session> session = database.session({.extend = [this](sqlite3* db) { return watch(db); }});
};

struct BothPaths {
  void setup(std::string_view text) {
    for (Observed* side : {&short_path, &long_path}) REQUIRE(script(*side->session, text) == "");
  }

  /// True: it took the short path.
  bool same(const std::string& text, const KeyValues& values = {}) {
    said = short_path.run(text, values);
    const std::string expected = long_path.run(in_ordinary_form(text), values);
    std::string given;
    for (const codec::Value& value : values) given += " " + with_class(value);
    INFO(text, given);
    REQUIRE(said == expected);
    REQUIRE(long_path.ordinary);
    REQUIRE((short_path.database.kv.all() == long_path.database.kv.all()));
    return !short_path.ordinary;
  }

  Observed short_path;
  Observed long_path;
  std::string said;
};

KeyValues values_of_all_kinds() {
  KeyValues all{codec::Value{}, codec::Blob{"1"}, codec::Blob{}, std::string{"1\0a", 3}};
  for (const int64_t integer : {int64_t{0}, int64_t{1}, int64_t{-7}, (int64_t{1} << 62) + 1, INT64_MIN})
    all.emplace_back(integer);
  for (const double real : {1.0, 1.5, -0.0, 1e18, 0x1p63, -0x1p63, HUGE_VAL}) all.emplace_back(real);
  for (const char* text :
       {"", "a", "1", " 1 ", "1.0", "1e2", "1e-2", "-0.0", "1.5", "e", "0x1", "2024-01-02", "9223372036854775808"})
    all.emplace_back(std::string{text});
  return all;
}

/// A run that finds such a text among numbers leaves the row to the ordinary path, which reads it again (BK2).
bool may_be_converted(const codec::Value& value) {
  return std::holds_alternative<std::string>(value) && !sql::stays_under(sql::Affinity::numeric, codec::to_view(value));
}

}  // namespace

TEST_CASE_FIXTURE(BothPaths, "BK1: by key, every kind of value is stored as the ordinary path stores it") {
  setup("CREATE TABLE t (id INTEGER PRIMARY KEY, i int, r real, n numeric, x text, b); INSERT INTO t (id) VALUES (1);");
  for (const codec::Value& value : values_of_all_kinds()) {
    CHECK(same("INSERT INTO t (i, r, n, x, b) VALUES (?1, ?1, ?1, ?1, ?1) RETURNING id, i, n, x, b", {value}));
    CHECK(same("INSERT INTO t (id) VALUES (?)", {value}));
    setup("REPLACE INTO t (id) VALUES (1);");
    CHECK(same("UPDATE t SET i = ?1, r = ?1, n = ?1, x = ?1, b = ?1 WHERE id = 1 RETURNING i, n, x, b", {value}));
    CHECK(same("SELECT * FROM t WHERE id = 1"));
    if (!may_be_converted(value)) CHECK(same("UPDATE t SET i = 1 WHERE id = 1 RETURNING r"));
  }
}

TEST_CASE_FIXTURE(BothPaths, "BK2: by key, every kind of value finds the row that the ordinary path finds") {
  for (const std::string type : {"INTEGER", "int", "real", "text", "blob", "text COLLATE nocase"}) {
    setup("DROP TABLE IF EXISTS t; CREATE TABLE t (k " + type + " PRIMARY KEY, v);");
    for (const codec::Value& value : values_of_all_kinds()) same("INSERT INTO t VALUES (?1, ?1)", {value});
    int short_ones = 0;
    for (const codec::Value& value : values_of_all_kinds()) short_ones += same("SELECT k, v FROM t WHERE k = ?", {value}) ? 1 : 0;
    CHECK((short_ones == 0) == type.contains("nocase"));
  }
}

TEST_CASE_FIXTURE(BothPaths, "BK1: random statements by key, with indexes, foreign keys, transactions and savepoints") {
  setup(
      "CREATE TABLE p (id INTEGER PRIMARY KEY AUTOINCREMENT, u int UNIQUE, n int NOT NULL DEFAULT (2 + 3), s text DEFAULT 'd');"
      "CREATE TABLE c (a text, b int, p REFERENCES p, u REFERENCES p (u) DEFERRABLE INITIALLY DEFERRED, v, PRIMARY KEY (b DESC, "
      "a));"
      "CREATE TABLE w (k int PRIMARY KEY, v NOT NULL) WITHOUT ROWID; CREATE INDEX cv ON c (v); CREATE INDEX wv ON w (v + 1);"
      "INSERT INTO w VALUES (1, 1), (2, 2); ALTER TABLE w ADD COLUMN later real DEFAULT 4;");
  const std::vector<std::string> statements{
      "INSERT INTO p (id, u) VALUES (?1, ?2) RETURNING id, n AS m",
      "INSERT INTO p (s, n, u) VALUES (counted(), ?1, counted() + ?2)",
      "INSERT INTO c VALUES ('k' || ?1, ?2, ?1, ?2, NULL)",
      "INSERT INTO w (v, k) VALUES (?, ?)",
      "UPDATE p SET n = n + ?2, s = s || CAST(p.n AS text) WHERE id = ?1",
      "UPDATE p AS q SET s = counted(), u = :u, n = counted() WHERE q.id = :id RETURNING u, s",
      "UPDATE c SET v = coalesce(v, 0) + 1, p = ?1 WHERE a = 'k1' AND b = ?2",
      "UPDATE w SET v = later * ?2, later = v WHERE k = ?1",
      "UPDATE w SET v = abs(-9223372036854775807 - ?2) WHERE k = ?1",
      "DELETE FROM p WHERE id = ?2 RETURNING *",
      "DELETE FROM c WHERE b = ?2 AND a = 'k1'",
      "DELETE FROM w WHERE k = ?2",
      "SELECT q.* FROM p q WHERE id = ?1 LIMIT ?2",
      "SELECT a, \"b\" AS x, c.v FROM c WHERE c.a = 'k1' AND b = ?2",
      "SELECT later, k FROM w WHERE k = ?2 LIMIT 1",
  };
  const std::vector<std::string> controls{"BEGIN", "BEGIN", "COMMIT", "ROLLBACK", "SAVEPOINT s", "ROLLBACK TO s"};
  std::mt19937 random{7};
  const auto value = [&] { return random() % 9 == 0 ? codec::Value{} : codec::Value{static_cast<int64_t>(random() % 5)}; };
  std::vector<int> short_ones(statements.size());
  for (const auto level : {env::Isolation::serializable, env::Isolation::snapshot, env::Isolation::read_committed}) {
    for (Observed* side : {&short_path, &long_path}) {
      side->session->rollback();
      REQUIRE(side->session->isolation(level));
    }
    for (int step = 0; step < 300; ++step) {
      const std::string& control = controls[random() % controls.size()];
      if (random() % 5 == 0) REQUIRE(short_path.run(control, {}) == long_path.run(control, {}));
      const size_t which = random() % statements.size();
      short_ones[which] += same(statements[which], {value(), value()}) ? 1 : 0;
    }
  }
  CHECK(std::ranges::count(short_ones, 0) == 0);
}

TEST_CASE_FIXTURE(BothPaths, "BK2: what takes SQLite's judgement is not done by key") {
  setup(
      "CREATE TABLE t (a int, b int, v text COLLATE nocase, \"null\", PRIMARY KEY (a, b)); INSERT INTO t VALUES (1, 1, '5', 3);"
      "CREATE VIEW seen AS SELECT * FROM t; CREATE TABLE checked (k int PRIMARY KEY, v CHECK (v > 0));"
      "CREATE TABLE dated (k int PRIMARY KEY, v CHECK (date(v) NOT NULL));"
      "CREATE TABLE exact (k int PRIMARY KEY, v int) STRICT; CREATE TABLE made (k int PRIMARY KEY, v, g AS (v + 1));"
      "CREATE TABLE quiet (k int PRIMARY KEY, v NOT NULL ON CONFLICT IGNORE); CREATE TABLE fired (k int PRIMARY KEY, v);"
      "CREATE TRIGGER f AFTER INSERT ON fired BEGIN UPDATE t SET v = 'Z'; END;"
      "CREATE TABLE tree (k int PRIMARY KEY, up REFERENCES tree ON DELETE CASCADE); INSERT INTO tree VALUES (1, NULL), (2, 1);");
  for (const char* text : {"SELECT v FROM t WHERE a = 1",
                           "SELECT v FROM t WHERE a = 1 AND a = 1",
                           "SELECT v FROM t WHERE a = 1 AND b = 1 AND v = 'x'",
                           "SELECT v FROM t WHERE a = 1 AND b = 2 OR 1",
                           "SELECT v FROM t WHERE a = 1 AND b = 1 + 1",
                           "SELECT v FROM t WHERE a = 1 AND b = 1 LIMIT 0",
                           "SELECT v FROM t WHERE a = 1 AND b = 1 LIMIT 1 OFFSET 1",
                           "SELECT null FROM t WHERE a = 1 AND b = 1",
                           "SELECT count(*) FROM t WHERE a = 1 AND b = 2",
                           "SELECT v FROM seen WHERE a = 1 AND b = 1",
                           "UPDATE t SET v = (SELECT 5) WHERE a = 1 AND b = 1",
                           "UPDATE t SET v = 1 WHERE a = 1 AND b = 1 RETURNING (SELECT count(*) FROM t)",
                           "UPDATE t SET v = 1 WHERE a = 1 AND b = 1 RETURNING rowid + 0 * random()",
                           "UPDATE t SET v = counted(), v = 7 WHERE a = 1 AND b = 1",
                           "UPDATE t SET b = 2 WHERE a = 1 AND b = 1",
                           "INSERT INTO t (a, b) VALUES (5, 5), (6, 3 + 3)",
                           "INSERT INTO t (a, b) VALUES (7, 7), (8, 8) RETURNING a",
                           "INSERT INTO t (a, b, a) VALUES (9, 9, 1), (10, 10, 1)",
                           "INSERT INTO t (rowid, a, b) VALUES (70, 11, 11), (71, 12, 12)",
                           "INSERT INTO checked VALUES (1, 1), (2, 0)",
                           "INSERT INTO dated VALUES (1, 'now')",
                           "INSERT INTO exact VALUES (1, 'a')",
                           "INSERT INTO made (k, v) VALUES (1, 1)",
                           "SELECT * FROM made WHERE k = 1",
                           "INSERT INTO fired VALUES (1, 1)",
                           "DELETE FROM tree WHERE k = 1"})
    CHECK_MESSAGE(!same(text), std::string{text});
  setup("INSERT INTO quiet VALUES (1, NULL);");
  CHECK(same("SELECT v FROM made WHERE k = 1"));
}

TEST_CASE_FIXTURE(BothPaths, "BK1: by key, CASE and computed RETURNING compare with the affinity and collation of a column") {
  for (const std::string type : {"int", "real", "numeric", "text", "blob", "text COLLATE nocase"}) {
    setup(fmt::format("DROP TABLE IF EXISTS t; CREATE TABLE t (k INTEGER PRIMARY KEY, v {}, w, n DEFAULT 0);", type));
    size_t short_ones = 0;
    for (const codec::Value& value : values_of_all_kinds()) {
      if (may_be_converted(value) && !type.starts_with("text") && type != "blob") continue;
      CHECK(same("INSERT INTO t (k, v) VALUES (1, CASE WHEN 1 < 2 THEN ?1 END) RETURNING k + 1, typeof(v), *", {value}));
      for (const char* const computed : {"v = ?1", "v IN ('1', 'A', ?1)", "CASE v WHEN '1' THEN ?1 WHEN 'A' THEN 2 END",
                                         "t.v BETWEEN 1 AND ?1", "CASE WHEN v < 10 THEN abs(?1) ELSE k END"})
        short_ones +=
            same(fmt::format("UPDATE t SET n = n + 1, w = {0} WHERE k = 1 RETURNING n - 1, {0}", computed), {value}) ? 1 : 0;
      same("UPDATE t AS q SET w = max(q.v, 'B') WHERE k = 1");
      same("DELETE FROM t WHERE k = 1 RETURNING v || ?1 AS joined", {value});
    }
    CHECK(short_ones > 3 * values_of_all_kinds().size());
  }
}

TEST_CASE_FIXTURE(BothPaths, "BK1: by key, CHECKs refuse the same rows by the same names, and nothing is computed twice") {
  setup(
      "CREATE TABLE t (k INTEGER PRIMARY KEY CHECK (k <> 3), v numeric CHECK (\"v\" > 0 AND v <= 9),"
      "s text COLLATE nocase CONSTRAINT known CHECK (s IN ('A', 1)), c, CHECK (abs(c) <> t.v));");
  CHECK(same("INSERT INTO t (v) VALUES (5)"));
  int refused = 0;
  for (const codec::Value& value : values_of_all_kinds()) {
    for (const char* const text :
         {"INSERT INTO t (v, c) VALUES (?1, counted())", "INSERT INTO t (s) VALUES (?1)", "INSERT INTO t (v, c) VALUES (7, ?1)",
          "UPDATE t SET v = ?1, c = counted() WHERE k = 1", "UPDATE t SET s = ?1 WHERE k = 1"}) {
      CHECK(same(text, {value}));
      refused += said.starts_with("23514") ? 1 : 0;
    }
  }
  CHECK(refused > 50);
}

TEST_CASE_FIXTURE(BothPaths, "a plan by key follows the schema, and yields to a temporary table") {
  setup("CREATE TABLE t (k int PRIMARY KEY, v); INSERT INTO t VALUES (1, 'stored');");
  const std::string select = "SELECT * FROM t WHERE k = 1";
  CHECK(same(select));
  setup("ALTER TABLE t ADD COLUMN w DEFAULT 'added'; ALTER TABLE t DROP COLUMN v;");
  CHECK(same(select));
  CHECK(said.contains("added"));
  setup("CREATE TEMP TABLE t (k int PRIMARY KEY, v); INSERT INTO t VALUES (1, 'own');");
  CHECK(!same(select));
  CHECK(said.contains("own"));
  setup("DROP TABLE t;");
  same(select);
  CHECK(same(select));
}

TEST_CASE_FIXTURE(BothPaths, "by key, errors of the store, conflicts and interrupts end a statement as they do any other") {
  setup("CREATE TABLE t (k int PRIMARY KEY, v); INSERT INTO t VALUES (1, 1);");
  for (const std::string text : {"SELECT v FROM t WHERE k = 1", "UPDATE t SET v = v + 1 WHERE k = 1"}) {
    for (const Code code : {Code::unavailable, Code::conflict}) {
      for (Observed* side : {&short_path, &long_path})
        side->fault = [code, left = 2]() mutable { return left-- > 0 ? fail(code, "not now") : Result<void>{}; };
      CHECK(same(text));
      CHECK(said.contains("not now") == (code == Code::unavailable));
    }
    short_path.fault = [this] { return short_path.session->interrupt(), Result<void>{}; };
    CHECK(short_path.run(text, {}).starts_with("57014 interrupted"));
    short_path.fault = long_path.fault = nullptr;
    CHECK(same(text));
  }
}

TEST_CASE_FIXTURE(BothPaths, "BK2: a plain insert stores every kind of value as the stage does, or leaves it to the stage") {
  KeyValues values = values_of_all_kinds();
  values.emplace_back(std::nan(""));
  for (const std::string type : {"int", "real", "numeric", "text", "blob", "int NOT NULL", "INTEGER PRIMARY KEY"}) {
    setup("DROP TABLE IF EXISTS t; CREATE TABLE t (v " + type + ", other); CREATE INDEX tv ON t (v);");
    int short_ones = 0;
    for (const codec::Value& value : values) short_ones += same("INSERT INTO t (v) VALUES (?), (?)", {value, value}) ? 1 : 0;
    CHECK(short_ones > 0);
    CHECK(short_ones < std::ssize(values));
  }
}

TEST_CASE_FIXTURE(BothPaths, "BK1: random plain inserts, with duplicates, drawn rowids and foreign keys") {
  setup(
      "CREATE TABLE p (id INTEGER PRIMARY KEY, u int UNIQUE, d DEFAULT 7); CREATE TABLE c (k int PRIMARY KEY, p REFERENCES p);"
      "CREATE TABLE w (k int PRIMARY KEY, v NOT NULL) WITHOUT ROWID; CREATE TABLE bare (a, b);");
  const std::vector<std::string> statements{
      "INSERT INTO p VALUES (?, ?, ?), (?, ?, ?)",         "INSERT INTO p (d, u) VALUES (?, ?), (?, ?), (?, ?)",
      "INSERT INTO c VALUES (?1, ?2), (?3, ?4), (?5, ?6)", "INSERT INTO w (v, k) VALUES (?, ?), (?, ?), (?, ?)",
      "INSERT INTO bare VALUES (?, ?), (?, ?), (?, ?)",
  };
  std::mt19937 random{11};
  const auto value = [&] { return random() % 9 == 0 ? codec::Value{} : codec::Value{static_cast<int64_t>(random() % 12)}; };
  std::vector<int> short_ones(statements.size());
  for (int step = 0; step < 500; ++step) {
    if (step % 10 == 0) setup("DELETE FROM c; DELETE FROM p; DELETE FROM w;");
    const size_t which = random() % statements.size();
    short_ones[which] += same(statements[which], {value(), value(), value(), value(), value(), value()}) ? 1 : 0;
  }
  CHECK(std::ranges::count(short_ones, 0) == 0);
  CHECK(!same("INSERT INTO p (u) VALUES (100), (101)"));
  CHECK(!same("INSERT INTO bare VALUES (?2, ?1), (?1, ?2)", {int64_t{1}, int64_t{2}}));
}

TEST_CASE_FIXTURE(BothPaths, "a plain insert that meets a row of its own transaction changes nothing") {
  setup("CREATE TABLE t (k int PRIMARY KEY, v); BEGIN; INSERT INTO t VALUES (2, 'old');");
  CHECK(
      short_path.run("INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c')", {}).starts_with("23505 UNIQUE constraint failed: t.k"));
  CHECK(short_path.run("SELECT group_concat(v) FROM t", {}).contains("3:old,"));
}

TEST_CASE("a long plain insert lets other sessions run, and hears an interrupt") {
  Database database;
  int turns = 0;
  std::unique_ptr<sql::Session> session;
  session = database.session({.yield = [&] { ++turns == 2 ? session->interrupt() : void(); }});
  REQUIRE(script(*session, "CREATE TABLE t (v);") == "");
  std::string text = "INSERT INTO t VALUES (0)";
  for (int i = 0; i < 5000; ++i) text += ", (1)";
  turns = 0;  // the first may come before the statement begins
  const auto done = session->execute(text);
  REQUIRE(!done);
  CHECK(done.error().sqlstate == "57014");
  CHECK(turns == 2);
}

TEST_CASE_FIXTURE(BothPaths, "BK1: a DELETE of many rows needs the stage for its first piece alone") {
  SUBCASE("indexes") { setup("CREATE TABLE t (k int PRIMARY KEY, v text UNIQUE, r real); CREATE INDEX tr ON t (r);"); }
  SUBCASE("a key alone") { setup("CREATE TABLE t (k int PRIMARY KEY, v text, r real);"); }
  SUBCASE("a rowid alone") { setup("CREATE TABLE t (k INTEGER PRIMARY KEY, v text, r real);"); }
  SUBCASE("no rowid") { setup("CREATE TABLE t (k real PRIMARY KEY DESC, v text, r real) WITHOUT ROWID;"); }
  setup(
      "CREATE TABLE c (t REFERENCES t);"
      "INSERT INTO t SELECT value, 'v' || value, value % 7 FROM generate_series(1, 9000); INSERT INTO c VALUES (8999);");
  const auto counts = [](Observed& side, const std::string& text) {
    Rows rows;
    const auto done = side.session->execute(text, {}, rows);
    return (done ? std::to_string(done->changes) : done.error().error.message) + " " +
           std::to_string(side.session->total_changes());
  };
  const auto erase = [&](const std::string& text) {
    const std::string result = counts(short_path, text);
    CHECK(result == counts(long_path, text + " RETURNING k"));
    return result;
  };
  CHECK(erase("DELETE FROM t").starts_with("FOREIGN KEY"));
  setup("DROP TABLE c; BEGIN; UPDATE t SET v = 'own' WHERE k = 8000; INSERT INTO t VALUES (9001, 'new', 0); SAVEPOINT s;");
  CHECK(erase("DELETE FROM t WHERE k > 8900 OR k > 8950").starts_with("101 "));
  setup("ROLLBACK TO s;");
  CHECK(erase("DELETE FROM t WHERE k % 10 <> 9").starts_with("8101 "));
  setup("UPDATE t SET r = r + 1;");
  setup("COMMIT;");
  CHECK((short_path.database.kv.all() == long_path.database.kv.all()));
}
