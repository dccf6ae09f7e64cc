#include "pg/translate/translate.hpp"

#include <doctest/doctest.h>

#include <vector>

#include "pg/translate/scan.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

std::string translated(std::string_view sql) {
  const auto translation = Translation::of(sql);
  return translation ? translation->sql() : translation.error().sqlstate + " " + translation.error().error.message;
}

}  // namespace

TEST_CASE("statements are split where PostgreSQL and SQLite end them") {
  using Parts = std::vector<std::string_view>;
  CHECK(split("SELECT 1; SELECT ';' ;; -- none\n") == Parts{"SELECT 1", "SELECT ';'"});
  CHECK(split("SELECT $$;$$; SELECT $a$;$$;$a$; SELECT E'\\';'") == Parts{"SELECT $$;$$", "SELECT $a$;$$;$a$", "SELECT E'\\';'"});
  CHECK(split("CREATE TRIGGER x AFTER INSERT ON t BEGIN SELECT 1; SELECT 2; END; SELECT 3").size() == 2);
  CHECK(split(" /* ; */ ").empty());
  CHECK(split("SELECT 'unfinished; SELECT 1").size() == 1);
  CHECK(split("SELECT $$unfinished; SELECT 1").size() == 1);
}

TEST_CASE("what SQLite knows stays as it is") {
  for (const std::string_view same :
       {"SELECT a, [b c], `d`, \"e\" FROM t WHERE x = 'it''s' AND y = ?1", "INSERT INTO t VALUES (1, x'00')", "SELECT ~a, -b, a[1", "SELEC",
        "SELECT offset FROM t", "CREATE TABLE t (a INTEGER PRIMARY KEY, b TEXT DEFAULT 'x') STRICT", "SELECT 1 LIMIT 2 OFFSET 3", "",
        "CREATE TRIGGER x AFTER INSERT ON t BEGIN SELECT 1; END", "SELECT public FROM t", "UPDATE t SET a = 1 WHERE b IN (1, 2) RETURNING *"}) {
    CHECK(translated(same) == same);
  }
}

TEST_CASE("parameters and strings") {
  CHECK(translated("SELECT $1, $23") == "SELECT ?1, ?23");
  CHECK(translated("SELECT E'a\\n\\'b\\x41\\101\\u00e9'") == "SELECT 'a\n''bAA\xc3\xa9'");
  CHECK(translated("SELECT $$it's$$, $t$a$$b$t$") == "SELECT 'it''s', 'a$$b'");
}

TEST_CASE("casts") {
  CHECK(translated("SELECT $1::int") == "SELECT CAST(?1 AS int4)");
  CHECK(translated("SELECT '7'::int4::text, b") == "SELECT CAST(CAST('7' AS int4) AS text), b");
  CHECK(translated("SELECT a.b::bigint + f(x, (y))::float8") == "SELECT CAST(a.b AS int8) + CAST(f(x, (y)) AS REAL)");
  CHECK(translated("SELECT (a + b)::numeric(10,2)") == "SELECT CAST((a + b) AS NUMERIC)");
  CHECK(translated("SELECT x::varchar(3)") == "SELECT substr(CAST(x AS text), 1, 3)");
  CHECK(translated("SELECT x::timestamp(3) with time zone, 't'::bool::int") == "SELECT pg_timestamptz(x), CAST(pg_bool('t') AS int4)");
  CHECK(translated("SELECT CASE WHEN a THEN 1 ELSE 2 END::text") == "SELECT CAST(CASE WHEN a THEN 1 ELSE 2 END AS text)");
  CHECK(translated("SELECT c.oid::pg_catalog.regclass::pg_catalog.text") == "SELECT CAST(pg_regclass(c.oid) AS text)");
  CHECK(translated("SELECT x::int[], y::text []") == "SELECT pg__int4(x, 1007), CAST(y AS text) []");
  CHECK(translated("SELECT x IN (1)::int") == "SELECT x IN CAST((1) AS int4)");
  CHECK(translated("SELECT x::nonsense") == "42704 type \"nonsense\" does not exist");
}

TEST_CASE("names and operators of PostgreSQL's catalogs") {
  CHECK(translated("SELECT pg_catalog.count(*) FROM pg_catalog.pg_class, public.t") == "SELECT count(*) FROM pg_class, t");
  CHECK(translated("SELECT * FROM information_schema.Tables t") == "SELECT * FROM \"information_schema.tables\" t");
  CHECK(translated("SELECT columns.a, information_schema.columns.b FROM information_schema.columns WHERE 1") ==
        "SELECT columns.a, columns.b FROM \"information_schema.columns\" AS columns WHERE 1");
  CHECK(translated("SELECT * FROM current_schema() JOIN version() AS v") == "SELECT * FROM (SELECT current_schema() AS current_schema) AS current_schema JOIN (SELECT version() AS v) AS v");
  CHECK(translated("n !~ '^pg_' AND m ~ 'x' AND o ~* 'y'") == "n NOT REGEXP '^pg_' AND m REGEXP 'x' AND o REGEXP '(?i)' || 'y'");
  CHECK(translated("WHERE c.relname OPERATOR(pg_catalog.~) '^(t)$' COLLATE pg_catalog.default AND 1") == "WHERE c.relname REGEXP '^(t)$' AND 1");
  CHECK(translated("a ~~ b, a !~~* b, a ILIKE b, a = ~b") == "a LIKE b, a NOT LIKE b, a LIKE b, a = ~b");
  CHECK(translated("SELECT current_user, current_schema, current_schema(), t.current_user") ==
        "SELECT current_user(), current_schema(), current_schema(), t.current_user");
}

TEST_CASE("arrays") {
  CHECK(translated("a = ANY ($1)") == "a IN (SELECT value FROM json_each(pg_array_json(?1)))");
  CHECK(translated("a <> ALL(ARRAY[1, $2])") == "a NOT IN (SELECT value FROM json_each(pg_array_json(pg_array(1, ?2))))");
  CHECK(translated("a = ANY (SELECT 1)") == "a IN (SELECT 1)");
  CHECK(translated("SELECT ARRAY(SELECT a FROM t)") == "SELECT pg_array_of((WITH pg_array_rows(value) AS (SELECT a FROM t) SELECT array_agg(value) FROM pg_array_rows))");
  CHECK(translated("SELECT attrs[s] FROM t") == "SELECT pg_element(attrs, s) FROM t");
}

TEST_CASE("EXPLAIN shows plans, and with ANALYZE what ranges did") {
  CHECK(translated("EXPLAIN SELECT 1") == "EXPLAIN QUERY PLAN SELECT 1");
  CHECK(translated("explain verbose SELECT 1") == "EXPLAIN QUERY PLAN SELECT 1");
  CHECK(translated("EXPLAIN (COSTS OFF) SELECT 1") == "EXPLAIN QUERY PLAN SELECT 1");
  CHECK(translated("EXPLAIN (ANALYZE, BUFFERS) SELECT 1") == "EXPLAIN ROUTE ANALYZE SELECT 1");
  CHECK(translated("EXPLAIN ANALYZE SELECT 1") == "EXPLAIN ROUTE ANALYZE SELECT 1");
  CHECK(translated("EXPLAIN ROUTE SELECT 1") == "EXPLAIN ROUTE SELECT 1");
  CHECK(translated("EXPLAIN QUERY PLAN SELECT 1") == "EXPLAIN QUERY PLAN SELECT 1");
}

TEST_CASE("clauses") {
  CHECK(translated("SELECT * FROM t FOR UPDATE SKIP LOCKED") == "SELECT * FROM t ");
  CHECK(translated("INSERT INTO t (a) OVERRIDING SYSTEM VALUE VALUES (1)") == "INSERT INTO t (a) VALUES (1)");
  CHECK(translated("SELECT 1 LIMIT ALL OFFSET 3") == "SELECT 1 LIMIT -1 OFFSET 3");
  CHECK(translated("SELECT 1 OFFSET $1") == "SELECT 1 LIMIT -1 OFFSET ?1");
  CHECK(translated("SELECT string_agg(a, ',') FROM t") == "SELECT group_concat(a, ',') FROM t");
  CHECK(translated("SELECT n FROM generate_series(1, 5) AS s(n) WHERE n > 1") == "SELECT n FROM (SELECT value AS n FROM generate_series(1, 5)) AS s WHERE n > 1");
  CHECK(translated("TABLE t") == "SELECT * FROM t");
  CHECK(translated("UPDATE public.t x SET a = 1") == "UPDATE t AS x SET a = 1");
  CHECK(translated("UPDATE t SET a = 1") == "UPDATE t SET a = 1");
  const char* const key = "ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES u ON UPDATE NO ACTION";
  CHECK(translated(key) == key);
  CHECK(translated("SELECT * FROM t LEFT JOIN LATERAL (SELECT 1) u ON true").starts_with("0A000 "));
  CHECK(translated("select aid from generate_series(1, 5) as aid") == "select aid from (SELECT value AS aid FROM generate_series(1, 5)) as aid");
  CHECK(translated("select x from pg_catalog.unnest(a[1]) x, generate_series(1, 2)") ==
        "select x from \"pg_unnest_1_1(\"\"x\"\", pg_array0 HIDDEN)\"(pg_element(a, 1)) x, (SELECT value AS generate_series FROM generate_series(1, 2)) AS generate_series");
}

TEST_CASE("LIMIT as the standard spells it") {
  CHECK(translated("SELECT 1 FETCH FIRST ROW ONLY") == "SELECT 1 LIMIT 1");
  CHECK(translated("SELECT 1 FETCH NEXT $1 ROWS ONLY") == "SELECT 1 LIMIT ?1 ");
  CHECK(translated("SELECT 1 OFFSET 3 ROWS FETCH NEXT 2 ROWS ONLY") == "SELECT 1 LIMIT 3 , 2 ");
  CHECK(translated("SELECT 1 OFFSET $2 LIMIT $1") == "SELECT 1 LIMIT ?2 , ?1");
}

TEST_CASE("dates, times and intervals: literals, sums and parts") {
  CHECK(translated("SELECT date '2024-02-29', x date FROM t") == "SELECT pg_date( '2024-02-29'), x date FROM t");
  CHECK(translated("now() - interval '1 day'") == "pg_minus(now() , pg_interval( '1 day') COLLATE pg_interval)");
  CHECK(translated("a.b + $1 * '1 day'::interval") == "pg_plus(a.b , pg_times(?1 , pg_interval('1 day') COLLATE pg_interval))");
  CHECK(translated("current_date - 7 + 1 - x") == "pg_minus(pg_plus(pg_minus(pg_current_date() , 7) , 1) , x)");
  CHECK(translated("a - b * c + 1") == "a - b * c + 1");
  CHECK(translated("a - b > interval '1 hour'") == "pg_minus(a , b) > pg_interval( '1 hour') COLLATE pg_interval");
  CHECK(translated("EXTRACT(epoch FROM (a - b)) + 1") == "pg_extract('epoch',  (pg_minus(a , b))) + 1");
  CHECK(translated("now() AT TIME ZONE 'utc'") == "pg_timezone(now() , 'utc')");
  CHECK(translated("t.at AT TIME ZONE 'UTC' AT TIME ZONE $1") == "pg_timezone(pg_timezone(t.at , 'UTC', 'at') , ?1)");
  CHECK(translated("f(a) AT TIME ZONE interval '2 hours' AS b") == "pg_timezone(f(a) , 'interval ' || pg_interval( '2 hours') COLLATE pg_interval) AS b");
  CHECK(translated("CAST(a AS date), CAST(b AS INTEGER)") == "pg_date(a ), CAST(b  AS int4)");
}

TEST_CASE("calls with a grammar of their own") {
  CHECK(translated("position('b' in a), substring(a from 2 for 3), left(a, 1)") == "pg_position('b' , a), substring(a , 2 , 3), pg_left(a, 1)");
  CHECK(translated("substring(a from '^x') , b NOT SIMILAR TO 'a%' AND c") == "pg_substring(a , '^x') , b NOT REGEXP pg_similar( 'a%') AND c");
  CHECK(translated("(SELECT 1) UNION ALL (SELECT 2 LIMIT 1) ORDER BY 1") == " SELECT 1  UNION ALL SELECT * FROM (SELECT 2 LIMIT 1) ORDER BY 1");
  CHECK(translated("DELETE FROM t a USING u WHERE a.x = u.x") == "DELETE FROM t AS a WHERE EXISTS (SELECT 1 FROM u WHERE a.x = u.x)");
  CHECK(translated("trim(both 'x' from a), trim(leading from a), trim(a)") == "pg_btrim( 'x' , a), pg_ltrim(' ',  a), trim(a)");
  CHECK(translated("SELECT random()") == "SELECT pg_random()");
  CHECK(translated("CREATE VIEW v AS SELECT random()") == "CREATE VIEW v AS SELECT random()");
  CHECK(translated("a -> 'b' #>> '{c,0}'") == "a -> 'b' ->> pg_path( '{c,0}')");
  CHECK(translated("WHERE a ? 'k' AND b = ?") == "WHERE pg_json_has_all(a , pg_array( 'k')) AND b = ?");
  CHECK(translated("string_agg(DISTINCT a, ',' ORDER BY b DESC NULLS LAST, c)") == "pg_string_agg('d>+',  a, ',' , b , c)");
  CHECK(translated("SELECT DISTINCT ON (a) b FROM t").starts_with("0A000 "));
  CHECK(translated("SELECT 1 AS default") == "SELECT 1 AS \"default\"");
}

TEST_CASE("functions that return rows") {
  CHECK(translated("SELECT a, generate_series(1, $1) FROM t") == "SELECT a, pg_rows.value AS generate_series FROM t, generate_series(1, ?1) AS pg_rows");
  CHECK(translated("SELECT unnest(a) x, generate_subscripts(a, 1) FROM t") ==
        "SELECT pg_rows.pg_value0 x, pg_rows.pg_number - ((a) NOT LIKE '{%') AS generate_subscripts FROM t, \"pg_unnest_1_2(\"\"pg_value0\"\", \"\"pg_number\"\", pg_array0 HIDDEN)\"(a) AS pg_rows");
  CHECK(translated("SELECT unnest(a)") == "SELECT pg_rows.pg_value0 AS unnest FROM \"pg_unnest_1_2(\"\"pg_value0\"\", \"\"pg_number\"\", pg_array0 HIDDEN)\"(a) AS pg_rows");
  CHECK(translated("FROM t, LATERAL unnest($1, t.b) WITH ORDINALITY AS u(a, b, n) WHERE 1") ==
        "FROM t, \"pg_unnest_2_3(\"\"a\"\", \"\"b\"\", \"\"n\"\", pg_array0 HIDDEN, pg_array1 HIDDEN)\"(?1, t.b) AS u WHERE 1");
  CHECK(translated("SELECT r.a FROM (SELECT (information_schema._pg_expandarray(i.k)).n AS a, information_schema._pg_expandarray(i.k) AS k FROM i) r WHERE 1 = (r.k).x AND 1") ==
        "SELECT r.a FROM (SELECT pg_rows.pg_number AS a, pg_rows.pg_value0 AS k FROM i, \"pg_unnest_1_2(\"\"pg_value0\"\", \"\"pg_number\"\", pg_array0 HIDDEN)\"(i.k) AS pg_rows) r WHERE 1 = r.k AND 1");
  CHECK(translated("SELECT generate_series(1, 2), unnest(a)").starts_with("0A000 "));
  CHECK(translated("SELECT generate_series(1, 2), generate_series(1, 3)").starts_with("0A000 "));
  std::string deep = "1";
  for (int i = 0; i < 10; ++i) deep = "ARRAY(SELECT unnest(" + deep + "))";
  CHECK(translated("SELECT " + deep).starts_with("54001 "));
}

TEST_CASE("DEFAULT among VALUES leaves the column out") {
  CHECK(translated("INSERT INTO t (id, a, b) VALUES (DEFAULT, 1, DEFAULT), (DEFAULT, $1, DEFAULT)") == "INSERT INTO t (a) VALUES (1), (?1)");
  CHECK(translated("INSERT INTO t (id) VALUES (DEFAULT) RETURNING id") == "INSERT INTO t DEFAULT VALUES RETURNING id");
  CHECK(translated("INSERT INTO t (id, a) VALUES (DEFAULT, 1), (2, 2)").starts_with("0A000 "));
  CHECK(translated("INSERT INTO t VALUES (DEFAULT, 1)").starts_with("0A000 "));
}

TEST_CASE("names for the columns of sub-queries") {
  CHECK(translated("SELECT b FROM (VALUES (1, 'x'::text)) AS t(a, b)") == "SELECT b FROM (WITH pg_rows(a, b) AS (VALUES (1, CAST('x' AS text))) SELECT * FROM pg_rows) AS t");
  CHECK(translated("FROM a, (SELECT 1) b(x) WHERE 1") == "FROM a, (WITH pg_rows(x) AS (SELECT 1) SELECT * FROM pg_rows) AS b WHERE 1");
  CHECK(translated("SELECT f (x) FROM (SELECT 1) b") == "SELECT f (x) FROM (SELECT 1) b");
  CHECK(translated("FROM pg_catalog.pg_partition_ancestors(t.tgrelid) WITH ORDINALITY AS a(relid, depth) WHERE 1") ==
        "FROM (SELECT NULL AS relid, NULL AS depth LIMIT 0) AS a WHERE 1");
}

TEST_CASE("places in the translation come from places in the statement") {
  const std::string_view statement = "SELECT $1::int, nonsense";
  const auto translation = Translation::of(statement);
  REQUIRE(translation);
  CHECK(translation->original_offset(translation->sql().find("nonsense")) == statement.find("nonsense"));
}
