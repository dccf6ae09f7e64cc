// What definitions become in SQLite's words, which are stored and which clients of either protocol run.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string>
#include <vector>

#include "pg/execute/read_statement.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

/// Its statements on an empty schema, or its SQLSTATE.
std::string stored_as(std::string_view definition) {
  const sql::Schema empty;
  const auto statement = read_statement({.text = definition, .schema = empty});
  if (!statement) return statement.error().sqlstate;
  std::vector<std::string> all;
  if (const auto* const alter = std::get_if<AlterCommand>(&(*statement)->command))
    for (const AlterCommand::Action& action : alter->actions) all.push_back(action.sql.substr(action.sql.find("\" ") + 2));
  if (const auto* const create = std::get_if<CreateCommand>(&(*statement)->command)) {
    all = {create->sql};
    all.insert(all.end(), create->after.begin(), create->after.end());
  }
  return fmt::format("{}", fmt::join(all, "; "));
}

}  // namespace

TEST_CASE("stored definitions: types, keys and DEFAULTs") {
  CHECK(stored_as("create unlogged table h(tid integer,filler char(22)) with (fillfactor=100) tablespace x") ==
        "CREATE TABLE h (/* pg types */ tid int, filler char(22))");
  CHECK(stored_as("CREATE TABLE public.t (id serial PRIMARY KEY, v text NOT NULL DEFAULT 'x'::text UNIQUE)") ==
        "CREATE TABLE t (/* pg types */ id INTEGER CONSTRAINT int4 NOT NULL PRIMARY KEY, v text NOT NULL DEFAULT 'x'); "
        "CREATE UNIQUE INDEX \"t_v_key\" ON \"t\" (v /* constraint */)");
  CHECK(stored_as("CREATE TABLE t (PRIMARY KEY (id), id bigint GENERATED ALWAYS AS IDENTITY)") ==
        "CREATE TABLE t (/* pg types */ id INTEGER DEFAULT (NULL /* identity always */), PRIMARY KEY (id))");
  CHECK(stored_as("CREATE TABLE t (\"C\" bigserial, index int[])") ==
        "CREATE TABLE t (/* pg types */ \"C\" BIGINT NOT NULL DEFAULT (nextval('\"t_C_seq\"')), \"index\" _int4)");
  CHECK(stored_as("CREATE TABLE t (a timestamp(3) with time zone DEFAULT now(), c text DEFAULT upper('x'))") ==
        "CREATE TABLE t (/* pg types */ a timestamptz(3) DEFAULT current_timestamp, c text DEFAULT (upper('x')))");
  CHECK(stored_as("ALTER TABLE ONLY t ALTER id SET DEFAULT nextval('public.s'::regclass), ALTER a SET DATA TYPE int[]") ==
        "ALTER COLUMN id SET DEFAULT (nextval('public.s')); ALTER COLUMN a TYPE _int4");
  CHECK(stored_as("CREATE INDEX ON t (a varchar_pattern_ops, lower(b) DESC NULLS LAST) INCLUDE (c) WHERE a > $$x$$") ==
        "CREATE INDEX t_a_lower_c_idx ON t (a, lower(b) DESC /* declared: (\"varchar_pattern_ops\", NULLS) INCLUDE (\"c\") */) "
        "WHERE a > 'x'");
}

TEST_CASE("stored definitions: expressions compute as in a query, by what every connection has") {
  CHECK(stored_as("CREATE TABLE t (a int, p numeric, s varchar(5), CHECK (a / 2 + 1 < p * 1.5 AND lower(s) LIKE 'a%'))")
            .ends_with("AND pg_lower(s) GLOB /* pg: $1 / 2 + 1 < $2 * 1.5 AND lower($3) LIKE 'a%' */ 'a*'))"));
  CHECK(stored_as("CREATE TABLE t (a int CHECK (a % 2 = 0))") == "CREATE TABLE t (/* pg types */ a int CHECK (a % 2 = 0))");
  CHECK(stored_as("CREATE TABLE t (s text, own bool GENERATED ALWAYS AS (s = current_user) STORED)") == "0A000");
  CHECK(stored_as("CREATE INDEX ON t USING gin (to_tsvector(s))") == "42P17");
  CHECK(stored_as("CREATE TABLE t (a int CHECK (sum(a) > 0))") == "42803");
}

TEST_CASE("stored definitions: what would be ignored is refused") {
  for (const char* const definition :
       {"CREATE TABLE t (a int UNIQUE NULLS NOT DISTINCT DEFERRABLE)", "CREATE TABLE t (a int, EXCLUDE (a WITH <))",
        "CREATE VIEW v AS SELECT 1 WITH CHECK OPTION", "CREATE TABLE t (a int OPTIONS (b 'c'))", "ALTER TABLE t INHERIT u"}) {
    CAPTURE(definition);
    CHECK(stored_as(definition) == "0A000");
  }
}

TEST_CASE("stored definitions: in SQLite's dialect types and DEFAULTs mean the same, and its own clauses stay") {
  CHECK(
      stored_as("CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, at timestamptz DEFAULT now(), r real)") ==
      "CREATE TABLE t (id INTEGER CONSTRAINT int4 NOT NULL PRIMARY KEY AUTOINCREMENT, at timestamptz DEFAULT current_timestamp, "
      "r float4)");
  CHECK(
      stored_as("CREATE TABLE user (x, n INT UNSIGNED, u text UNIQUE ON CONFLICT IGNORE, PRIMARY KEY (x DESC)) WITHOUT ROWID") ==
      "CREATE TABLE user (x, n int unsigned, u text UNIQUE ON CONFLICT IGNORE, PRIMARY KEY (x DESC)) WITHOUT rowid");
  CHECK(stored_as("CREATE TABLE t (a INTEGER, b REAL) STRICT") == "CREATE TABLE t (a integer, b real) strict");
  CHECK(stored_as("CREATE TABLE t (a text CHECK (a::int GLOB $$1*$$), b int AS (a::int + 1), c text CHECK (c GLOB $$x$$))") ==
        "CREATE TABLE t (a text CHECK (CAST(a AS int4) GLOB '1*'), b int AS (CAST(a AS int4) + 1), c text CHECK (c GLOB 'x'))");
  CHECK(stored_as("CREATE INDEX CONCURRENTLY i ON t (a) WHERE a::text GLOB 'x'") ==
        "CREATE INDEX i ON t (a) WHERE CAST(a AS text) GLOB 'x'");
  CHECK(stored_as(
            "CREATE TABLE t (at datetime, n int, \"true\" blob, CHECK (at + 0 > 0 AND n IN (1, 'x') AND \"true\" || 'x' <> ''))")
            .ends_with("CHECK (at + 0 > 0 AND n IN (1, 'x') AND `true` || 'x' <> ''))"));
  CHECK(stored_as("ALTER TABLE main.t ADD IF NOT EXISTS q, ADD CONSTRAINT k UNIQUE (a COLLATE nocase)") ==
        "ADD COLUMN q; ON \"t\" (a COLLATE nocase /* constraint */)");
  CHECK(stored_as("CREATE VIEW v AS SELECT a FROM later") == "CREATE VIEW v AS SELECT a FROM later");
  CHECK(stored_as("CREATE VIEW v AS SELECT a FROM later ORDER BY a").ends_with("SELECT a AS a FROM later ORDER BY a NULLS LAST"));
  // PostgreSQL's grammar takes these, as other operators.
  CHECK(stored_as("CREATE TABLE t (a text, CHECK (`a` + 1 > 0), CHECK (a == 'x' || a))") ==
        "CREATE TABLE t (/* pg types */ a text, CHECK (a + 1 > 0), CHECK (a = 'x' || a))");
  CHECK(
      stored_as("CREATE TABLE t (a DATETIME DEFAULT (datetime('now')) CHECK (a <> ''), b BLOB CHECK (typeof(b) = 'blob'))") ==
      "CREATE TABLE t (/* pg types */ a datetime DEFAULT (datetime('now')) CHECK (a <> ''), b blob CHECK (typeof(b) = 'blob'))");
  CHECK(stored_as("ALTER TABLE t ADD q, ADD s integer AS (n + 1), ALTER n COMMENT 'n'") ==
        "ADD COLUMN q; ADD COLUMN s int AS (n + 1); ALTER n comment 'n'");
}

TEST_CASE("stored definitions: a trigger of SQLite's has statements of either dialect") {
  Talk talk;
  for (const char* const statement :
       {"CREATE TABLE t (id int PRIMARY KEY, s text)", "CREATE TABLE log (id int PRIMARY KEY, ok bool, p numeric)",
        "CREATE TRIGGER g AFTER INSERT ON public.t WHEN new.s LIKE 'A%' BEGIN INSERT INTO log VALUES (new.id::int, 't', 1.50); "
        "INSERT OR IGNORE INTO log (id) VALUES (new.id); SELECT RAISE(ABORT, 'no') WHERE new.id = 9; "
        "SELECT value FROM json_each('[1]'); END",
        "INSERT INTO t VALUES (1, 'Ada'), (2, 'ada')"})
    REQUIRE(does(talk, statement));
  CHECK(talk.sql("SELECT * FROM log").contains("D 1|t|1.50\nC SELECT 1"));
  CHECK(talk.sql("INSERT INTO t VALUES (9, 'A')").starts_with("E 23000 no"));
  CHECK(talk.sql("SELECT count(*) FROM sqlite_schema WHERE sql GLOB '*pg_*'").contains("D 0\n"));
}

TEST_CASE("stored definitions: in SQLite's dialect, an alias or a part of a WITH is no use of a view") {
  Talk talk;
  const auto plain = talk.memory.session();
  for (const char* const statement : {"CREATE TABLE t (a, begin)", "CREATE VIEW v AS SELECT 1 AS a",
                                      "CREATE VIEW hides AS WITH v (a) AS (SELECT 2) SELECT [v].a, 'v' FROM v /* FROM v */",
                                      ("CREATE TRIGGER g AFTER INSERT ON t WHEN new.begin = 0 BEGIN "
                                       "UPDATE OR IGNORE t SET a = v.a + (SELECT v.a FROM hides AS v) FROM v; END")})
    REQUIRE(plain->execute(statement));
  REQUIRE(does(talk, "ALTER VIEW v RENAME TO w"));
  REQUIRE(plain->execute("INSERT INTO t VALUES (0, 0)"));
  CHECK(rows(talk, "SELECT a FROM t") == "3");
  CHECK(does(talk, "DROP VIEW w"));
  CHECK(rows(talk, "SELECT a FROM hides") == "2");
}

TEST_CASE("stored definitions: a column's clauses are told apart by their places") {
  Talk talk;
  const auto plain = talk.memory.session();
  for (const char* const statement :
       {"PRAGMA foreign_keys = ON", "CREATE TABLE p (id INTEGER PRIMARY KEY)", "INSERT INTO p VALUES (1)",
        "CREATE TABLE t (owner REFERENCES p NOT DEFERRABLE NOT NULL, key)", "ALTER TABLE t ALTER owner DROP NOT NULL",
        "INSERT INTO t VALUES (NULL, 1)", "ALTER TABLE t RENAME COLUMN owner TO keeper",
        "ALTER TABLE t ADD spare REFERENCES p ON DELETE SET DEFAULT ON UPDATE CASCADE",
        "ALTER TABLE t ADD CHECK (CAST(key AS int) > 0)", "ALTER TABLE t DROP CONSTRAINT t_key_check",
        "CREATE TABLE w (fail REAL, stored AS (' AS (' || fail) VIRTUAL, key INT PRIMARY KEY DESC) WITHOUT ROWID",
        "INSERT INTO w (fail, key) VALUES (1, 2)"})
    REQUIRE_MESSAGE(plain->execute(statement), std::string{statement});
  CHECK(rows(talk, "SELECT stored FROM w") == " AS (1.0");
  CHECK(!plain->execute("INSERT INTO w (fail) VALUES (1)"));
  CHECK(!plain->execute("ALTER TABLE t ADD other REFERENCES p ON DELETE SET DEFAULT DEFAULT 7"));
}
