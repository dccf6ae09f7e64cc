// Definitions, functions and triggers as the migrations of applications write them, and what tools ask of the catalogs.
#include <doctest/doctest.h>

#include <string>

#include "codec/archive.hpp"
#include "policy/place_rules.hpp"
#include "sql/catalog/schema_level.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/rows.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

TEST_CASE("constraints may stand between columns") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id text, PRIMARY KEY (id), CHECK (n > 0), n int); INSERT INTO t VALUES ('a', 1)"));
  CHECK(rows(talk, "INSERT INTO t VALUES ('a', 2)").starts_with("E 23505"));
  CHECK(rows(talk, "INSERT INTO t VALUES ('b', 0)").starts_with("E 23514"));
}

TEST_CASE("a serial column goes on counting without its key, and a new table has its key at once") {
  Talk talk;
  CHECK(does(
      talk,
      "CREATE TABLE t (id serial PRIMARY KEY, name text); INSERT INTO t (name) VALUES ('a'), ('b'); DELETE FROM t WHERE id = 2"));
  CHECK(does(talk, "BEGIN; ALTER TABLE t DROP CONSTRAINT t_pkey; ALTER TABLE t ADD PRIMARY KEY (name)"));
  CHECK(rows(talk, "INSERT INTO t (name) VALUES ('c'), ('a') ON CONFLICT (name) DO NOTHING RETURNING id, pg_typeof(id)") ==
        "3|integer");
  CHECK(does(talk, "CREATE TABLE u (name text REFERENCES t); INSERT INTO u VALUES ('c'); COMMIT"));
  CHECK(rows(talk, "INSERT INTO t (name) VALUES (NULL)").starts_with("E 23502"));
}

TEST_CASE("an upsert cannot affect a row twice") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (k int UNIQUE, n int); INSERT INTO t VALUES (1, 1)"));
  const std::string upsert = " ON CONFLICT (k) DO UPDATE SET n = t.n + excluded.n";
  for (const char* const values : {"(1, 5), (1, 7)", "(2, 5), (2, 7)"})
    CHECK(rows(talk, std::string{"INSERT INTO t VALUES "} + values + upsert).starts_with("E 21000"));
  CHECK(talk.sql("INSERT INTO t VALUES (1, 5), (2, 7), (NULL, 0), (NULL, 0)" + upsert) == "C INSERT 0 4\nZ I\n");
  CHECK(rows(talk, "INSERT INTO t VALUES (1, 1), (2, 1)" + upsert + " RETURNING n") == "7 8");
}

TEST_CASE("a unique index on the hash of a long text") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE page (body text, raw bytea); INSERT INTO page VALUES (repeat('long ', 5000), 'a')"));
  CHECK(does(talk, "CREATE UNIQUE INDEX ON page (md5(body)); CREATE UNIQUE INDEX ON page (sha256(raw))"));
  CHECK(sql::level_of(*talk.memory.catalog->schema()).number == 7);
  CHECK(rows(talk, "INSERT INTO page VALUES (repeat('long ', 5000), 'b')").starts_with("E 23505"));
  CHECK(rows(talk, "INSERT INTO page VALUES ('short', 'a')").starts_with("E 23505"));
  CHECK(rows(talk, "SELECT count(*) FROM page WHERE md5(body) = md5(repeat('long ', 5000))") == "1");
}

TEST_CASE("checks and partial indexes compare an enumeration by its order") {
  Talk talk;
  CHECK(does(talk, "CREATE TYPE step AS ENUM ('new', 'run', 'done')"));
  CHECK(does(talk,
             "CREATE TABLE job (s step, k int, old step CHECK (old > 'new')); CREATE UNIQUE INDEX ON job (k) WHERE s < 'done'"));
  CHECK(does(talk, "INSERT INTO job VALUES ('new', 1, 'done'), ('done', 1, 'run')"));
  CHECK(rows(talk, "INSERT INTO job VALUES ('run', 1)").starts_with("E 23505"));
  CHECK(rows(talk, "INSERT INTO job VALUES ('done', 1, 'new')").starts_with("E 23514"));
  CHECK(rows(talk, "ALTER TYPE step ADD VALUE 'held' BEFORE 'run'").starts_with("E 0A000"));
  CHECK(does(talk, "ALTER TYPE step ADD VALUE 'archived'"));
  CHECK(does(talk, "INSERT INTO job VALUES ('archived', 1, 'archived')"));
}

TEST_CASE("attributes of a composite type change while no column has it") {
  Talk talk;
  CHECK(
      does(talk,
           "CREATE TYPE c AS (a int, b text); ALTER TYPE c ADD ATTRIBUTE d date, DROP ATTRIBUTE b, ALTER ATTRIBUTE a TYPE text"));
  CHECK(rows(talk, "SELECT (ROW('x', '2024-01-01')::c).d") == "2024-01-01");
  CHECK(rows(talk, "CREATE TABLE t (v c); ALTER TYPE c DROP ATTRIBUTE d").starts_with("E 0A000"));
}

TEST_CASE("a name that is both a variable and a column") {
  Talk talk;
  CHECK(does(talk,
             "CREATE SCHEMA s; CREATE TABLE sale (store int); INSERT INTO sale VALUES (1), (1), (2); CREATE VIEW sold AS SELECT "
             "* FROM sale"));
  const auto busy = [&](const std::string& option, const std::string& query) {
    CHECK(does(talk, "CREATE OR REPLACE FUNCTION busy() RETURNS TABLE (store int, n int) LANGUAGE plpgsql AS $$ " + option +
                         "\nBEGIN RETURN QUERY " + query + "; END $$"));
    return rows(talk, "SELECT * FROM busy()");
  };
  CHECK(busy("", "SELECT store, count(*)::int FROM sale GROUP BY store").starts_with("E 42702"));
  CHECK(busy("#variable_conflict use_column", "SELECT store, count(*)::int FROM sold GROUP BY store ORDER BY 1") == "1|2 2|1");
  CHECK(busy("#variable_conflict use_variable", "SELECT store, 0 FROM sale LIMIT 1") == "NULL|0");
  CHECK(busy("", "SELECT s.store, count(*)::int AS n FROM sale s GROUP BY 1 ORDER BY n") == "2|1 1|2");
  CHECK(does(
      talk,
      "CREATE FUNCTION s.sales(store int) RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM sale WHERE store = sales.store'"));
  CHECK(rows(talk, "SELECT s.sales(1), s.sales(3)") == "2|0");
}

TEST_CASE("functions: STRICT, spellings of types, empty records, and WITH that changes rows") {
  Talk talk;
  CHECK(does(talk,
             "CREATE TABLE t (a int PRIMARY KEY, b int);"
             "CREATE FUNCTION five(a int4) RETURNS int LANGUAGE sql STRICT AS 'SELECT coalesce(a, 5)';"
             "CREATE FUNCTION put(k int) RETURNS text LANGUAGE plpgsql STRICT AS $$ DECLARE r t; BEGIN"
             "  WITH made AS (INSERT INTO t VALUES (k) ON CONFLICT DO NOTHING RETURNING *) SELECT * INTO r FROM made;"
             "  IF r IS NULL THEN RETURN 'old'; END IF; RETURN 'new'; END $$"));
  CHECK(rows(talk, "SELECT five(NULL), five(2), put(NULL)") == "NULL|2|NULL");
  CHECK(rows(talk, "SELECT put(1)") == "new");
  CHECK(rows(talk, "SELECT put(1)") == "old");
  CHECK(does(talk, "CREATE OR REPLACE FUNCTION five(a integer) RETURNS int LANGUAGE sql AS 'SELECT 6'"));
  CHECK(rows(talk, "SELECT five(1)") == "6");
  CHECK(does(talk, "DROP FUNCTION five(int)"));
  CHECK(does(talk, "PREPARE gone AS WITH d AS (DELETE FROM t WHERE a = $1 RETURNING a) SELECT count(*) FROM d"));
  CHECK(rows(talk, "EXECUTE gone (1)") == "1");
}

TEST_CASE("triggers in a schema: upserts, names of their table, and the row that they return") {
  Talk talk;
  CHECK(
      does(talk,
           "CREATE SCHEMA w; CREATE TABLE w.job (id int PRIMARY KEY, n int); CREATE TABLE w.count (name text PRIMARY KEY, n int);"
           "CREATE FUNCTION w.more() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN"
           "  INSERT INTO w.count VALUES (concat(TG_TABLE_SCHEMA, '/', TG_TABLE_NAME), 1) ON CONFLICT (name) DO UPDATE SET n = "
           "count.n + 1;"
           "  RETURN coalesce(NEW, OLD); END $$;"
           "CREATE TRIGGER more AFTER INSERT OR DELETE ON w.job FOR EACH ROW EXECUTE FUNCTION w.more();"
           "INSERT INTO w.job VALUES (1, 1), (2, 2); DELETE FROM w.job WHERE id = 2"));
  CHECK(rows(talk, "SELECT * FROM w.count") == "w/job|3");
  const auto after = [&](const std::string& returned, const std::string& change) {
    CHECK(does(talk, "CREATE OR REPLACE FUNCTION pick() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN " + returned +
                         "; END $$;"
                         "CREATE OR REPLACE TRIGGER pick BEFORE UPDATE OR DELETE ON w.job FOR EACH ROW EXECUTE FUNCTION pick();" +
                         change));
    return rows(talk, "SELECT n FROM w.job");
  };
  CHECK(after("OLD", "UPDATE w.job SET n = 5") == "1");
  CHECK(after("NEW", "DELETE FROM w.job") == "1");
  CHECK(after("CASE WHEN TG_OP = 'DELETE' THEN OLD ELSE NEW END", "UPDATE w.job SET n = 6") == "6");
  CHECK(after("coalesce(NEW, OLD)", "DELETE FROM w.job").empty());
}

TEST_CASE("what drivers and monitoring read of the catalogs") {
  Talk talk;
  CHECK(does(talk,
             "CREATE TABLE p (a int, b int, u int UNIQUE, PRIMARY KEY (b, a));"
             "CREATE TABLE c (x int, y int, u int REFERENCES p (u), FOREIGN KEY (x, y) REFERENCES p (b, a));"
             "CREATE FUNCTION f(a int, OUT b text) LANGUAGE sql STRICT AS 'SELECT a::text'"));
  CHECK(rows(talk, "SELECT relname FROM pg_constraint JOIN pg_class i ON i.oid = conindid WHERE contype = 'f' ORDER BY 1") ==
        "p_pkey p_u_key");
  CHECK(rows(talk, "SELECT proargnames, proargmodes, proallargtypes, proisstrict FROM pg_proc WHERE proname = 'f'") ==
        "{a,b}|{i,o}|{23,25}|t");
  CHECK(rows(talk, "SELECT count(*) FROM pg_catalog.pg_get_keywords()") == "460");
  CHECK(rows(talk, "SELECT word, catcode FROM pg_get_keywords() WHERE word IN ('abort', 'left') ORDER BY 1") == "abort|U left|T");
  CHECK(rows(talk,
             "SELECT pg_collation_is_visible(100), information_schema._pg_char_max_length(1043, 324), "
             "information_schema._pg_numeric_precision(1700, 589830), information_schema._pg_numeric_scale(25, -1)") ==
        "t|320|9|NULL");
  CHECK(rows(talk,
             "SELECT buffers_alloc, archived_count, confl_lock FROM pg_stat_bgwriter, pg_stat_archiver, "
             "pg_stat_database_conflicts") == "0|0|0");
  CHECK(does(talk, "SELECT pg_wal_lsn_diff(pg_current_wal_lsn(), replay_lsn) FROM pg_stat_replication"));
  CHECK(rows(talk, "SELECT pg_current_wal_lsn()").starts_with("E 0A000"));
}

TEST_CASE("a transaction that drops an index and then meets a conflict fails at once, and the index stays") {
  Talk talk;
  Talk other{talk};
  REQUIRE(does(talk, "CREATE TABLE p (y int PRIMARY KEY, s int); CREATE UNIQUE INDEX ps ON p (s); INSERT INTO p VALUES (1, 1)"));
  REQUIRE(does(talk, "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT count(*) FROM p; DROP INDEX ps; DELETE FROM p WHERE y < 5"));
  REQUIRE(does(other, "INSERT INTO p VALUES (2, 2)"));
  const Instant began = talk.memory.meta.now();
  CHECK(talk.sql("COMMIT").contains("E 40001"));
  CHECK(talk.memory.meta.now() - began < std::chrono::seconds{10});
  CHECK(talk.memory.catalog->schema()->find_table("p")->indexes.at(0).state == sql::IndexState::public_);
}

TEST_CASE("Y2: a table that is rebuilt keeps its rules of placement") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (region text, id int, n text, PRIMARY KEY (region, id)); CREATE INDEX i ON t (region, n)"));
  const auto rules = [&] {
    const auto schema = talk.memory.catalog->schema();
    const sql::Table& table = *schema->find_table("t");
    const Bytes rows = sql::row_prefix(table), index = sql::index_prefix(table, table.indexes.back());
    return policy::PlaceRules{{.prefix = rows.substr(0, rows.size() - 1), .regions = {"eu"}, .by_region = {rows, index}},
                              {.prefix = rows + "us", .regions = {"us"}},
                              {.prefix = index, .regions = {"asia"}}};
  };
  const policy::PlaceRules before = rules();
  for (const policy::PlaceRule& rule : before)
    REQUIRE(talk.memory.meta.txn(
        {}, {{.key = policy::place_key(rule.prefix), .value = codec::encode(rule), .end = {}, .lease = {}}}));
  REQUIRE(does(talk, "INSERT INTO t VALUES ('eu', 1, '5'); ALTER TABLE t ALTER n TYPE int USING n::int"));
  REQUIRE(rules() != before);
  const auto stored = talk.memory.meta.range(policy::place_prefix, prefix_end(BytesView{policy::place_prefix}));
  CHECK(policy::read_place_rules(*stored) == rules());
}
