// What scripts/calls.txt and scripts/triggers.txt cannot show: requests, COPY, other protocols, and what earlier releases stored.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <array>
#include <random>
#include <string>

#include "sql/catalog/schema_level.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

constexpr std::string_view touching =
    "CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.updated_at := now(); RETURN NEW; END $$;";

uint64_t requests_of(Talk& talk, const std::string& statement) {
  talk.memory.kv.reset_counters();
  REQUIRE(does(talk, statement));
  return talk.memory.kv.counters().round_trips() + talk.memory.kv.counters().commits;
}

}  // namespace

TEST_CASE("interpreter: a trigger that sets updated_at adds no round trip") {
  Talk talk;
  REQUIRE(does(talk, touching));
  for (const std::string table : {"plain", "touched"}) {
    REQUIRE(does(talk, "CREATE TABLE " + table + " (id int PRIMARY KEY, n int, updated_at timestamptz)"));
    REQUIRE(does(talk, "INSERT INTO " + table + " SELECT g, 0 FROM generate_series(1, 50) g"));
  }
  REQUIRE(does(talk, "CREATE TRIGGER touch BEFORE INSERT OR UPDATE ON touched FOR EACH ROW EXECUTE FUNCTION touch()"));
  for (const bool in_block : {false, true}) {
    for (const std::string_view form :
         {"UPDATE % SET n = n + 1 WHERE id = 7", "UPDATE % SET n = n + 1 WHERE id < 40", "INSERT INTO % VALUES (60, 0), (61, 0)",
          "INSERT INTO % VALUES (8, 0), (9, 0), (62, 0) ON CONFLICT (id) DO UPDATE SET n = 1", "DELETE FROM % WHERE id >= 60"}) {
      const auto on = [&](std::string_view table) {
        const std::string statement = std::string{form}.replace(form.find('%'), 1, table);
        return in_block ? "BEGIN; " + statement + "; COMMIT" : statement;
      };
      CAPTURE(on("touched"));
      CHECK(requests_of(talk, on("touched")) <= requests_of(talk, on("plain")));
    }
  }
  CHECK(rows(talk, "SELECT count(updated_at) FROM touched") == "39");
}

TEST_CASE("interpreter: COPY is one statement to triggers, however many batches it takes") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE TABLE t (n int); CREATE TABLE log (what text, seen bigint);"
               "CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN "
               "INSERT INTO log SELECT TG_NAME, count(*) FROM t; NEW.n := -NEW.n; RETURN NEW; END $$;"
               "CREATE TRIGGER a BEFORE INSERT ON t EXECUTE FUNCTION note();"
               "CREATE TRIGGER b BEFORE INSERT ON t FOR EACH ROW WHEN (NEW.n = 300) EXECUTE FUNCTION note();"
               "CREATE TRIGGER c AFTER INSERT ON t FOR EACH ROW WHEN (NEW.n < 2) EXECUTE FUNCTION note();"
               "CREATE TRIGGER d AFTER INSERT ON t EXECUTE FUNCTION note()"));
  std::string lines;
  for (int n = 1; n <= 400; ++n) lines += std::to_string(n) + "\n";
  CHECK(talk.ask(query("COPY t FROM STDIN") + message('d', lines) + message('c')).contains("C COPY 400"));
  CHECK(rows(talk, "SELECT * FROM log ORDER BY 1") == "a|0 b|299 c|400 c|400 d|400");
}

TEST_CASE("interpreter: AFTER triggers wait for the last part of a WITH also when the transaction is repeated") {
  Talk talk;
  Talk other{talk};
  REQUIRE(does(talk,
               "CREATE TABLE a (n int); CREATE TABLE b (n int); CREATE TABLE log (seen bigint);"
               "CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN "
               "INSERT INTO log SELECT count(*) FROM b; RETURN NULL; END $$;"
               "CREATE TRIGGER note AFTER INSERT ON a FOR EACH ROW EXECUTE FUNCTION note()"));
  REQUIRE(does(talk, "BEGIN; WITH one AS (INSERT INTO a VALUES (1) RETURNING n) INSERT INTO b SELECT n FROM one"));
  REQUIRE(does(other, "INSERT INTO b VALUES (2)"));
  REQUIRE(does(talk, "COMMIT"));
  CHECK(rows(talk, "SELECT seen FROM log") == "2");
}

TEST_CASE("interpreter: a BEFORE trigger writes when a trigger of SQLite's fires it (RT2)") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE TABLE a (n int); CREATE TABLE b (n int, seen int); CREATE TABLE late (n int);"
               "CREATE TABLE parent (n int PRIMARY KEY); INSERT INTO parent VALUES (1), (2), (3), (4);"
               "CREATE TABLE log (n int UNIQUE REFERENCES parent, twice int);"
               "CREATE TABLE total (id int PRIMARY KEY, n int); INSERT INTO total VALUES (1, 0), (2, 0);"
               "CREATE FUNCTION add(k int) RETURNS int LANGUAGE sql AS 'UPDATE total SET n = n + k WHERE id = 1 RETURNING n';"
               "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log VALUES (NEW.n);"
               "IF NEW.n = 4 THEN BEGIN DELETE FROM log; PERFORM 1 / 0; EXCEPTION WHEN no_data_found THEN END; END IF;"
               "NEW.seen := add(NEW.n); RETURN NEW; END $$;"
               "CREATE FUNCTION g() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.twice := 2 * NEW.n; RETURN NEW; END $$;"
               "CREATE FUNCTION h() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN "
               "INSERT INTO late VALUES (NEW.twice); RETURN NULL; END $$;"
               "CREATE TRIGGER f BEFORE INSERT ON b FOR EACH ROW EXECUTE FUNCTION f();"
               "CREATE TRIGGER g BEFORE INSERT ON log FOR EACH ROW EXECUTE FUNCTION g();"
               "CREATE TRIGGER h AFTER INSERT ON log FOR EACH ROW EXECUTE FUNCTION h()"));
  REQUIRE(does(talk, "CREATE TRIGGER r AFTER INSERT ON a BEGIN INSERT INTO b (n) VALUES (new.n); END"));
  CHECK(talk.sql("INSERT INTO a VALUES (1), (2)").starts_with("C INSERT 0 2"));
  CHECK(talk.sql("INSERT INTO a VALUES (3), (1)").starts_with("E 23505"));
  CHECK(talk.sql("INSERT INTO a VALUES (3), (9)").starts_with("E 23503"));
  CHECK(talk.sql("INSERT INTO a VALUES (4)").starts_with("E 22012"));
  CHECK(rows(talk, "SELECT * FROM b ORDER BY 1") == "1|1 2|3");
  CHECK(rows(talk, "SELECT * FROM log ORDER BY 1") == "1|2 2|4");
  CHECK(rows(talk, "SELECT * FROM late ORDER BY 1") == "2 4");
  CHECK(rows(talk, "SELECT * FROM total ORDER BY 1") == "1|3 2|0");
  REQUIRE(does(talk,
               "CREATE FUNCTION k() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN "
               "INSERT INTO total VALUES (2, 1), (3, 1) ON CONFLICT (id) DO UPDATE SET n = total.n + 1;"
               "INSERT INTO late SELECT n FROM parent WHERE n = OLD.n; DELETE FROM log WHERE n = OLD.n;"
               "IF NOT FOUND THEN RAISE 'lost'; END IF; RETURN OLD; END $$;"
               "CREATE TRIGGER k BEFORE DELETE ON b FOR EACH ROW EXECUTE FUNCTION k();"
               "CREATE TRIGGER s AFTER DELETE ON a BEGIN DELETE FROM b WHERE n = old.n; END"));
  CHECK(talk.sql("DELETE FROM a").starts_with("C DELETE 2"));
  CHECK(rows(talk, "SELECT * FROM total ORDER BY 1") == "1|3 2|2 3|2");
  CHECK(rows(talk, "SELECT * FROM late ORDER BY 1") == "1 2 2 4");
  CHECK(rows(talk, "SELECT (SELECT count(*) FROM b), count(*) FROM log") == "0|0");
}

TEST_CASE("interpreter: a trigger that one of SQLite's fires can do what any other can (RT2)") {
  const std::pair<const char*, const char*> cases[]{
      {"BEGIN INSERT INTO log VALUES (NEW.n); PERFORM 1 / (NEW.n - 1); EXCEPTION WHEN division_by_zero THEN END", "2"},
      {"INSERT INTO log VALUES (NEW.n); UPDATE log SET n = same(n) + 10 WHERE n = same(NEW.n) AND random() < 2", "11 12"},
      {"INSERT INTO shown VALUES (NEW.n)", "1 2"},
      {"INSERT INTO own VALUES (NEW.n); INSERT INTO log SELECT sum(n) FROM own", "1 3"},
      {"INSERT INTO counted VALUES (NEW.n)", "0 0"},
      {"EXECUTE 'INSERT INTO l' || 'og VALUES ($1)' USING NEW.n", "1 2"},
      {"EXECUTE format('CREATE TABLE t%s AS SELECT 5 AS n', NEW.n); INSERT INTO log SELECT * FROM t1", "5 5"}};
  for (const auto& one : cases) {
    CAPTURE(one.first);
    Talk talk;
    REQUIRE(does(talk,
                 "CREATE TABLE a (n int); CREATE TABLE b (n int); CREATE TABLE log (n int); CREATE TABLE counted (n int);"
                 "CREATE VIEW shown AS SELECT n FROM log; CREATE TEMP TABLE own (n int);"
                 "CREATE FUNCTION same(n int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN n; END';"
                 "CREATE FUNCTION s() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO log VALUES (0); RETURN NULL; END';"
                 "CREATE TRIGGER s BEFORE INSERT ON counted EXECUTE FUNCTION s()"));
    REQUIRE(does(talk, "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN " + std::string{one.first} +
                           "; RETURN NEW; END $$; CREATE TRIGGER f BEFORE INSERT ON b FOR EACH ROW EXECUTE FUNCTION f()"));
    REQUIRE(does(talk, "CREATE TRIGGER r AFTER INSERT ON a BEGIN INSERT INTO b VALUES (new.n); END"));
    CHECK(talk.sql("INSERT INTO a VALUES (1), (2)").starts_with("C INSERT 0 2"));
    CHECK(rows(talk, "SELECT * FROM b ORDER BY 1") == "1 2");
    CHECK(rows(talk, "SELECT * FROM log ORDER BY 1") == one.second);
  }
}

TEST_CASE("interpreter: triggers in SQLite's dialect do the same whether SQLite or the executor runs them (RT2)") {
  const char* const definitions[]{
      "CREATE TABLE log (id INTEGER PRIMARY KEY, what TEXT)",
      "CREATE TABLE seen (n INT UNIQUE, name TEXT)",
      "CREATE TABLE item (id INTEGER PRIMARY KEY, place INT, name TEXT COLLATE NOCASE, edits INT DEFAULT 0)",
      "CREATE TABLE part (item INT REFERENCES item ON DELETE CASCADE ON UPDATE CASCADE)",
      "CREATE VIEW shown AS SELECT id, name FROM item",
      "CREATE TRIGGER guard BEFORE INSERT ON item BEGIN SELECT RAISE(IGNORE) WHERE new.name = 'SKIP';"
      "SELECT RAISE(ABORT, 'nine') WHERE new.place = 9; SELECT RAISE(FAIL, 'eight') WHERE new.place = 8;"
      "INSERT INTO part VALUES (new.id); END",
      "CREATE TRIGGER added AFTER INSERT ON item BEGIN INSERT INTO seen VALUES (new.place, new.name);"
      "INSERT INTO log (what) VALUES ('added ' || new.id || ' ' || changes() || ' ' || (SELECT count(*) FROM item)); END",
      "CREATE TRIGGER newer AFTER INSERT ON item WHEN new.rowid = (SELECT rowid FROM item WHERE id = new.id) BEGIN "
      "INSERT INTO log (what) VALUES ('newer'); UPDATE log SET what = what || '!' WHERE id = last_insert_rowid(); END",
      "CREATE TRIGGER edited AFTER UPDATE OF name, edits ON item BEGIN UPDATE item SET edits = edits + 1 WHERE id = new.id; END",
      "CREATE TRIGGER gone AFTER DELETE ON item BEGIN UPDATE item SET place = place - 1 WHERE place > old.place;"
      "DELETE FROM item WHERE id = old.id + 1 AND old.id = 3; DELETE FROM seen WHERE name = old.name;"
      "INSERT INTO log (what) SELECT 'gone ' || old.place || ' ' || count(*) FROM part WHERE item = old.id; END",
      "CREATE TRIGGER through INSTEAD OF UPDATE ON shown BEGIN UPDATE item SET name = new.name WHERE id = old.id; END"};
  Talk native, interpreted;
  const std::array sessions{native.memory.session(), interpreted.memory.session()};
  for (const auto& session : sessions)
    for (const char* const definition : definitions) REQUIRE(session->execute(definition));
  REQUIRE(does(interpreted,
               "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';"
               "CREATE TRIGGER f AFTER INSERT ON log FOR EACH ROW EXECUTE FUNCTION f()"));
  std::mt19937 random{1};
  const auto digit = [&] { return random() % 10; };
  const auto name = [&] { return std::array{"a", "b", "c", "skip"}[random() % 4]; };
  const auto row = [&] { return fmt::format("({}, '{}', '{}')", digit(), digit(), name()); };
  for (int step = 0; step < 120; ++step) {
    const std::array statements{
        fmt::format("INSERT INTO item (id, place, name) VALUES {}", row()),
        fmt::format("INSERT INTO item (id, place, name) VALUES {}, {}", row(), row()),
        fmt::format("INSERT OR IGNORE INTO item (id, place, name) VALUES {}, {}", row(), row()),
        fmt::format("REPLACE INTO item (id, place, name) VALUES {}", row()),
        fmt::format("INSERT INTO item (id, place, name) VALUES {} ON CONFLICT (id) DO UPDATE SET name = 'up'", row()),
        fmt::format("UPDATE item SET name = '{}' WHERE id < {}", name(), digit()),
        fmt::format("UPDATE shown SET name = '{}' WHERE id = {}", name(), digit()),
        fmt::format("DELETE FROM item WHERE id BETWEEN {0} AND {0} + 2", digit())};
    const std::string& statement = statements[random() % statements.size()];
    CAPTURE(statement);
    const auto outcome = [&](size_t side, Talk& talk) {
      const auto done = sessions[side]->execute(statement);
      return fmt::format("{}; {}; {}; {}; {}", done ? std::to_string(done->changes) : done.error().error.message,
                         rows(talk, "SELECT * FROM item ORDER BY id"), rows(talk, "SELECT * FROM part ORDER BY 1"),
                         rows(talk, "SELECT * FROM seen ORDER BY 1"),
                         rows(talk, "SELECT what FROM log ORDER BY id DESC LIMIT 8"));
    };
    REQUIRE(outcome(1, interpreted) == outcome(0, native));
  }
}

TEST_CASE("interpreter: a rule has its owner's rights, and one of a temporary table its maker's") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE ROLE visitor; CREATE TABLE secret (n int); CREATE TABLE door (n int); GRANT INSERT ON door TO visitor;"
               "CREATE RULE r AS ON INSERT TO door DO INSTEAD INSERT INTO secret VALUES (new.n)"));
  REQUIRE(does(talk, "SET ROLE visitor"));
  CHECK(talk.sql("INSERT INTO door VALUES (1)").starts_with("C INSERT 0 1"));
  CHECK(talk.sql("INSERT INTO secret VALUES (2)").starts_with("E 42501"));
  CHECK_FALSE(
      does(talk,
           "CREATE TEMP TABLE own (n int); CREATE RULE r AS ON INSERT TO own DO INSTEAD INSERT INTO secret VALUES (new.n);"
           "INSERT INTO own VALUES (3)"));
  CHECK(rows(talk, "RESET ROLE; SELECT * FROM secret") == "1");
}

TEST_CASE("interpreter: the condition of a trigger sees tableoid") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE TABLE t (n int); INSERT INTO t VALUES (1);"
               "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.n := 7; RETURN NEW; END $$;"
               "CREATE TRIGGER f BEFORE UPDATE ON t FOR EACH ROW "
               "WHEN (NEW.tableoid = old.tableoid AND new.tableoid <> 0) EXECUTE FUNCTION f()"));
  CHECK(rows(talk, "UPDATE t SET n = 2 RETURNING n") == "7");
  CHECK(does(talk, "ALTER TABLE t ADD m int; ALTER TABLE t RENAME m TO k; ALTER TABLE t RENAME TO u"));
  CHECK(rows(talk, "UPDATE u SET n = 2 RETURNING n") == "7");
}

TEST_CASE("interpreter: a session of SQLite's dialect fires triggers or is refused (RT4)") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE TABLE log (n int); CREATE FUNCTION twice(n int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 2 * n';"
               "CREATE TABLE t (n int DEFAULT twice(1) CHECK (twice(n) < 100)); CREATE UNIQUE INDEX ON t (twice(n / 2));"
               "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN "
               "FOR i IN 1..2 LOOP INSERT INTO log VALUES (NEW.n); END LOOP; IF NEW.n = 9 THEN NOTIFY nine; END IF; "
               "NEW.n := NEW.n + 10; RETURN NEW; END $$;"
               "CREATE TRIGGER f BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()"));
  CHECK(sql::level_of(*talk.memory.catalog->schema()).number == 12);
  const auto other = talk.memory.session();
  const auto error_of = [&](std::string_view statement) {
    const auto done = other->execute(statement);
    return done ? "" : done.error().error.message;
  };
  CHECK(error_of("INSERT INTO t DEFAULT VALUES") == "");
  CHECK(error_of("INSERT INTO t VALUES (3)").starts_with("UNIQUE constraint failed"));
  CHECK(error_of("INSERT INTO t VALUES (40)").starts_with("CHECK constraint failed"));
  CHECK(error_of("INSERT INTO t VALUES (9)").contains("needs a session of PostgreSQL's clients"));
  CHECK(error_of("CREATE TABLE source (n)") == "");
  CHECK(error_of("CREATE TRIGGER passes AFTER INSERT ON source BEGIN INSERT INTO t VALUES (new.n); END") == "");
  CHECK(error_of("INSERT INTO source VALUES (20)") == "");
  CHECK(rows(talk, "SELECT n, (SELECT count(*) FROM log) FROM t ORDER BY n") == "12|4 30|4");
}

TEST_CASE("interpreter: triggers that an earlier release has stored fire once") {
  Talk talk;
  REQUIRE(does(talk, std::string{touching} + "CREATE TABLE t (n int, updated_at timestamptz, more int)"));
  REQUIRE(talk.memory.session()->execute(
      "CREATE TRIGGER \"touch on t, insert\" BEFORE INSERT ON \"t\" WHEN pg_fires('touch on t, insert') BEGIN "
      "/* CREATE TRIGGER touch BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION touch() */ "
      "SELECT pg_fire('new', NEW.\"n\", NEW.\"updated_at\", NEW.\"more\"); SELECT pg_fire('run', 'touch on t, insert'); "
      "SELECT RAISE(IGNORE); END"));
  CHECK(rows(talk, "INSERT INTO t VALUES (1) RETURNING updated_at IS NULL") == "f");
  REQUIRE(does(talk, "ALTER TABLE t DROP COLUMN more; INSERT INTO t VALUES (2)"));
  CHECK(rows(talk, "SELECT count(*), count(updated_at) FROM t") == "2|2");
}

TEST_CASE("interpreter: a SECURITY DEFINER function of an earlier release keeps its caller's rights") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE ROLE visitor; CREATE TABLE secret (n int);"
               "CREATE FUNCTION f() RETURNS bigint SECURITY DEFINER LANGUAGE sql AS 'SELECT count(*) FROM secret'"));
  CHECK(rows(talk, "SET ROLE visitor; SELECT f(); RESET ROLE") == "0");
  std::string stored = talk.memory.catalog->schema()->find_routine("f()")->sql;
  while (stored.contains("/*")) stored.erase(stored.find("/*"), stored.find("*/ ") + 3 - stored.find("/*"));
  REQUIRE(does(talk, "DROP FUNCTION f"));
  REQUIRE(talk.memory.session()->execute(stored));
  CHECK(rows(talk, "SET ROLE visitor; SELECT f()").starts_with("E 42501"));
}

TEST_CASE("interpreter: a cancel ends a function that never returns, and no handler catches it") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE TABLE t (n int); CREATE FUNCTION spin() RETURNS int LANGUAGE plpgsql AS $$ BEGIN LOOP BEGIN "
               "INSERT INTO t SELECT count(*) FROM t; EXCEPTION WHEN OTHERS THEN NULL; END; END LOOP; END $$"));
  int requests = 0;
  talk.memory.kv.on_request = [&](const char*) {
    if (++requests == 20) talk.backend->interrupt();
    return Result<void>{};
  };
  CHECK(rows(talk, "SELECT spin()").starts_with("E 57014"));
  talk.memory.kv.on_request = nullptr;
  CHECK(rows(talk, "SELECT count(*) FROM t") == "0");
}

TEST_CASE("interpreter: a statement whose function needs the implicit transaction is repeated after a conflict") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE TABLE t (n int); CREATE FUNCTION add() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN "
               "NOTIFY added; RETURN NEW; END $$; CREATE TRIGGER a AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION add()"));
  REQUIRE(does(talk, "LISTEN added"));
  int commits = 0;
  talk.memory.kv.on_request = [&](const char* request) -> Result<void> {
    if (std::string_view{request} == "commit" && ++commits == 1) return fail(Code::conflict, "another was first");
    return {};
  };
  CHECK(does(talk, "INSERT INTO t VALUES (1)"));
  talk.memory.kv.on_request = nullptr;
  CHECK(commits == 2);
  CHECK(rows(talk, "SELECT count(*) FROM t") == "1");
}
