// What differs between versions of SQLite. t/5040-sqlite-versions.t runs these cases with the newest one, too.
#include "sql/row/sqlite_versions.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include "database.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/schema_text/sqlite_features.hpp"
#include "sql/tsearch/letters.hpp"

namespace ddb::test {

namespace {

bool has_sqlite(int minor) { return sqlite3_libversion_number() >= 3'000'000 + 1000 * minor; }

int minor_needed_by(std::string_view text) {
  sql::SqliteVersion needed = 3'040'000;
  for (const sql::SqliteFeature& one : sql::sqlite_features(text)) needed = std::max(needed, one.since);
  return static_cast<int>(needed / 1000 % 1000);
}

/// A database in which a later release has recorded SQLite 3.99 for the objects whose names begin with "new".
struct LaterDefinitions {
  explicit LaterDefinitions(std::string_view definitions) {
    REQUIRE(script(*database.session(), definitions).empty());
    database.catalog.reset();
    sql::SchemaStore store{database.meta};
    const auto before = store.load();
    REQUIRE(before);
    sql::Schema after = before->schema;
    ++after.version;
    const auto record = [](auto& object) { object.oldest_sqlite = object.name.starts_with("new") ? 3'099'000 : 0; };
    for (const auto& entry : after.tables) {
      sql::Table& table = after.tables.edit(entry.first);
      record(table);
      std::ranges::for_each(table.indexes, record);
    }
    for (auto& [id, view] : after.views) record(view);
    for (auto& [id, trigger] : after.triggers) record(trigger);
    CHECK(sql::level_of(after).number == 10);
    REQUIRE(store.save(*before, after, {}));
    database.catalog = gateway(database);
    session = database.session();
  }

  std::string operator()(std::string_view text) const { return script(*session, text); }
  void check_refused(const std::string& statement, const std::string& object) const {
    const std::string said = run(*session, statement);
    CHECK_MESSAGE(said.starts_with("Error: " + object + " needs SQLite 3.99"), statement, ": ", said);
  }
  std::string texts() const { return (*this)("SELECT sql FROM sqlite_schema WHERE name LIKE 'new%'"); }

  Database database;
  std::unique_ptr<sql::Session> session;
};

}  // namespace

TEST_CASE("SV1: each feature works from the version on that is listed for it") {
  const std::pair<int, std::string> examples[] = {
      {40, "strftime('%Y%%F', '2020-01-02', '-1 day') = '2020%F'"},
      {40, "date('2020-01-02', CASE WHEN 'a' = 'floor' THEN '+1 day' ELSE '+2 days' END) = '2020-01-04'"},
      {40, "count(*) OVER (ORDER BY 1) AND 1 IN (SELECT 1 ORDER BY 1) AND iif(1, 1, 0)"},
      {40, "(WITH median(a) AS (SELECT 1) SELECT a FROM median)"},
      {41, "unhex('41') = x'41'"},
      {42, "unixepoch('subsec') > 0"},
      {43, "date('2020-01-01', '+0001-02-03') = '2021-03-04'"},
      {43, "timediff('2020-01-02', '2020-01-01') NOT NULL"},
      {43, "printf('%.2f', 2.675) = '2.67'"},
      {44, "group_concat('a' ORDER BY 1) = 'a'"},
      {44, "STRFTIME('%F', '2020-01-02') = '2020-01-02'"},
      {45, "json_valid('1', 1)"},
      {45, "json(jsonb_set('{}', '$.a', 1)) NOT NULL"},
      {46, "1_000.2_5e0_2 = 100025"},
      {46, "date('2020-01-31', '+1 month', 'floor') = '2020-02-29'"},
      {46, "strftime('%V', '2020-01-02') = '01'"},
      {46, "json_object('1', 2) ->> '1' = 2"},
      {47, "'[1,2]' ->> -1 = 2"},
      {48, "iif(1, 1)"},
      {49, "if(0, 0, 0, 0, 1)"},
      {50, "length(printf('%#q', char(1))) = 6"},
      {51, "(SELECT count(*) FROM jsonb_each('[1]'))"},
      {52, "json_array_insert('[2]', '$[0]', 1) = '[1,2]'"},
      {54, "date('2020-02-01', 'end of month') = '2020-02-29'"},
      {54, "format('%j', 'a') = 'a'"},
  };
  Database database;
  const auto session = database.session();
  for (const auto& example : examples) {
    const auto& [minor, condition] = example;
    INFO(example.second);
    CHECK(minor_needed_by(condition) == minor);
    CHECK((run(*session, "SELECT " + condition) == "1\n") == has_sqlite(minor));
    const std::string said = script(*session, fmt::format("CREATE VIEW v AS SELECT {}; SELECT * FROM v; DROP VIEW v", condition));
    CHECK((said == "1\n") == has_sqlite(minor));
  }
  CHECK(minor_needed_by("CREATE INDEX i ON median(a)") == 40);
  CHECK(minor_needed_by("jsonb_set(a, '{b}', '1')") == 40);
  CHECK(minor_needed_by("CREATE TRIGGER g DELETE ON t BEGIN SELECT RAISE(ABORT, 'a' || 1); END") == 47);
  CHECK(minor_needed_by("CREATE TRIGGER g DELETE ON t BEGIN SELECT 1; DELETE FROM u AS z; END") == 52);
}

TEST_CASE("SV2, SV3: a view or trigger of a newer SQLite fails only the statements that need it") {
  const LaterDefinitions db{
      "CREATE TABLE t(a, b); CREATE TABLE other(c); INSERT INTO t VALUES(1, 2); CREATE VIEW below AS SELECT a FROM t;"
      "CREATE VIEW new_view AS SELECT a FROM below; CREATE VIEW above AS SELECT a FROM new_view; CREATE TABLE log(n);"
      "CREATE TRIGGER new_trigger AFTER INSERT ON t BEGIN INSERT INTO log VALUES(1); END"};
  const std::string texts = db.texts();
  db.check_refused("SELECT a FROM above", "view new_view");
  db.check_refused("INSERT OR IGNORE INTO t VALUES(3, 4)", "trigger new_trigger");
  db.check_refused("ALTER TABLE t RENAME a TO z", "view new_view");
  db.check_refused("ALTER TABLE t ALTER a TYPE TEXT USING a", "view new_view");
  db.check_refused("ALTER TABLE log RENAME TO z", "trigger new_trigger");
  CHECK(db("UPDATE t SET b = 5; ALTER TABLE t ADD c; ALTER TABLE other RENAME c TO d; SELECT * FROM t") == "1|5|\n");
  CHECK(db.texts() == texts);
  db.check_refused("SELECT a FROM above", "view new_view");
  CHECK(db("DROP VIEW new_view; DROP TRIGGER new_trigger; INSERT INTO t(a) VALUES(3); SELECT count(*) FROM t") == "2\n");
}

TEST_CASE("SV2, SV3: tables and indexes of a newer SQLite are read and dropped, but not written") {
  const LaterDefinitions db{
      "CREATE TABLE new_table(a CHECK (a > 0), b AS (a + 1)); INSERT INTO new_table VALUES(1);"
      "CREATE TABLE new_default(a UNIQUE, b NOT NULL DEFAULT (1 + 1)); CREATE TABLE t(a); INSERT INTO t VALUES(1);"
      "CREATE UNIQUE INDEX new_one ON t(a + 1); CREATE UNIQUE INDEX new_two ON t(a + 2); CREATE TABLE u(a);"
      "CREATE TRIGGER one AFTER INSERT ON u BEGIN SELECT 1; END; CREATE TRIGGER two AFTER INSERT ON u BEGIN DELETE FROM t; END"};
  const std::string texts = db.texts();
  CHECK(db("CREATE INDEX i ON new_table(a); SELECT * FROM new_table WHERE a = 1; SELECT a FROM t WHERE a + 1 = 2") == "1|2\n1\n");
  CHECK_FALSE(db("EXPLAIN QUERY PLAN SELECT a FROM t WHERE a + 1 = 2").contains("new_one"));
  for (const char* change : {"ADD c", "RENAME TO z", "ALTER a SET DEFAULT 1", "ADD PRIMARY KEY(a)"})
    db.check_refused(std::string{"ALTER TABLE new_table "} + change, "table new_table");
  db.check_refused("INSERT INTO new_table VALUES(2)", "table new_table");
  db.check_refused("INSERT INTO new_default(a) VALUES(1)", "a DEFAULT of table new_default");
  CHECK(db("REPLACE INTO new_default VALUES(1, 7); UPDATE new_default SET a = 2; SELECT * FROM new_default") == "2|7\n");
  db.check_refused("ALTER TABLE t RENAME a TO z", "index new_one");
  for (int attempt = 0; attempt < 2; ++attempt) db.check_refused("INSERT INTO u VALUES(1)", "index new_one");
  CHECK(db.texts() == texts);
  CHECK(db("DROP INDEX new_one").empty());
  db.check_refused("DELETE FROM t", "index new_two");
  CHECK(db("DROP INDEX new_two; DROP TABLE new_table; ALTER TABLE new_default ALTER b DROP DEFAULT; DELETE FROM t").empty());
}

TEST_CASE("results that keys and indexes store are the same with every SQLite and ICU") {
  Database database;
  const auto session = database.session();
  CHECK(run(*session, "SELECT round(2.675, 2), round(-1.005, 2), round(2.5, 0), round(1, NULL), 1e15 || ''") ==
        "2.68|-1.01|3.0||1.0e+15\n");
  CHECK(script(*session,
               "CREATE TABLE t(k TEXT PRIMARY KEY, v TEXT); INSERT INTO t VALUES(0.3333333333333333, 1.0 / 3);"
               "SELECT v FROM t WHERE k IN (0.3333333333333333, 7); SELECT count(*) FROM t WHERE v = 0.3333333333333333") ==
        "0.333333333333333\n1\n");
  if (has_sqlite(44)) CHECK(run(*session, "SELECT concat_ws(',', '', NULL, 'a')") == ",a\n");
  CHECK(sql::tsearch::letters_checksum() == sql::tsearch::letters_checksum_of_15);
}

TEST_CASE("UPDATE and DELETE take a LIMIT with every build of SQLite") {
  for (const char* table : {"TABLE t(a, b)", "TEMP TABLE t(a, b)", "TEMP TABLE t(a, b, PRIMARY KEY(b, a)) WITHOUT ROWID"}) {
    Database database;
    CHECK(script(
              *database.session(),
              fmt::format("CREATE {}; INSERT INTO t VALUES(1, 0), (2, 0), (3, 0), (4, 0); DELETE FROM t ORDER BY a LIMIT 1;"
                          "UPDATE t AS z SET b = 9 WHERE z.a < 4 RETURNING a ORDER BY a DESC LIMIT 1; SELECT * FROM t ORDER BY a",
                          table)) == "3\n2|0\n3|9\n4|0\n");
  }
}

TEST_CASE("the forms of ALTER TABLE that SQLite 3.52 has check the rows") {
  Database database;
  const auto session = database.session();
  script(*session, "CREATE TABLE t(a, b CONSTRAINT filled NOT NULL); INSERT INTO t VALUES(NULL, 0)");
  for (const char* change :
       {"t ALTER a SET NOT NULL ON CONFLICT IGNORE", "\"main\".t ALTER a SET NOT NULL", "t ADD CHECK (b) ON CONFLICT FAIL"})
    CHECK(run(*session, std::string{"ALTER TABLE "} + change).contains("constraint failed"));
  CHECK(script(*session,
               "DELETE FROM t; ALTER TABLE t ALTER a SET NOT NULL ON CONFLICT IGNORE; ALTER TABLE t DROP CONSTRAINT filled;"
               "INSERT INTO t VALUES(NULL, 1), (2, NULL); SELECT * FROM t") == "2|\n");
}

TEST_CASE("newer SQL over tables answers as stock SQLite does" * doctest::skip(!has_sqlite(46))) {
  const char* const text = R"(
CREATE TABLE t(id INTEGER PRIMARY KEY, g INT, r REAL DEFAULT 1_0.5, j); CREATE INDEX big ON t(g) WHERE id > 1_0;
INSERT INTO t VALUES(1_000, 1, 0.1, jsonb('[1]')), (2, 1, 0.2, NULL); INSERT INTO t VALUES(0x1_0, 2, 0.3, 1_0e-1);
SELECT g FROM t WHERE id = 1_000; SELECT count(*) FROM t WHERE id > 1_0 AND g = 1; SELECT id FROM t ORDER BY r LIMIT 1_0;
SELECT g, group_concat(id ORDER BY r DESC), sum(id ORDER BY r) FROM t GROUP BY g; SELECT sum(r) = 0.6 FROM t;
UPDATE t SET j = (SELECT string_agg(value, '' ORDER BY value) FROM json_each('[2,1]')), g = g + 1_0 WHERE id = 2;
ALTER TABLE t ADD n DEFAULT -1_0.2_5; INSERT INTO t(id) VALUES(7); SELECT id, g, r, json(j), n FROM t;
)";
  Database database;
  CHECK(script(*database.session(), text) == Stock{}.script(text));
}

TEST_CASE("FT11: rows of a contentless table are deleted and replaced" * doctest::skip(!has_sqlite(43))) {
  const char* const text = R"(
CREATE VIRTUAL TABLE f USING fts5(a, b, content = '', contentless_delete = 1);
INSERT INTO f(rowid, a, b) VALUES(1, 'red fox', 'fox'), (2, 'red hen', ''), (3, 'old fox', 'x'), (400, NULL, NULL), (5, 'owl', 'red');
DELETE FROM f WHERE rowid IN (1, 400); UPDATE f SET a = 'hen red', b = 'new' WHERE rowid = 2; UPDATE f SET a = 'z' WHERE rowid = 3;
REPLACE INTO f(rowid, a, b) VALUES(3, 'young fox', ''); DELETE FROM f WHERE f MATCH 'owl';
INSERT INTO f(f, rowid, a, b) VALUES('delete', 3, 'young fox', ''); INSERT INTO f(f) VALUES('integrity-check');
SELECT rowid, * FROM f; SELECT rowid FROM f('red'); SELECT rowid FROM f('old OR z OR owl'); SELECT rowid FROM f('"hen red" OR fox');
)";
  Database database;
  CHECK(script(*database.session(), text) == Stock{}.script(text));
}

}  // namespace ddb::test
