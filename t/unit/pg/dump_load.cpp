// What SQLite's dialect has stored reaches PostgreSQL's clients in a form that they can load.
#include "pg/execute/dump_load.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string>

#include "pg/parse/scan.hpp"
#include "pg/routine/library.hpp"
#include "shell/dump.hpp"
#include "sql/schema_text/flat_comments.hpp"
#include "unit/pg/talk.hpp"

namespace ddb::pg::dump_load {

namespace {

std::string dump_of(Talk& talk) {
  std::string out;
  shell::DumpText text{[&](std::string_view lines) -> Result<void> { return out.append(lines), Result<void>{}; }};
  const auto session = talk.memory.session();
  REQUIRE(session->execute("BEGIN"));
  REQUIRE((text.begin() && shell::dump(*session, {}, text) && text.end()));
  return out;
}

/// Sends one statement at a time, as psql does.
void load(Talk& talk, const std::string& dump) {
  for (const std::string_view statement : split(dump)) REQUIRE(does(talk, statement));
}

TEST_CASE("a PostgreSQL client loads a dump with all its facts and values") {
  share_functions();
  Talk source;
  REQUIRE(does(
      source,
      "CREATE SCHEMA shop; CREATE TYPE mood AS ENUM ('sad', 'ok'); CREATE DOMAIN years AS int CHECK (VALUE > 0);"
      "CREATE FUNCTION twice(int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN (SELECT $1::int * 2); END';"
      "CREATE TABLE shop.item (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, n serial, m mood, y years CHECK (twice(y) > 0),"
      "  f float8, b bytea, t text UNIQUE DEFERRABLE);"
      "INSERT INTO shop.item (m, y, f, b, t) VALUES ('ok', 3, 'infinity', '\\x00ff', E'a\\r\\nb');"
      "CREATE VIEW half AS SELECT id / 2 AS h FROM shop.item; CREATE MATERIALIZED VIEW kept AS SELECT id FROM shop.item;"
      "CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE child (a int, b int); COMMENT ON TABLE child IS 'a /* b';"
      "INSERT INTO child SELECT -g, g FROM generate_series(1, 5) AS g; CREATE POLICY p ON child USING (a > 0);"
      "CREATE TABLE plain (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, a int); INSERT INTO plain (a) VALUES (1), (2), (3)"));
  REQUIRE(does(source, "ALTER TABLE child ADD CONSTRAINT positive CHECK (a > 0) NOT VALID"));
  REQUIRE(does(source, "ALTER TABLE child ADD FOREIGN KEY (b) REFERENCES parent NOT VALID"));
  const std::string dump = dump_of(source);

  Talk target;
  load(target, dump);
  CHECK(dump_of(target) == dump);
  CHECK(rows(target, "SELECT count(*) FROM pg_constraint WHERE NOT convalidated") == "2");
  CHECK(rows(target, "INSERT INTO child VALUES (-1, NULL)").starts_with("E 23514"));
  CHECK(rows(target, "INSERT INTO plain VALUES(4,4)").starts_with("E 428C9"));
}

TEST_CASE("a dump's dialect ends with its transaction, and a dump without marks names none") {
  Talk talk;
  REQUIRE(talk.memory.session()->execute("CREATE TABLE t (a)"));
  CHECK(!dump_of(talk).contains("dialect"));
  const auto is_sqlite = [&] { return rows(talk, "DELETE FROM t; INSERT INTO t VALUES ('a' LIKE 'A'); SELECT a FROM t") == "1"; };
  REQUIRE(does(talk, "PRAGMA dump_dialect=sqlite"));
  CHECK(!is_sqlite());
  for (const char* const end : {"COMMIT", "ROLLBACK"}) {
    REQUIRE(does(talk, "BEGIN; PRAGMA dump_dialect=sqlite"));
    CHECK(is_sqlite());
    REQUIRE(does(talk, end));
    CHECK(!is_sqlite());
  }
}

TEST_CASE("dump load: the values of a typed table are converted, as for ddb-route") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE visit (at timestamp); BEGIN; PRAGMA dump_dialect=sqlite"));
  REQUIRE(does(talk, "INSERT INTO visit VALUES ('2020-1-2T03:04')"));
  CHECK(rows(talk, "SELECT count(*) FROM visit WHERE at = '2020-01-02 03:04'") == "1");
  CHECK(rows(talk, "INSERT INTO visit VALUES ('soon')").starts_with("E 22007"));
}

TEST_CASE("flat comments: only an opening mark within a comment changes") {
  CHECK(sql::with_flat_comments("a /* b/*c/*/ + '/*/*' /*/*/ -- /*/*\n") == "a /* b/ *c/ */ + '/*/*' /*/ */ -- /*/*\n");
  for (const char* const same : {"a /**/* b", "a /* b *//* c */", "a /*ddb*//* \"b/*\" */"})
    CHECK(sql::with_flat_comments(same) == same);
}

/// Returns what PostgreSQL's clients see of definitions that have this comment.
std::string shown_with(std::string_view comment) {
  Talk talk;
  const auto session = talk.memory.session();
  for (const char* const create :
       {"CREATE TABLE t (b int CHECK (b {0} > 0), d int DEFAULT (1 {0} + 2), g int AS (b {0} + 1) STORED,"
        "  CHECK (CASE WHEN d {0} > 0 THEN 1 END = 1))",
        "CREATE INDEX i ON t (b {0} + 1) WHERE b {0} > 3", "CREATE VIEW v AS SELECT b, b {0} + 1 AS n FROM t {0} WHERE b > 0",
        "CREATE TRIGGER g {0} AFTER DELETE ON t BEGIN {0} SELECT 1; END"})
    REQUIRE(session->execute(fmt::format(fmt::runtime(create), comment)));
  std::string shown;
  for (const char* const query :
       {"SELECT pg_get_constraintdef(oid) FROM pg_constraint ORDER BY conname", "SELECT indexdef FROM pg_indexes",
        "SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef ORDER BY adnum", "SELECT pg_get_viewdef('v')",
        "INSERT INTO v (b) VALUES (1); SELECT n, pg_typeof(n) FROM v"}) {
    const std::string answer = rows(talk, query);
    CHECK_MESSAGE((!answer.empty() && !answer.starts_with("E ")), answer);
    shown += answer + "\n";
  }
  Talk target;
  load(target, dump_of(talk));
  CHECK(rows(target, "SELECT n FROM v") == "2");
  return shown + dump_of(talk);
}

TEST_CASE("flat comments: one that PostgreSQL would take for nested is shown and dumped as any other") {
  CHECK(shown_with("/* img/*.png */") == shown_with("/* img/ *.png */"));
}

}  // namespace

}  // namespace ddb::pg::dump_load
