// What must not happen to those who come from PostgreSQL: statements that do something else than there.
#include <doctest/doctest.h>

#include "pg/parse/folding.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

bool says(const std::string& text, std::string_view part) { return text.contains(part); }

Bytes startup_with(const std::vector<std::pair<std::string, std::string>>& parameters, uint32_t version = 3 << 16) {
  Bytes body = number(version, 4) + cstring("user") + cstring("tester");
  for (const auto& [name, value] : parameters) body += cstring(name) + cstring(value);
  return untyped(body + '\0');
}

}  // namespace

TEST_CASE("a quoted name is never a text") {
  Talk talk;
  talk.sql("CREATE TABLE t (id int PRIMARY KEY, status text)");
  talk.sql("INSERT INTO t VALUES (1, 'open'), (2, 'open')");
  CHECK(says(talk.sql("DELETE FROM t WHERE \"archived\" <> 'yes'"), "E 42703 column \"archived\" does not exist @21"));
  CHECK(says(talk.sql("UPDATE t SET status = \"Closed\""), "E 42703"));
  CHECK(says(talk.sql("INSERT INTO t VALUES (3, \"x\")"), "E "));
  CHECK(says(talk.sql("SELECT count(*) FROM t WHERE \"status\" = 'open'"), "D 2\n"));
  CHECK(says(talk.ask(parse("", "DELETE FROM t WHERE \"a\"\"b\" <> 'yes'") + sync_point()), "E 42703"));
  CHECK(says(talk.sql("CREATE INDEX i ON t ((\"nothing\" || 'x'))"), "E "));
  // Definitions that rely on it go on to work, whoever made them.
  const auto other = *sql::Session::open(talk.memory.kv, *talk.memory.catalog);
  CHECK(other->execute("CREATE VIEW old AS SELECT id, \"no column\" AS said FROM t"));
  CHECK(says(talk.sql("SELECT said FROM old WHERE id = 1"), "D no column\n"));
  talk.sql("CREATE VIEW v AS SELECT \"status\" FROM t");
  CHECK(says(talk.sql("SELECT definition FROM pg_views WHERE viewname = 'v'"), "SELECT \"status\" FROM t"));
}

TEST_CASE("functions without what they take are errors") {
  Talk talk;
  for (const char* call :
       {"lag() OVER ()", "first_value() OVER ()", "nth_value() OVER ()", "nullif()", "coalesce()", "lead() OVER ()"}) {
    CAPTURE(call);
    CHECK(says(talk.sql(std::string{"SELECT "} + call), "E "));
  }
}

TEST_CASE("comments nest") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int)");
  CHECK(talk.sql("/* a /* b */ DROP TABLE t; */ SELECT 2") == "T ?column?:23\nD 2\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("SELECT /* a /* b */ 1, */ 2 /**/ AS x") == "T x:23\nD 2\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("SELECT '/*' AS a; -- /*\nSELECT count(*) FROM t") ==
        "T a:25\nD /*\nC SELECT 1\nT count:20\nD 0\nC SELECT 1\nZ I\n");
}

TEST_CASE("names without quotes are in lower case, and literals go on in the next line") {
  CHECK(folded("SELECT JobId, \"JobId\" FROM Job WHERE x = 'A'") == "SELECT jobid, \"JobId\" FROM job WHERE x = 'A'");
  CHECK(folded("SELECT 'a'\n  'b', E'\\t'\n'c', 'd' 'e'") == "SELECT 'ab'     , E'\\tc'   , 'd' 'e'");
  Talk talk;
  talk.sql("CREATE TABLE Job (JobId int, \"Mixed\" text)");
  CHECK(talk.sql("SELECT JobId, count(*) AS Total, \"Mixed\" AS \"M\" FROM Job GROUP BY 1, 3") ==
        "T jobid:23,total:20,M:25\nC SELECT 0\nZ I\n");
  CHECK(says(talk.sql("SELECT column_name FROM information_schema.columns WHERE table_name = 'job' ORDER BY 1"),
             "D Mixed\nD jobid\n"));
}

TEST_CASE("connection options are obeyed, or refused") {
  Talk talk{false};
  CHECK(talk.ask(startup_with({{"options", "-c default_transaction_read_only=on --statement-timeout=2s"}})).ends_with("Z I\n"));
  CHECK(talk.sql("CREATE TABLE t (a int)") == "E 25006 cannot execute this statement in a read-only transaction\nZ I\n");
  CHECK(says(talk.sql("SHOW statement_timeout"), "D 2s\n"));
  talk.sql("SET default_transaction_read_only = off");
  CHECK(talk.sql("CREATE TABLE t (a int)") == "C CREATE TABLE\nZ I\n");
  talk.sql("RESET default_transaction_read_only");
  for (const std::string_view writes :
       {"INSERT INTO t VALUES (1)", "EXPLAIN ANALYZE DELETE FROM t", "TRUNCATE t", "SELECT nextval('s')", "COPY t FROM STDIN"}) {
    CHECK(says(talk.sql(writes), "E 25006"));
  }
  const auto refused = [](const std::string& options) {
    Talk other{false};
    const std::string said = other.ask(startup_with({{"options", options}}));
    CHECK(!other.open);
    return said;
  };
  CHECK(says(refused("-c nonsense=1"), "E 42704"));
  CHECK(says(refused("-E x"), "E 42601"));
  CHECK(says(refused("-c client_encoding=MORSE"), "E 22023"));
}

TEST_CASE("newer versions of the protocol are told of the one that is spoken") {
  Talk talk{false};
  talk.backend->feed(startup_with({{"_pq_.wish", "1"}}, (3 << 16) + 2));
  CHECK(talk.backend->work());
  CHECK(talk.said.starts_with(message('v', number(3 << 16, 4) + number(1, 4) + cstring("_pq_.wish"))));
}

TEST_CASE("after an error in the extended protocol nothing runs before Sync, whatever it is") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int)");
  CHECK(talk.ask(parse("", "SELECT nonsense") + query("INSERT INTO t VALUES (1)") + message('F', "x") + sync_point()) ==
        "E 42703 column \"nonsense\" does not exist @8\nZ I\n");
  CHECK(says(talk.sql("SELECT count(*) FROM t"), "D 0\n"));
  CHECK(talk.ask(message('F', "x")) == "E 0A000 function calls by protocol are not supported\nZ I\n");
}

TEST_CASE("a portal that gives its rows bit by bit ends as its statement does") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int)");
  CHECK(talk.ask(parse("", "INSERT INTO t VALUES (1), (2), (3) RETURNING a") + bound("", "") + execute("", 2) + execute("", 2) +
                 sync_point()) == "1\n2\nD 1\nD 2\ns\nD 3\nC INSERT 0 3\nZ I\n");
}

TEST_CASE("timeouts") {
  Talk talk;
  talk.sql("SET idle_in_transaction_session_timeout = '1min'");
  talk.sql("BEGIN");
  CHECK(talk.alarm == 60'000);
  talk.sql("COMMIT");
  CHECK(talk.alarm == 0);
  CHECK(!talk.backend->late());
  talk.sql("BEGIN");
  CHECK(talk.backend->late());
  talk.sql("ROLLBACK");
  CHECK(says(talk.sql("SET statement_timeout = 'soon'"), "E 22023"));
  CHECK(says(talk.sql("SET statement_timeout = 90000; SHOW statement_timeout"), "D 90s\n"));
  CHECK(says(talk.sql("SET transform_null_equals = on"), "E 0A000"));
  CHECK(says(talk.sql("SET array_nulls = off"), "E 0A000"));
}

TEST_CASE("what columns make of values") {
  Talk talk;
  talk.sql("CREATE TABLE t (id serial PRIMARY KEY, i integer, p numeric(10,2), v varchar(3), n numeric)");
  CHECK(says(talk.sql("INSERT INTO t (i) VALUES (3000000000)"), "E 22003"));
  CHECK(says(talk.sql("INSERT INTO t (i, p) VALUES (1.6, 1.239) RETURNING i, p"), "T i:23,p:1700\nD 2|1.24\n"));
  CHECK(says(talk.sql("UPDATE t SET i = i + 2147483646"), "E 22003 integer out of range"));
  CHECK(says(talk.sql("INSERT INTO t (v) VALUES ('four')"), "E 22001"));
  CHECK(says(talk.ask(parse("", "INSERT INTO t (v) VALUES ($1)") + bound("", "", {"four"}) + execute("") + sync_point()),
             "E 22001"));
  CHECK(says(
      talk.ask(parse("", "INSERT INTO t (p) VALUES ($1) RETURNING p") + bound("", "", {"2.345"}) + execute("") + sync_point()),
      "D 2.35\n"));
  CHECK(says(talk.sql("INSERT INTO t (n) VALUES (1.123456789012345678) RETURNING n"), "D 1.123456789012345678\n"));
  CHECK(says(talk.sql("INSERT INTO t (n) VALUES (1.12345678901234) RETURNING n"), "D 1.12345678901234\n"));
}

TEST_CASE("moments with and without a zone are compared and moved by the session's clock") {
  Talk talk;
  talk.sql("SET TIME ZONE 'America/Chicago'");
  talk.sql("CREATE TABLE t (at timestamptz)");
  talk.sql("INSERT INTO t VALUES ('2010-10-04 09:24:15')");
  CHECK(says(talk.sql("SELECT count(*) FROM t WHERE at = '2010-10-04T09:24:15'::timestamp AND at IN "
                      "('2010-10-04T09:24:15'::timestamp) AND at >= date '2010-10-04'"),
             "D 1\n"));
  CHECK(says(talk.sql("SELECT at + interval '120 days', at + interval '2880 hours' FROM t"),
             "D 2011-02-01 09:24:15-06|2011-02-01 08:24:15-06\n"));
  CHECK(says(talk.sql("SELECT at * interval '1 day' FROM t"), "E 42883"));
  CHECK(says(talk.sql("SELECT 7 # 2"), "D 5\n"));
}

TEST_CASE("JSON within JSON, parts of a time of day, and small powers") {
  Talk talk;
  CHECK(says(talk.sql(R"(SELECT '{"a": 1}'::jsonb <@ '{"a": 1, "b": 2}'::jsonb)"), "D t\n"));
  CHECK(says(talk.sql("SELECT date_trunc('hour', time '14:30:50.5')"), "D 14:00:00\n"));
  CHECK(says(talk.sql("SELECT exp(-12.9)"), "D 0.000002498050325866636\n"));
}

TEST_CASE("a setting is shown by its name, however a driver writes that") {
  Talk talk;
  for (const char* name : {"timezone", "TIMEZONE", "TimeZone", "datestyle", "server_version"}) {
    CAPTURE(name);
    const std::string said =
        talk.ask(parse("", std::string{"SHOW "} + name) + describe('S', "") + bound("", "") + execute("") + sync_point());
    CHECK(said.contains("C SHOW\nZ I\n"));
  }
  CHECK(talk.ask(parse("", "SHOW timezone") + bound("", "") + describe('P', "") + execute("") + sync_point())
            .contains("T TimeZone:25\nD Etc/UTC\n"));
}

TEST_CASE("a definition that stops early is a syntax error, and the conversation goes on") {
  Talk talk;
  for (const char* text : {"CREATE FUNCTION f(low int) RETURNS TABLE (id int, -- text) LANGUAGE sql AS $$ SELECT 1 $$",
                           "CREATE FUNCTION f() RETURNS NULL",
                           "CREATE FUNCTION f(",
                           "CREATE FUNCTION f(a int DEFAULT",
                           "CREATE FUNCTION f() SET",
                           "CREATE FUNCTION f() RETURNS TABLE (",
                           "DROP FUNCTION f(",
                           "DROP FUNCTION",
                           "CREATE TRIGGER execute AFTER INSERT ON t",
                           "CREATE TRIGGER t BEFORE INSERT OR",
                           "CREATE RULE r AS ON INSERT",
                           "CREATE RULE r AS ON INSERT TO t DO (",
                           "ALTER TABLE",
                           "ALTER TABLE t ADD",
                           "ALTER TABLE t RENAME",
                           "COMMENT ON",
                           "DO $$ BEGIN IF",
                           "CREATE INDEX",
                           "CREATE TYPE",
                           "CREATE DOMAIN d AS",
                           "INSERT INTO",
                           "SELECT $$",
                           "SELECT ARRAY[",
                           "SELECT a[",
                           "SELECT CAST(1 AS",
                           "SELECT 1::",
                           "SELECT INTERVAL",
                           "COPY t (",
                           "DECLARE",
                           "FETCH"}) {
    CAPTURE(text);
    const std::string said = talk.sql(text);
    CHECK(said.starts_with("E "));
    CHECK_FALSE(said.contains("E XX000"));
    CHECK(talk.sql("SELECT 1 AS one") == "T one:23\nD 1\nC SELECT 1\nZ I\n");
  }
}
