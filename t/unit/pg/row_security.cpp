// Row-level security where ddb is not as PostgreSQL, or scripts/policies.txt cannot show it.
#include <doctest/doctest.h>

#include <string>

#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

/// Ada sees note 1, and not note 2.
struct Notes : Talk {
  Notes() {
    for (const char* const text :
         {"CREATE ROLE boss", "CREATE ROLE ada", "GRANT CREATE ON SCHEMA public TO boss, ada", "SET ROLE boss",
          "CREATE TABLE note (id int PRIMARY KEY, who text, body text, open boolean DEFAULT false)",
          "INSERT INTO note VALUES (1, 'ada', '1'), (2, 'bob', 'secret')", "GRANT ALL ON note TO ada",
          "ALTER TABLE note ENABLE ROW LEVEL SECURITY",
          "CREATE POLICY own ON note USING (lower(who) = current_setting('app.who') OR open = true)", "SET app.who = 'ada'",
          "SET ROLE ada"})
      REQUIRE(does(*this, text));
  }

  bool refuses(const std::string& text, const std::string& state = "42501") {
    const std::string said = rows(*this, text);
    if (!said.starts_with("E " + state)) MESSAGE(text << " -> " << said);
    return said.starts_with("E " + state);
  }
};

/// Rows 1 and 2 are in the partition one, and the secret is in rest. Ada may do everything with one, and nothing else.
struct Partitioned : Notes {
  explicit Partitioned(const std::string& key = "k") {
    const std::string create = "CREATE TABLE log (k int, id int, body text) PARTITION BY LIST (" + key + ")";
    for (const char* const text :
         {"SET ROLE boss", create.c_str(), "CREATE INDEX ON log (id)", "CREATE TABLE one PARTITION OF log FOR VALUES IN (1)",
          "CREATE TABLE rest PARTITION OF log DEFAULT", "INSERT INTO log VALUES (2, 3, 'secret'), (1, 1, '1'), (1, 2, '2')",
          "GRANT ALL ON one TO ada"})
      REQUIRE(does(*this, text));
  }
};

}  // namespace

TEST_CASE("SE13: what cannot be given its policies is refused") {
  Notes notes;
  REQUIRE(does(notes, "CREATE TABLE seen (body text); CREATE TEMP VIEW mine AS SELECT * FROM note"));
  REQUIRE(does(notes, "CREATE TRIGGER look AFTER INSERT ON seen BEGIN UPDATE seen SET body = (SELECT max(body) FROM note); END"));
  for (const char* const text :
       {"INSERT INTO seen VALUES ('')", "WITH note AS (SELECT 1) SELECT * FROM \"pg_temp.mine\" CROSS JOIN note ON 1",
        "SELECT * FROM mine FOR UPDATE", "INSERT INTO seen AS s VALUES ('') RETURNING (SELECT max(body) FROM mine)",
        "SELECT who FROM main.note CROSS JOIN seen ON 1",
        "UPDATE note SET body = (SELECT max(who) FROM main.note CROSS JOIN seen ON 1)",
        "UPDATE main.note SET body = '' WHERE 1 = 1 = 1", "REPLACE INTO note VALUES (2, 'ada', '', false)",
        "UPDATE OR REPLACE note SET id = 2", "SELECT note.rowid FROM note NATURAL JOIN seen CROSS JOIN seen s ON 1",
        "SELECT *, note.rowid FROM note CROSS JOIN seen ON 1", "SELECT 1 WHERE (2, 'bob', 'secret', 0) IN note = 1 = 1",
        "CREATE TEMP TABLE seen (a); INSERT INTO main.seen VALUES ('')"})
    CHECK(notes.refuses(text, "0A000"));
  CHECK(rows(notes, "SELECT rowid, mine.body FROM note, mine") == "1|1");
  CHECK(rows(notes, "SELECT who FROM main.note") == "ada");
  CHECK(rows(notes, "SELECT (2, 'bob', 'secret', 0) IN note") == "f");

  const auto session = notes.memory.session();
  REQUIRE(session->execute("SET ROLE ada"));
  const auto read = session->execute("SELECT * FROM note");
  CHECK((!read && read.error().error.message.contains("row-level security applies")));
}

TEST_CASE("SE9, SE13: a trigger is judged however it is fired") {
  for (const std::string table : {"note", "other"}) {
    Notes notes;
    REQUIRE(does(notes, "SET ROLE boss; CREATE TABLE other (body text)"));
    REQUIRE(does(notes, "SET ROLE ada; CREATE TABLE seen (body text); CREATE TABLE parent (id int PRIMARY KEY)"));
    REQUIRE(does(notes, "CREATE TABLE child (id int REFERENCES parent ON DELETE CASCADE)"));
    REQUIRE(does(notes, "INSERT INTO parent VALUES (1); INSERT INTO child VALUES (1)"));
    REQUIRE(does(notes, "CREATE TRIGGER look AFTER DELETE ON child BEGIN INSERT INTO seen SELECT body FROM " + table + "; END"));
    for (const char* const text : {"DELETE FROM parent", "TRUNCATE child", "UPDATE OR REPLACE parent SET id = 1"})
      CHECK(notes.refuses(text, table == "note" ? "0A000" : "42501"));
    CHECK(does(notes, "INSERT INTO parent VALUES (2)"));
  }
}

TEST_CASE("SE13: a view has its owner's policies also within a superuser's view") {
  Notes notes;
  REQUIRE(does(notes, "CREATE VIEW adas AS SELECT body FROM note"));
  REQUIRE(does(notes, "RESET ROLE; CREATE VIEW around AS SELECT * FROM adas; GRANT SELECT ON around TO ada"));
  CHECK(rows(notes, "SET ROLE ada; SELECT * FROM around") == "1");
}

TEST_CASE("SE13: a comment in a temporary view borrows no rights from a view that is changed") {
  Notes notes;
  REQUIRE(does(notes, "SET ROLE boss; CREATE VIEW one AS SELECT id, body FROM note WHERE id = 1; GRANT ALL ON one TO ada"));
  REQUIRE(does(notes, "SET ROLE ada"));
  for (const std::string path : {"0", "1"}) {
    REQUIRE(does(notes, "CREATE OR REPLACE TEMP VIEW forged AS SELECT n.body FROM note /* through " + path +
                            " */ n CROSS JOIN (SELECT 1) ON 1"));
    CHECK(rows(notes, "UPDATE one SET body = (SELECT max(body) FROM forged) RETURNING body") == "1");
  }
}

TEST_CASE("SE13: TRUNCATE empties a partition under FORCE ROW LEVEL SECURITY") {
  Notes notes;
  REQUIRE(does(notes, "SET ROLE boss; CREATE TABLE log (k int) PARTITION BY LIST (k)"));
  REQUIRE(does(notes, "CREATE TABLE one PARTITION OF log FOR VALUES IN (1); CREATE TABLE rest PARTITION OF log DEFAULT"));
  REQUIRE(does(notes, "INSERT INTO log VALUES (1), (2); ALTER TABLE log ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY"));
  CHECK(does(notes, "TRUNCATE one; RESET ROLE"));
  CHECK(rows(notes, "TABLE log") == "2");
}

TEST_CASE("SE13, SE14: a partition has none of its root's policies, and no error tells of another partition") {
  // A key that is an expression has no index, so a search by id meets the rows of other partitions.
  for (const auto& [key, force] : std::vector<std::pair<std::string, std::string>>{
           {"k", "FORCE"}, {"k", "NO FORCE"}, {"(k + 0)", "FORCE"}, {"(k + 0)", "NO FORCE"}}) {
    Partitioned log{key};
    REQUIRE(does(log, "ALTER TABLE log ENABLE ROW LEVEL SECURITY, " + force + " ROW LEVEL SECURITY; SET ROLE ada"));
    const std::string fails = " WHERE (id = 3 AND body::int > 0) OR (id = 1 AND body::int < 9)";
    CHECK(rows(log, "SELECT id FROM one ORDER BY id") == "1 2");
    if (force == "FORCE") CHECK(rows(log, "SELECT id FROM one" + fails) == "1");
    CHECK(rows(log, "UPDATE one SET body = '7'" + fails + " RETURNING id") == "1");
    CHECK(rows(log, "DELETE FROM one WHERE body::int = 7 RETURNING id") == "1");
    CHECK(rows(log, "INSERT INTO one VALUES (1, 4, '4') RETURNING id") == "4");
    CHECK(log.refuses("UPDATE one SET body = (SELECT max(body) FROM log)"));
    REQUIRE(does(log, "SET ROLE boss; GRANT SELECT ON log TO ada; SET ROLE ada"));
    CHECK(rows(log, "UPDATE one SET body = coalesce((SELECT max(body) FROM log), 'none') RETURNING body") == "none none");
  }
}

TEST_CASE("SE9: a change of a partition needs the rights on it, and those on its root do not serve") {
  Partitioned log;
  REQUIRE(does(log, "GRANT ALL ON log TO ada; REVOKE SELECT ON one FROM ada; SET ROLE ada"));
  CHECK(log.refuses("DELETE FROM rest"));
  CHECK(log.refuses("DELETE FROM one WHERE id = 1"));
  CHECK(does(log, "DELETE FROM one"));
}

TEST_CASE("SE9: the owner of a root cannot take the partition of another role") {
  Partitioned log;
  REQUIRE(does(log, "RESET ROLE; ALTER TABLE one OWNER TO ada; SET ROLE boss"));
  CHECK(rows(log, "ALTER TABLE one ALTER id SET DEFAULT 1").contains("must be owner of table one"));
  CHECK(rows(log, "DROP TABLE one").contains("must be owner of table one"));
}

TEST_CASE("SE9, SE13: DETACH and ATTACH keep the rights, the policies and the views of a partition") {
  Partitioned log;
  REQUIRE(does(log, "ALTER TABLE one ENABLE ROW LEVEL SECURITY; CREATE POLICY first ON one USING (id = 1)"));
  REQUIRE(does(log, "CREATE VIEW ones AS SELECT id FROM one; GRANT SELECT ON ones TO ada"));
  for (const std::string step : {"DETACH PARTITION one", "ATTACH PARTITION one FOR VALUES IN (1)"}) {
    REQUIRE(does(log, "SET ROLE boss; ALTER TABLE log " + step + "; SET ROLE ada"));
    CHECK(rows(log, "SELECT o.id FROM ones o ORDER BY 1") == "1 2");
    CHECK(rows(log, "SELECT id FROM one") == "1");
  }
}

TEST_CASE("SE9: a view may read what is younger than itself") {
  Notes notes;
  REQUIRE(does(notes, "SET ROLE boss; CREATE VIEW old AS SELECT 1 AS n; GRANT SELECT ON old TO ada"));
  REQUIRE(does(notes, "CREATE VIEW young AS SELECT 2 AS n; CREATE OR REPLACE VIEW old AS SELECT n FROM young; SET ROLE ada"));
  CHECK(rows(notes, "SELECT o.n FROM old o") == "2");
}

TEST_CASE("SE9: a lock that blocks writers needs a right to write") {
  Notes notes;
  REQUIRE(does(notes, "SET ROLE boss; REVOKE ALL ON note FROM ada; GRANT SELECT ON note TO ada; SET ROLE ada"));
  CHECK(does(notes, "BEGIN; LOCK note IN ACCESS SHARE MODE; COMMIT"));
  CHECK(notes.refuses("BEGIN; LOCK note IN SHARE MODE"));
  REQUIRE(does(notes, "ROLLBACK"));
}

TEST_CASE("SE13: with row_security off, a query that policies would restrict fails") {
  Notes notes;
  REQUIRE(does(notes, "SET row_security = off"));
  CHECK(notes.refuses("SELECT * FROM note"));
  CHECK(rows(notes, "SET ROLE boss; SELECT count(*) FROM note") == "2");
}

TEST_CASE("SE13: a policy keeps the schema that its author's path has found") {
  Notes notes;
  REQUIRE(does(notes, "RESET ROLE; CREATE SCHEMA law; CREATE TABLE law.ban AS SELECT 1 AS id; GRANT SELECT ON law.ban TO ada"));
  REQUIRE(
      does(notes,
           "SET search_path = law, public; CREATE POLICY unless ON note AS RESTRICTIVE USING (id NOT IN (SELECT id FROM ban))"));
  REQUIRE(does(notes, "RESET search_path; SET ROLE ada; CREATE TABLE ban (id int)"));
  CHECK(rows(notes, "SELECT count(*) FROM note") == "0");
}

TEST_CASE("SE13: a constraint is not validated against the rows that a policy leaves") {
  Notes notes;
  REQUIRE(does(notes, "CREATE TABLE remark (note int); INSERT INTO remark VALUES (2)"));
  CHECK(notes.refuses("ALTER TABLE remark ADD FOREIGN KEY (note) REFERENCES note", "0A000"));
  REQUIRE(does(notes, "CREATE FUNCTION is_free(int) RETURNS bool LANGUAGE sql AS 'SELECT $1 NOT IN (SELECT id FROM note)'"));
  CHECK(notes.refuses("ALTER TABLE remark ADD CHECK (is_free(note))", "0A000"));
}

TEST_CASE("SE13: a policy calls no function of a third role") {
  Notes notes;
  REQUIRE(does(notes, "CREATE FUNCTION shown(int) RETURNS boolean LANGUAGE sql AS 'SELECT true'"));
  REQUIRE(does(notes, "SET ROLE boss; CREATE POLICY hers ON note USING (shown(id)); SET ROLE ada"));
  CHECK(rows(notes, "SELECT body FROM note").starts_with("E 0A000"));
}

TEST_CASE("SE13: a policy that has been bound follows its functions' owners, and its own changes") {
  Notes notes;
  int runs = 0;
  const auto seen = [&] { return rows(notes, "SET ROLE ada; SELECT count(*) FROM note WHERE id > -" + std::to_string(++runs)); };
  const auto after = [&](const std::string& change) {
    REQUIRE(does(notes, "RESET ROLE; " + change));
    return seen();
  };
  CHECK(seen() == "1");
  CHECK(after("CREATE ROLE root SUPERUSER; SET ROLE root; CREATE FUNCTION shown(int) RETURNS boolean LANGUAGE sql "
              "AS 'SELECT true'; CREATE POLICY hers ON note USING (shown(id))") == "2");
  CHECK(after("ALTER ROLE root NOSUPERUSER").starts_with("E 0A000"));
  CHECK(after("ALTER FUNCTION shown(int) OWNER TO boss") == "2");
  CHECK(after("CREATE OR REPLACE FUNCTION shown(int) RETURNS boolean LANGUAGE sql AS 'SELECT false'") == "1");
  CHECK(after("BEGIN; ALTER POLICY own ON note USING (false)") == "0");
  CHECK(after("ROLLBACK") == "1");
  CHECK(after("SET app.who = 'eve'") == "0");
}

TEST_CASE("SE13: the tables that a policy reads are checked for each role, also after another has used it") {
  Notes notes;
  REQUIRE(
      does(notes,
           "RESET ROLE; CREATE ROLE bob; GRANT SELECT ON note TO bob; CREATE TABLE share (id int, who text); "
           "INSERT INTO share VALUES (2, 'ada'); GRANT SELECT ON share TO ada; ALTER TABLE share ENABLE ROW LEVEL SECURITY; "
           "CREATE POLICY hers ON share TO ada USING (true); CREATE POLICY shared ON note USING (id IN (SELECT id FROM share))"));
  CHECK(rows(notes, "SET ROLE ada; SELECT count(*) FROM note") == "2");
  CHECK(notes.refuses("SET ROLE bob; SELECT count(*) FROM note"));
  REQUIRE(does(notes, "RESET ROLE; GRANT SELECT ON share TO bob"));
  CHECK(rows(notes, "SET ROLE ada; SELECT count(*) FROM note") == "2");
  CHECK(rows(notes, "SET ROLE bob; SELECT count(*) FROM note") == "1");
}

TEST_CASE("SE13: a definition sees all rows, also under FORCE ROW LEVEL SECURITY") {
  Notes notes;
  REQUIRE(does(notes, "SET ROLE boss; ALTER TABLE note FORCE ROW LEVEL SECURITY"));
  CHECK(rows(notes, "ALTER TABLE note ADD CHECK (id < 2)").starts_with("E 23514"));
  (void)notes.sql("ALTER TABLE note ADD number serial");
  (void)notes.sql("ALTER TABLE note ALTER id TYPE text");
  CHECK(rows(notes, "RESET ROLE; SELECT count(*) FROM note") == "2");
}

TEST_CASE("SE13: names that the role chooses do not change what a policy means") {
  Notes notes;
  REQUIRE(does(notes, "CREATE TEMP TABLE words (\"true\" int); INSERT INTO words VALUES (0)"));
  CHECK(rows(notes, "SELECT (SELECT max(body) FROM note) FROM words") == "1");
  REQUIRE(does(notes, "CREATE FUNCTION lower(text) RETURNS text LANGUAGE sql AS $$ SELECT 'ada'::text $$"));
  CHECK(rows(notes, "SELECT max(body) FROM note") == "1");
  REQUIRE(does(notes, "CREATE TABLE visible_1 (who text, open boolean)"));
  CHECK(notes.refuses("INSERT INTO visible_1 VALUES ('ada', true) RETURNING (SELECT max(body) FROM note)", "0A000"));
}

TEST_CASE("SE13: a policy is not guessed at") {
  Notes notes;
  REQUIRE(does(notes, "RESET ROLE; CREATE POLICY never ON note AS RESTRICTIVE TO ada USING (false)"));
  REQUIRE(does(notes, "ALTER ROLE ada RENAME TO eve"));
  CHECK(rows(notes, "SET ROLE eve; SELECT count(*) FROM note") == "0");
  REQUIRE(does(notes, "RESET ROLE; DROP POLICY never ON note; CREATE TABLE ban (who text); GRANT SELECT ON ban TO eve"));
  REQUIRE(does(notes,
               "ALTER TABLE ban ENABLE ROW LEVEL SECURITY;"
               "CREATE FUNCTION banned() RETURNS boolean SECURITY DEFINER LANGUAGE sql AS 'SELECT EXISTS (SELECT FROM ban)';"
               "CREATE POLICY unless ON note AS RESTRICTIVE USING (NOT banned())"));
  CHECK(rows(notes, "SET ROLE eve; SELECT id FROM note") == "1");
  REQUIRE(does(notes, "RESET ROLE; INSERT INTO ban VALUES ('eve')"));
  CHECK(rows(notes, "SET ROLE eve; SELECT id FROM note") == "");
}

TEST_CASE("a SECURITY DEFINER function sees its owner's rows") {
  Notes notes;
  REQUIRE(does(
      notes,
      "SET ROLE boss; CREATE FUNCTION total() RETURNS bigint SECURITY DEFINER LANGUAGE sql AS 'SELECT count(*) FROM note';"
      "CREATE FUNCTION one() RETURNS int SECURITY DEFINER LANGUAGE sql AS 'SELECT 1';"
      "CREATE FUNCTION clear() RETURNS void SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN EXECUTE ''DELETE FROM note''; END'"));
  CHECK(rows(notes, "SELECT total()") == "2");
  REQUIRE(does(notes, "SET ROLE ada"));
  CHECK(rows(notes, "SELECT total(), count(*) FROM note") == "2|1");
  CHECK(rows(notes, "SELECT id FROM note WHERE id = one()") == "1");
  CHECK(rows(notes, "SELECT clear(); SELECT total()") == "0");
}

TEST_CASE("SE14: SQLite's own ways to reach a row early fail on none that is hidden") {
  Notes notes;
  REQUIRE(does(notes,
               "SET ROLE boss; CREATE TABLE friend (who text); INSERT INTO friend VALUES ('ada'); GRANT SELECT ON friend TO ada;"
               "ALTER POLICY own ON note USING (EXISTS (SELECT FROM friend WHERE friend.who = note.who)); SET ROLE ada"));
  CHECK(rows(notes, "SELECT pg_int4(body) AS number FROM note WHERE number > 0") == "1");
  CHECK(rows(notes, "SELECT pg_int4(body) AS [left] FROM note WHERE left") == "1");
  CHECK(rows(notes, "SELECT b FROM (SELECT body::int AS b FROM note) AS n WHERE b > 0") == "1");
}

TEST_CASE("policies leave a key its use, and COPY follows them") {
  Notes notes;
  for (const char* const text : {"SELECT * FROM note WHERE id = 1", "SELECT * FROM note WHERE id = 1 AND body LIKE '%1'",
                                 "SELECT * FROM note a JOIN note b ON b.id = a.id WHERE a.id = 1"}) {
    const std::string plan = rows(notes, std::string{"EXPLAIN "} + text);
    CHECK_MESSAGE(plan.contains("id="), plan);
  }
  CHECK(!notes.sql("COPY note TO STDOUT").contains("secret"));
  const auto copy = [&](std::string_view line) {
    return notes.ask(query("COPY note (id, who) FROM STDIN") + message('d', line) + message('c'));
  };
  CHECK(copy("3\tada\n").contains("C COPY 1"));
  CHECK(copy("4\tbob\n").contains("E 42501"));
}

TEST_CASE("a transaction is not repeated under settings that came later") {
  Notes notes;
  Talk other{notes};
  REQUIRE(does(notes, "BEGIN; UPDATE note SET body = 'changed'; SET LOCAL app.who = 'bob'"));
  REQUIRE(does(other, "INSERT INTO note VALUES (3, 'eve')"));
  CHECK(notes.sql("COMMIT").contains("E 40001"));
  CHECK(rows(other, "SELECT body FROM note WHERE id = 2") == "secret");
}

TEST_CASE("pg_roles has each role once") {
  Notes notes;
  CHECK(rows(notes, "SELECT rolname FROM pg_roles ORDER BY 1") ==
        rows(notes, "SELECT DISTINCT rolname FROM pg_roles ORDER BY 1"));
}

TEST_CASE("a trigger that spells its table in other letters takes no policy from a later change") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE ROLE clerk; CREATE TABLE bank (id int PRIMARY KEY); CREATE TABLE log (id int);"
               "CREATE TABLE account (id int PRIMARY KEY, bank int REFERENCES bank ON DELETE CASCADE, owner text);"
               "INSERT INTO bank VALUES (1), (2); INSERT INTO account VALUES (1, 1, 'clerk'), (2, 1, 'other');"
               "GRANT ALL ON bank, account, log TO clerk; ALTER TABLE account ENABLE ROW LEVEL SECURITY;"
               "CREATE POLICY own ON account FOR SELECT USING (owner = current_user);"
               "CREATE POLICY every ON account FOR UPDATE USING (true)"));
  const auto other_dialect = sql::Session::open(talk.memory.kv, *talk.memory.catalog, {});
  REQUIRE((*other_dialect)->execute("CREATE TRIGGER gone AFTER DELETE ON ACCOUNT BEGIN INSERT INTO log VALUES (old.id); END"));
  REQUIRE(does(talk, "SET ROLE clerk"));
  (void)talk.sql("DELETE FROM bank WHERE id = 2");  // checking it leaves a stand-in with the trigger's spelling
  CHECK(rows(talk, "UPDATE account SET bank = bank RETURNING id") == "1");
}
