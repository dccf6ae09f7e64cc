// CREATE and DROP SCHEMA, as tools that begin anew send them.
#include <doctest/doctest.h>

#include "unit/pg/talk.hpp"

using ddb::pg::Talk;

TEST_CASE("DROP SCHEMA public CASCADE empties the database, and CREATE SCHEMA follows it") {
  Talk talk;
  talk.sql(
      "CREATE TABLE owner (id SERIAL PRIMARY KEY); CREATE TABLE pet (id SERIAL PRIMARY KEY, owner_id INT REFERENCES owner (id))");
  talk.sql("CREATE VIEW pets AS SELECT * FROM pet JOIN owner ON owner.id = owner_id");
  CHECK(talk.sql("CREATE SCHEMA IF NOT EXISTS \"public\"").contains("already exists, skipping"));
  CHECK(talk.sql("CREATE SCHEMA public").contains("42P06"));
  CHECK(talk.sql("DROP SCHEMA public").contains("2BP01"));
  CHECK(talk.sql("SELECT count(*) FROM pg_class WHERE relkind IN ('r', 'v') AND oid >= 16384").contains("3"));
  CHECK_FALSE(talk.sql("DROP SCHEMA IF EXISTS \"public\" CASCADE").contains("Error"));
  CHECK(talk.sql("SELECT count(*) FROM pg_class WHERE relkind IN ('r', 'v') AND oid >= 16384").contains("0"));
  CHECK_FALSE(talk.sql("CREATE SCHEMA \"public\"").contains("Error"));
  CHECK(talk.sql("SELECT * FROM pet").contains("42P01"));
}

TEST_CASE("a schema keeps its tables apart, and search_path says where names are looked for") {
  Talk talk;
  talk.sql("CREATE SCHEMA shop; CREATE TABLE shop.item (id serial PRIMARY KEY, name text UNIQUE); CREATE TABLE item (id int)");
  talk.sql("CREATE TABLE shop.sale (id int PRIMARY KEY, item_id int REFERENCES shop.item (id) ON DELETE CASCADE)");
  CHECK(talk.sql("INSERT INTO shop.item (name) VALUES ('lamp') RETURNING id").contains("D 1\n"));
  CHECK(talk.sql("SELECT item.name, shop.item.id FROM shop.item").contains("D lamp|1\n"));
  CHECK(talk.sql("INSERT INTO shop.item AS i (name) VALUES ('lamp') ON CONFLICT (name) DO UPDATE SET name = i.name || 2 "
                 "RETURNING i.name")
            .contains("D lamp2\n"));
  CHECK(talk.sql("SELECT count(*) FROM item").contains("D 0\n"));
  CHECK(talk.sql("SET search_path TO shop, public; SELECT name FROM item").contains("D lamp2\n"));
  CHECK(talk.sql("CREATE TABLE note (a int); ALTER TABLE note RENAME TO notes; SELECT current_schema(), 'notes'::regclass, "
                 "'public.item'::regclass")
            .contains("D shop|notes|public.item\n"));
  CHECK(talk.sql("RESET search_path; SELECT 'shop.notes'::regclass, to_regclass('notes') IS NULL").contains("D shop.notes|t\n"));
  CHECK(talk.sql("SELECT schemaname, tablename FROM pg_tables WHERE tablename IN ('item', 'notes') ORDER BY 1, 2")
            .contains("D public|item\nD shop|item\nD shop|notes\n"));
  CHECK(talk.sql("ALTER TABLE shop.notes SET SCHEMA public; SELECT count(*) FROM notes").contains("D 0\n"));
  CHECK(talk.sql("DROP SCHEMA shop").contains("E 2BP01 "));
  CHECK(talk.sql("DROP SCHEMA shop CASCADE; SELECT count(*) FROM pg_tables WHERE schemaname = 'shop'").contains("D 0\n"));
}

TEST_CASE("a schema that is not there") {
  Talk talk;
  CHECK(talk.sql("CREATE SCHEMA pg_mine").contains("E 42939 "));
  CHECK(talk.sql("BEGIN; CREATE SCHEMA audit; ROLLBACK; DROP SCHEMA audit").contains("E 3F000 "));
  CHECK(talk.sql("DROP SCHEMA IF EXISTS audit CASCADE").contains("does not exist, skipping"));
  CHECK(talk.sql("CREATE TABLE audit.t (a int)").contains("E 3F000 "));
}

TEST_CASE("comments and RETURNING name columns with their schema") {
  Talk talk;
  talk.sql("CREATE SCHEMA shop; CREATE TABLE shop.item (id int PRIMARY KEY, price int)");
  CHECK(talk.sql("COMMENT ON COLUMN shop.item.price IS 'in cents'; SELECT col_description('shop.item'::regclass, 2)")
            .contains("D in cents\n"));
  CHECK(talk.sql("SET search_path = shop; COMMENT ON COLUMN item.id IS 'a key'; SELECT col_description('item'::regclass, 1)")
            .contains("D a key\n"));
  CHECK(talk.sql("INSERT INTO shop.item VALUES (1, 5) RETURNING shop.item.id, shop.item.price").contains("D 1|5\n"));
}

TEST_CASE("types of a schema that is no public one, and its sequences") {
  Talk talk;
  CHECK(does(talk, "CREATE SCHEMA app; CREATE DOMAIN app.email AS text CHECK (VALUE ~ '@')"));
  CHECK(does(talk, "CREATE TABLE app.users (id serial PRIMARY KEY, mail app.email UNIQUE, n int DEFAULT 0)"));
  CHECK(rows(talk, "INSERT INTO app.users (mail) VALUES ('a@b') RETURNING *") == "1|a@b|0");
  CHECK(rows(talk, "INSERT INTO app.users (mail) VALUES ('a')").starts_with("E 23514"));
  CHECK(does(talk, "SET search_path = app; CREATE TABLE other (mail email)"));
  CHECK(rows(talk, "INSERT INTO other VALUES ('a')").starts_with("E 23514"));
  CHECK(does(talk, "TRUNCATE users RESTART IDENTITY"));
  CHECK(rows(talk, "INSERT INTO users (mail) VALUES ('c@d') RETURNING id") == "1");
}

TEST_CASE("what lies in a schema does all that lies in public does") {
  Talk talk;
  CHECK(does(talk, "CREATE SCHEMA app; SET search_path = app"));
  CHECK(does(talk, "CREATE TABLE self (id int PRIMARY KEY, up int REFERENCES self ON DELETE CASCADE, a int, UNIQUE (a))"));
  CHECK(does(talk, "INSERT INTO self VALUES (1, NULL, 1), (2, 1, 2); DELETE FROM self WHERE id = 1"));
  CHECK(rows(talk, "SELECT count(*) FROM self") == "0");
  CHECK(does(talk, "INSERT INTO self VALUES (1, NULL, 1)"));
  CHECK(rows(talk, "INSERT INTO self VALUES (9, 1, 1) ON CONFLICT ON CONSTRAINT self_a_key DO UPDATE SET id = 5 RETURNING id") ==
        "5");
  CHECK(rows(talk, "SELECT a FROM self WHERE id = 5 FOR UPDATE NOWAIT") == "1");
  CHECK(does(talk, "ALTER TABLE self DROP CONSTRAINT self_a_key; ALTER TABLE self DROP CONSTRAINT self_up_fkey"));
  CHECK(does(talk, "CREATE TABLE t (id serial PRIMARY KEY, n bigserial)"));
  CHECK(rows(talk, "SELECT setval(pg_get_serial_sequence('t', 'id'), 60)") == "60");
  CHECK(rows(talk, "INSERT INTO t DEFAULT VALUES RETURNING *") == "61|1");
  CHECK(does(talk, "CREATE FUNCTION above(m int) RETURNS TABLE (k int) LANGUAGE sql AS $$ SELECT id FROM t WHERE id > m $$"));
  CHECK(rows(talk, "SELECT * FROM above(1)") == "61");
  CHECK(does(
      talk,
      "CREATE FUNCTION f(m int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN FOR i IN 1..m LOOP NULL; END LOOP; RETURN m; END $$"));
  CHECK(talk.sql("SELECT f(2)").contains("T f:23\nD 2\n"));
  CHECK(does(talk, "DROP SCHEMA app CASCADE"));
  CHECK(rows(talk, "SELECT count(*) FROM pg_class WHERE relname LIKE 't%seq'") == "0");
}

TEST_CASE("a label's new name is in arrays, too, and a rule finds its table") {
  Talk talk;
  CHECK(does(talk, "CREATE SCHEMA app; SET search_path = app; CREATE TYPE st AS ENUM ('a', 'b'); CREATE TABLE e (s st, k st[])"));
  CHECK(does(talk, "INSERT INTO e VALUES ('a', '{b,a}'), ('b', NULL); ALTER TYPE st RENAME VALUE 'a' TO 'c'"));
  CHECK(rows(talk, "SELECT * FROM e ORDER BY s") == "c|{b,c} b|NULL");
  CHECK(does(talk, "CREATE RULE keep AS ON DELETE TO e DO INSTEAD NOTHING; DELETE FROM e"));
  CHECK(rows(talk, "SELECT count(*) FROM e") == "2");
}

TEST_CASE("SQLite's clients reach each object by its stored name") {
  Talk talk;
  const auto other = ddb::sql::Session::open(talk.memory.kv, *talk.memory.catalog).value();
  REQUIRE(other->execute(R"(CREATE TABLE "shop.old" (n))"));
  REQUIRE(other->execute("CREATE VIEW choices (enum_label) AS VALUES ('a')"));
  REQUIRE(does(talk, R"(CREATE SCHEMA shop; CREATE TYPE shop.mood AS ENUM ('ok'); CREATE TABLE "shop.new" (n int))"));
  REQUIRE(other->execute(R"(CREATE TABLE "shop.item" AS SELECT * FROM "shop.mood")"));
  REQUIRE(other->execute(R"(INSERT INTO "~2~shop.new" VALUES (7))"));
  CHECK(rows(talk, R"(SELECT * FROM shop.item a, "shop.item" b, "shop.new")") == "ok|ok|7");
  CHECK(does(talk, R"(CREATE TABLE IF NOT EXISTS "shop.item" (n int))"));
  CHECK(rows(talk, "SELECT schemaname, tablename FROM pg_tables WHERE schemaname IN ('public', 'shop') ORDER BY 2") ==
        "shop|item public|shop.new public|shop.old");
  const auto schema = talk.memory.catalog->schema();
  CHECK(schema->views.size() == 1);
  CHECK(schema->find_type("shop.mood")->identity == ddb::sql::ObjectIdentity{ddb::sql::ObjectKind::enumeration, "shop", "mood"});
}
