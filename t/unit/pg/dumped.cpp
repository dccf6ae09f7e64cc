// Definitions as pg_dump asks for them, that PostgreSQL is to read.
#include <doctest/doctest.h>

#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

TEST_CASE("a view is shown in the words that made it, with the present names") {
  Talk talk;
  const std::string query =
      "SELECT sum(n) AS s, now() - at AS age, '*/'::text || 7 / 2 AS t FROM t WHERE w ILIKE 'a%' GROUP BY at";
  CHECK(does(talk, "CREATE TABLE t (n numeric(8,2), at timestamptz, w text); INSERT INTO t VALUES (1.50, now(), 'Ab')"));
  CHECK(does(talk, "CREATE VIEW v AS " + query + "; CREATE OR REPLACE VIEW r AS " + query));
  CHECK(does(talk, "CREATE MATERIALIZED VIEW m AS " + query));
  const std::string shown = " " + query + ";";
  const auto folded = [](std::string text) { return text.replace(text.find("ilike"), 5, "ILIKE"); };
  for (const char* view : {"v", "r", "m"}) {
    CAPTURE(view);
    CHECK(folded(rows(talk, "SELECT pg_get_viewdef('" + std::string{view} + "'::regclass)")) == shown);
    CHECK(rows(talk, "SELECT s, t FROM " + std::string{view}) == "1.50|*/3");
  }
  CHECK(folded(rows(talk, "SELECT definition FROM pg_views WHERE viewname = 'v'")) == shown);
  CHECK(does(talk, "ALTER TABLE t RENAME TO u"));
  const std::string after = rows(talk, "SELECT pg_get_viewdef('v'::regclass)");
  CHECK(after.contains("FROM u AS t "));
  CHECK(rows(talk, "SELECT s FROM v") == "1.50");
}

TEST_CASE("who does not look in public is told that a name is there") {
  Talk talk;
  CHECK(does(talk,
             "CREATE TYPE mood AS ENUM ('sad'); CREATE TABLE a (id serial PRIMARY KEY, feels mood DEFAULT 'sad'); "
             "CREATE TABLE b (a int REFERENCES a (id)); CREATE VIEW v AS WITH b AS (SELECT 1 AS one) SELECT a.id FROM a, b"));
  const std::string key = "SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'f'";
  const std::string defaults = "SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef ORDER BY 1";
  const std::string type = "SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attname = 'feels'";
  CHECK(rows(talk, key) == "FOREIGN KEY (a) REFERENCES a(id)");
  CHECK(rows(talk, defaults) == "'sad'::mood nextval('a_id_seq'::regclass)");
  CHECK(rows(talk, type) == "mood");
  CHECK(does(talk, "SET search_path TO ''"));
  CHECK(rows(talk, key) == "FOREIGN KEY (a) REFERENCES public.a(id)");
  CHECK(rows(talk, defaults) == "'sad'::public.mood nextval('public.a_id_seq'::regclass)");
  CHECK(rows(talk, type) == "public.mood");
  CHECK(rows(talk, "SELECT definition FROM pg_views WHERE viewname = 'v'").contains("SELECT a.id FROM"));
  CHECK(rows(talk, "SELECT pg_get_viewdef('v'::regclass)") == " WITH b AS (SELECT 1 AS one) SELECT a.id FROM public.a, b;");
}

TEST_CASE("a dump of another schema, with its collations and identities") {
  Talk talk;
  CHECK(does(
      talk,
      "CREATE SCHEMA shop; CREATE TABLE shop.c (id bigint NOT NULL, n character varying(40) COLLATE pg_catalog.\"C\" NOT NULL)"));
  CHECK(does(talk,
             "ALTER TABLE shop.c ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME shop.c_id_seq START WITH 1 "
             "INCREMENT BY 1 NO MINVALUE NO MAXVALUE CACHE 1)"));
  CHECK(does(talk, "INSERT INTO shop.c OVERRIDING SYSTEM VALUE VALUES (1, 'a'), (2, 'b')"));
  CHECK(rows(talk, "SELECT pg_catalog.setval('shop.c_id_seq', 2, true)") == "2");
  CHECK(rows(talk, "INSERT INTO shop.c (n) VALUES ('c') RETURNING id") == "3");
}

TEST_CASE("expiry rules and table groups are options of columns, which pg_dump prints") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (tenant int NOT NULL, id int NOT NULL, at timestamptz, PRIMARY KEY (tenant, id))"));
  const std::string options =
      "SELECT attname, array_to_string(attoptions, ', ') FROM pg_attribute WHERE attoptions IS NOT NULL ORDER BY attnum";
  CHECK(does(talk, "ALTER TABLE ONLY public.t ALTER COLUMN at SET (ddb.expire_after='30 days')"));
  CHECK(does(talk, "ALTER TABLE ONLY public.t ALTER COLUMN tenant SET (ddb.table_group='shop')"));
  CHECK(rows(talk, options) == "tenant|ddb.table_group='shop' at|ddb.expire_after='30 days'");
  CHECK(rows(talk, "ALTER TABLE t ALTER COLUMN at SET (ddb.expires='1 day')").starts_with("E 22023"));
  CHECK(does(talk, "ALTER TABLE t ALTER COLUMN at RESET (ddb.expire_after)"));
  CHECK(does(talk, "ALTER TABLE t ALTER COLUMN tenant RESET (ddb.table_group)"));
  CHECK(rows(talk, options).empty());
}

TEST_CASE("a definition that is dumped as its translation finds a function whose types the dump has spelled otherwise") {
  Talk talk;
  CHECK(does(talk,
             "CREATE SCHEMA shop; CREATE TYPE mood AS ENUM ('sad'); CREATE TABLE t (a int); CREATE TABLE log (a int);"
             "CREATE FUNCTION g(x integer) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN x + 1; END';"
             "CREATE FUNCTION g(x bigint) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 0; END';"
             "CREATE FUNCTION shop.h(x character varying, m public.mood) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 7; END'"));
  CHECK(does(talk,
             "CREATE RULE r AS ON INSERT TO t WHERE pg_call('g(int)', '', new.a) > 2 DO "
             "INSERT INTO log VALUES (pg_call('g(int)', '', new.a)), (pg_call('shop.h(varchar(9), mood)', '', 'a', 'sad'))"));
  CHECK(does(talk, "CREATE VIEW v AS SELECT pg_call('g(int4)', '', a) AS n FROM t"));
  CHECK(does(talk, "CREATE TABLE u (a int DEFAULT pg_call('g(int)', '', 4), b int)"));
  CHECK(does(talk, "INSERT INTO t VALUES (1), (2)"));
  CHECK(rows(talk, "TABLE log") == "3 7");
  CHECK(rows(talk, "TABLE v") == "2 3");
  CHECK(rows(talk, "INSERT INTO u (b) VALUES (1) RETURNING a") == "5");
  CHECK(rows(talk, "DROP FUNCTION shop.h").starts_with("E 2BP01"));
  CHECK(does(talk, "ALTER FUNCTION shop.h RENAME TO k; INSERT INTO t VALUES (5)"));
  CHECK(rows(talk, "TABLE log") == "3 7 6 7");
}
