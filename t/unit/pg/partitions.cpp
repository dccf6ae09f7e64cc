// Partitioned tables, and the definitions of row-level security.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string>

#include "sql/catalog/schema_level.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

bool fails_with(Talk& talk, const std::string& sql, const std::string& sqlstate) {
  const std::string said = rows(talk, sql);
  if (!said.starts_with("E " + sqlstate)) MESSAGE(sql << " -> " << said);
  return said.starts_with("E " + sqlstate);
}

void make_log(Talk& talk) {
  REQUIRE(does(talk,
               "CREATE TABLE log (id int, day date, what text DEFAULT 'x', PRIMARY KEY (day, id)) PARTITION BY RANGE (day);"
               "CREATE TABLE jan PARTITION OF log FOR VALUES FROM ('2024-01-01') TO ('2024-02-01');"
               "CREATE TABLE feb PARTITION OF log FOR VALUES FROM ('2024-02-01') TO (date '2024-02-01' + 29);"
               "INSERT INTO log (id, day) VALUES (1, '2024-01-31'), (2, '2024-02-01')"));
}

}  // namespace

TEST_CASE("a partition has just its rows, and a row that fits none is refused") {
  Talk talk;
  make_log(talk);
  CHECK(rows(talk, "SELECT id, day + 1 FROM jan") == "1|2024-02-01");
  CHECK(rows(talk, "INSERT INTO log VALUES (3, '2024-03-01')").contains("no partition of relation \"log\" found for row"));
  CHECK(fails_with(talk, "UPDATE log SET day = '2023-01-01'", "23514"));
  CHECK(rows(talk, "INSERT INTO feb (id, day) VALUES (3, '2024-02-29') RETURNING feb.id, what") == "3|x");
  CHECK(fails_with(talk, "INSERT INTO feb VALUES (4, '2024-01-01')", "23514"));
  CHECK(fails_with(talk, "UPDATE feb SET day = '2024-01-01'", "23514"));
  CHECK(talk.sql("UPDATE feb f SET what = 'y' WHERE f.id = 1 OR id = 2") == "C UPDATE 1\nZ I\n");
  CHECK(rows(talk, "DELETE FROM jan RETURNING id") == "1");
  CHECK(does(talk, "UPDATE log SET day = '2024-01-09' WHERE id = 2"));
  CHECK(rows(talk, "SELECT id, what FROM jan") == "2|y");
  CHECK(rows(talk, "SELECT count(*) FROM ONLY log") == "0");
  CHECK(does(talk, "ALTER TABLE log RENAME day TO at"));
  CHECK(fails_with(talk, "ALTER TABLE log DROP at", "42P16"));
  CHECK(rows(talk,
             "SELECT relname, relkind, pg_get_partkeydef(oid), pg_get_expr(relpartbound, oid) FROM pg_class "
             "WHERE relname IN ('log', 'feb') ORDER BY 1") ==
        "feb|r|NULL|FOR VALUES FROM ('2024-02-01') TO ('2024-03-01') log|p|RANGE (at)|NULL");
  CHECK(rows(talk, "SELECT count(*) FROM pg_inherits WHERE inhparent = 'log'::regclass") == "2");
  CHECK(rows(talk, "SELECT count(*) FROM pg_type WHERE typname = 'feb'") == "1");
}

TEST_CASE("bounds of partitions do not overlap, and the default partition has the rest") {
  Talk talk;
  make_log(talk);
  const std::string create = "CREATE TABLE other PARTITION OF log FOR VALUES ";
  CHECK(fails_with(talk, create + "FROM ('2024-02-29') TO (MAXVALUE)", "42P17"));
  CHECK(fails_with(talk, create + "FROM ('2025-01-01') TO ('2025-01-01')", "42P17"));
  CHECK(fails_with(talk, create + "IN ('2025-01-01')", "42P16"));
  CHECK(does(talk, "CREATE TABLE rest PARTITION OF log DEFAULT; INSERT INTO log VALUES (3, '2030-01-01')"));
  CHECK(fails_with(talk, create + "FROM ('2030-01-01') TO (MAXVALUE)", "23514"));
  CHECK(does(talk, create + "FROM (MINVALUE) TO ('2024-01-01'); INSERT INTO log VALUES (4, '1999-01-01')"));
  CHECK(rows(talk, "SELECT id FROM rest") == "3");
  CHECK(does(talk,
             "CREATE TABLE m (a int, b int) PARTITION BY RANGE (a, b);"
             "CREATE TABLE m1 PARTITION OF m FOR VALUES FROM (-1, MINVALUE) TO (2, 10);"
             "CREATE TABLE m2 PARTITION OF m FOR VALUES FROM (2, 10) TO (10, MAXVALUE);"
             "INSERT INTO m VALUES (-1, 99), (2, 9), (2, 10), (10, 99);"
             "CREATE SCHEMA s; CREATE TABLE s.l (k text) PARTITION BY LIST (k);"
             "CREATE TABLE s.n PARTITION OF s.l FOR VALUES IN (NULL, 'it''s'); INSERT INTO s.l VALUES (NULL), ('it''s')"));
  CHECK(rows(talk, "SELECT * FROM m2 ORDER BY a") == "2|10 10|99");
  CHECK(fails_with(talk, "SELECT ctid FROM m2", "0A000"));
  CHECK(fails_with(talk, "SELECT a FROM m2 FOR UPDATE SKIP LOCKED", "0A000"));
  CHECK(fails_with(talk, "INSERT INTO m VALUES (3, NULL)", "23514"));
  CHECK(fails_with(talk, "INSERT INTO s.l VALUES ('b')", "23514"));
  CHECK(fails_with(talk, "CREATE TABLE h (a jsonb) PARTITION BY HASH (a)", "0A000"));
  CHECK(fails_with(talk, "CREATE TABLE h (a int) PARTITION BY LIST (b)", "42703"));
  CHECK(does(talk, "DROP SCHEMA s CASCADE; DROP TABLE m, m1, log"));
  CHECK(rows(talk, "SELECT count(*) FROM sqlite_schema") == "0");
}

TEST_CASE("a partition takes its rows, indexes and checks with it, and fires no trigger") {
  Talk talk;
  make_log(talk);
  CHECK(does(talk,
             "CREATE TABLE seen (op text); CREATE FUNCTION see() RETURNS trigger LANGUAGE plpgsql AS "
             "$$ BEGIN INSERT INTO seen VALUES (TG_OP); RETURN NULL; END $$;"
             "CREATE TRIGGER see AFTER INSERT OR DELETE ON log FOR EACH ROW EXECUTE FUNCTION see();"
             "CREATE UNIQUE INDEX once ON feb (what); ALTER TABLE feb ADD CONSTRAINT small CHECK (id < 10)"));
  for (const char* const change : {"ALTER TABLE log DETACH PARTITION feb",
                                   "ALTER TABLE log ATTACH PARTITION feb FOR VALUES FROM ('2024-02-01') TO ('2024-03-01')"}) {
    CAPTURE(change);
    CHECK(does(talk, change));
    CHECK(rows(talk, "SELECT id FROM feb") == "2");
    CHECK(rows(talk, "SELECT count(*) FROM log") == (std::string{change}.contains("DETACH") ? "1" : "2"));
    CHECK(fails_with(talk, "INSERT INTO feb VALUES (3, '2024-02-02')", "23505"));
    CHECK(rows(talk, "INSERT INTO feb VALUES (30, '2024-02-02', 'y')").contains("check constraint \"small\""));
  }
  CHECK(does(talk, "BEGIN; DROP TABLE jan; ROLLBACK; INSERT INTO log VALUES (30, '2024-01-02'); TRUNCATE feb"));
  CHECK(rows(talk, "SELECT count(*) FROM log") == "2");
  CHECK(does(talk, "DROP TABLE jan, feb"));
  CHECK(rows(talk, "SELECT count(*) FROM log") == "0");
  CHECK(rows(talk, "SELECT * FROM seen") == "INSERT");
  CHECK(fails_with(talk, "INSERT INTO log VALUES (1, '2024-01-02')", "23514"));
}

TEST_CASE("a table is attached if it fits, with its foreign keys") {
  Talk talk;
  CHECK(does(talk,
             "CREATE TABLE queue (name text PRIMARY KEY); INSERT INTO queue VALUES ('a');"
             "CREATE TABLE job (name text, id int) PARTITION BY LIST (name); ALTER TABLE job ADD PRIMARY KEY (name, id)"));
  for (const char* const name : {"a", "b"})
    CHECK(does(talk, fmt::format("CREATE TABLE {0} (LIKE job); ALTER TABLE {0} ADD PRIMARY KEY (name, id);"
                                 "ALTER TABLE {0} ADD FOREIGN KEY (name) REFERENCES queue;"
                                 "ALTER TABLE job ATTACH PARTITION {0} FOR VALUES IN ('{0}')",
                                 name)));
  CHECK(does(talk, "INSERT INTO job VALUES ('a', 1)"));
  CHECK(fails_with(talk, "INSERT INTO job VALUES ('b', 1)", "23503"));
  const std::string attach = "ALTER TABLE job ATTACH PARTITION c FOR VALUES IN ('c')";
  CHECK(does(talk, "CREATE TABLE c (LIKE job)"));
  CHECK(does(talk, "ALTER TABLE c ADD FOREIGN KEY (name) REFERENCES queue; INSERT INTO c VALUES ('a', 2)"));
  CHECK(fails_with(talk, attach, "23514"));
  CHECK(does(talk, "BEGIN; DELETE FROM c; " + attach + "; ROLLBACK"));
  CHECK(does(talk, "ALTER TABLE c ADD more int; DELETE FROM c"));
  CHECK(fails_with(talk, attach, "42804"));
}

TEST_CASE("TRUNCATE CASCADE does not delete the rows of other partitions") {
  Talk talk;
  make_log(talk);
  CHECK(does(talk, "CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (1)"));
  CHECK(does(talk, "ALTER TABLE jan ADD FOREIGN KEY (id) REFERENCES p"));
  CHECK(does(talk, "TRUNCATE p CASCADE"));
  CHECK(rows(talk, "SELECT count(*) FROM jan") == "0");
  CHECK(rows(talk, "SELECT count(*) FROM log") == "1");
}

TEST_CASE("policies are stored, and follow their table") {
  Talk talk;
  CHECK(
      does(talk,
           "CREATE TABLE note (id int, who text); ALTER TABLE note ENABLE ROW LEVEL SECURITY, ADD more int;"
           "CREATE POLICY own ON note USING (who = 'ada'); CREATE POLICY w ON note AS RESTRICTIVE FOR INSERT WITH CHECK (id > 0);"
           "ALTER POLICY w ON note RENAME TO written; ALTER POLICY written ON note TO CURRENT_USER WITH CHECK (id > 1)"));
  CHECK(sql::level_of(*talk.memory.catalog->schema()).number == 7);
  CHECK(does(talk, "ALTER TABLE note RENAME TO memo; ALTER TABLE memo ALTER more TYPE text"));
  CHECK(rows(talk, "SELECT tablename, policyname, permissive, roles, cmd, qual, with_check FROM pg_policies ORDER BY 2") ==
        "memo|own|PERMISSIVE|{public}|ALL|(who = 'ada')|NULL memo|written|RESTRICTIVE|{tester}|INSERT|NULL|(id > 1)");
  CHECK(rows(talk, "SELECT relrowsecurity, relforcerowsecurity FROM pg_class WHERE relname = 'memo'") == "t|f");
  CHECK(fails_with(talk, "CREATE POLICY own ON memo USING (true)", "42710"));
  CHECK(fails_with(talk, "CREATE POLICY p ON memo USING (nothing = 1)", "42703"));
  CHECK(fails_with(talk, "CREATE POLICY p ON memo TO nobody USING (true)", "42704"));
  CHECK(fails_with(talk, "ALTER TABLE memo DROP who", "2BP01"));
  CHECK(does(talk, "DROP POLICY own ON memo; DROP POLICY IF EXISTS own ON memo; ALTER TABLE memo DROP who; DROP TABLE memo"));
  CHECK(sql::level_of(*talk.memory.catalog->schema()).number == 0);
}
