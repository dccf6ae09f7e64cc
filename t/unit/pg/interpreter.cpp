// What scripts/calls.txt and scripts/triggers.txt cannot show: requests, COPY, other protocols, and what earlier releases stored.
#include <doctest/doctest.h>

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
  CHECK(error_of("INSERT INTO source VALUES (20)").contains("cannot change rows"));
  CHECK(rows(talk, "SELECT n, (SELECT count(*) FROM log) FROM t") == "12|2");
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
  std::string stored = talk.memory.catalog->schema()->find_view("f()")->sql;
  stored.erase(stored.find("/*"), stored.find("*/") + 2 - stored.find("/*"));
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
