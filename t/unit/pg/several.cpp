// Statements of PostgreSQL's that are several of ddb's, and what is kept between them.
#include <doctest/doctest.h>

#include <algorithm>

#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

bool tells(const std::string& text, std::string_view part) { return text.contains(part); }

}  // namespace

TEST_CASE("SN3: foreign keys of a WITH act once, whichever request meets a conflict, and also when the rows spill") {
  for (const char* const setting :
       {"SET default_transaction_isolation = 'read committed'", "SET default_transaction_isolation = serializable",
        "PRAGMA disabled_mechanisms = 'write_in_memory'"}) {
    for (int failing = 1, requests = 1; failing <= requests; ++failing) {
      CAPTURE(setting);
      CAPTURE(failing);
      Talk talk;
      REQUIRE(does(talk,
                   "CREATE TABLE cart (id int PRIMARY KEY); CREATE TABLE line (cart int REFERENCES cart ON DELETE CASCADE); "
                   "CREATE TABLE archive (cart int); INSERT INTO cart SELECT generate_series(1, 30); "
                   "INSERT INTO line SELECT id FROM cart, generate_series(1, 2)"));
      REQUIRE(does(talk, setting));
      requests = 0;
      talk.memory.kv.on_request = [&](const char*) {
        return ++requests == failing ? fail(Code::conflict, "another was first") : Result<void>{};
      };
      CHECK(talk.sql("WITH gone AS (DELETE FROM cart WHERE id > 10 RETURNING id) "
                     "INSERT INTO archive SELECT cart FROM line JOIN gone ON gone.id = cart") == "C INSERT 0 40\nZ I\n");
      talk.memory.kv.on_request = nullptr;
      CHECK(rows(talk, "SELECT (SELECT count(*) FROM cart), (SELECT count(*) FROM line), count(*) FROM archive") == "10|20|40");
    }
  }
}

TEST_CASE("WITH changes rows, and goes on with them") {
  Talk talk;
  talk.sql(
      "CREATE TABLE job (id int PRIMARY KEY, name text, price numeric(10,2)); CREATE TABLE done (id int, name text, price "
      "numeric(10,2))");
  talk.sql("INSERT INTO job VALUES (1, 'a', 1.5), (2, 'it''s', 2), (3, NULL, 3)");
  CHECK(talk.sql("WITH gone AS (DELETE FROM job WHERE id = 2 RETURNING *) SELECT name, price / 4 FROM gone") ==
        "T name:25,?column?:1700\nD it's|0.50000000000000000000\nC SELECT 1\nZ I\n");
  CHECK(talk.sql("WITH moved AS (DELETE FROM job WHERE id = 3 RETURNING id, name, price) INSERT INTO done SELECT * FROM moved") ==
        "C INSERT 0 1\nZ I\n");
  CHECK(tells(talk.sql("SELECT * FROM done"), "D 3|NULL|3.00\n"));
  // The classic way to change a row or make it.
  const std::string upsert =
      "WITH old AS (UPDATE job SET name = 'new' WHERE id = 7 RETURNING id) INSERT INTO job (id, name) SELECT 7, 'first' WHERE "
      "NOT EXISTS (SELECT 1 FROM old)";
  CHECK(tells(talk.sql(upsert), "C INSERT 0 1\n"));
  CHECK(tells(talk.sql(upsert), "C INSERT 0 0\n"));
  CHECK(tells(talk.sql("SELECT name FROM job WHERE id = 7"), "D new\n"));
  CHECK(tells(talk.sql("BEGIN; WITH gone AS (DELETE FROM job RETURNING id) SELECT count(*) FROM job; ROLLBACK"), "D 2\n"));
  // PostgreSQL makes one of the two changes, and does not say which.
  CHECK(tells(talk.sql("WITH renamed AS (UPDATE job SET name = 'x') DELETE FROM job"), "E 27000 "));
  // A temporary table has no snapshot.
  REQUIRE(does(talk, "CREATE TEMP TABLE own AS SELECT 1 AS id"));
  CHECK(tells(talk.sql("WITH gone AS (DELETE FROM own RETURNING id) SELECT count(*) FROM own"), "E 0A000 "));
  CHECK(tells(talk.sql("SELECT count(*) FROM job"), "D 2\n"));
  // A later part that fails takes the first one back.
  CHECK(tells(talk.sql("WITH gone AS (DELETE FROM job RETURNING id) SELECT 1 / 0 FROM gone"), "E 22012 "));
  CHECK(tells(talk.sql("SELECT count(*) FROM job"), "D 2\n"));
  CHECK(tells(talk.sql("BEGIN READ ONLY; WITH gone AS (DELETE FROM job RETURNING id) SELECT id FROM gone"), "E 25006 "));
}

TEST_CASE("WITH changes rows by parameters") {
  Talk talk;
  talk.sql("CREATE TABLE job (id int PRIMARY KEY, name text); INSERT INTO job VALUES (1, 'a'), (2, 'b')");
  const std::string said =
      talk.ask(parse("", "WITH one AS (UPDATE job SET name = $1 WHERE id = 1 RETURNING name) SELECT name || $2 FROM one") +
               describe('S', "") + bound("", "", {"x", "y"}) + execute("") + sync_point());
  CHECK(tells(said, "D xy\n"));
}

TEST_CASE("PREPARE and EXECUTE") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int PRIMARY KEY, b text); INSERT INTO t VALUES (1, 'x'), (2, 'y')");
  CHECK(talk.sql("PREPARE q (int) AS SELECT b FROM t WHERE a = $1") == "C PREPARE\nZ I\n");
  CHECK(talk.sql("EXECUTE q('1')") == "T b:25\nD x\nC SELECT 1\nZ I\n");
  CHECK(tells(talk.sql("EXECUTE q(1 + 1)"), "D y\n"));
  CHECK(tells(talk.sql("EXECUTE q"), "E 42601 "));
  CHECK(tells(talk.sql("PREPARE q AS SELECT 1"), "E 42P05 "));
  CHECK(tells(talk.sql("PREPARE w AS INSERT INTO t VALUES ($1, $2)"), "C PREPARE\n"));
  CHECK(tells(talk.sql("EXECUTE w(3, 'it''s')"), "C INSERT 0 1\n"));
  CHECK(tells(talk.sql("DEALLOCATE q; EXECUTE q(1)"), "E 26000 "));
  // Through the protocol as well.
  CHECK(tells(talk.ask(parse("", "EXECUTE w(4, NULL)") + bound("", "") + describe('P', "") + execute("") + sync_point()),
              "C INSERT 0 1\n"));
}

TEST_CASE("temporary tables have types") {
  Talk talk;
  talk.sql("CREATE TEMP TABLE stage (a int, d date, x numeric(8,2), b boolean)");
  CHECK(tells(talk.sql("COPY stage FROM STDIN"), "G"));
  CHECK(tells(talk.ask(message('d', "7\t2024-02-28\t100\ttrue\n") + message('c')), "C COPY 1\n"));
  CHECK(tells(talk.sql("SELECT a / 2, d + 1, x / 3, NOT b FROM stage"), "D 3|2024-02-29|33.3333333333333333|f\n"));
  CHECK(tells(talk.sql("BEGIN; CREATE TEMP TABLE other (a int); ROLLBACK; CREATE TABLE other (a text); INSERT INTO other VALUES "
                       "('x'); SELECT a FROM other"),
              "D x\n"));
}

TEST_CASE("a table has the types of the query that it is made of") {
  Talk talk;
  talk.sql("CREATE TABLE t (a int, d date, x numeric(8,2), b boolean); INSERT INTO t VALUES (7, '2024-02-28', 100, true)");
  CHECK(talk.sql("CREATE TABLE c AS SELECT *, x / 3 AS third FROM t") == "C SELECT 1\nZ I\n");
  CHECK(tells(talk.sql("SELECT a / 2, d + 1, x, NOT b, third FROM c"),
              "T ?column?:23,?column?:1082,x:1700,?column?:16,third:1700\nD 3|2024-02-29|100.00|f|33.3333333333333333\n"));
  CHECK(tells(talk.sql("SELECT a, b INTO TEMP s FROM t; SELECT * FROM s"), "D 7|t\n"));
}

TEST_CASE("errors tell the constraint") {
  Talk talk;
  talk.sql(
      "CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES p, n int NOT NULL CHECK (n > "
      "0), UNIQUE (p, n)); INSERT INTO p VALUES (1); INSERT INTO c VALUES (1, 1, 1)");
  const auto fields = [&](std::string_view statement) {
    talk.backend->feed(query(statement));
    talk.backend->work();
    std::string said = std::exchange(talk.said, {});
    std::ranges::replace(said, '\0', '|');
    return said;
  };
  CHECK(tells(
      fields("INSERT INTO c VALUES (2, 1, 1)"),
      "duplicate key value violates unique constraint \"c_p_n_key\"|DKey (p, n)=(1, 1) already exists.|spublic|tc|nc_p_n_key|"));
  CHECK(tells(fields("INSERT INTO c VALUES (1, NULL, 1)"), "|nc_pkey|"));
  CHECK(tells(fields("INSERT INTO c VALUES (2, 1, NULL)"),
              "null value in column \"n\" of relation \"c\" violates not-null constraint|spublic|tc|cn|"));
  CHECK(tells(fields("INSERT INTO c VALUES (2, 1, -1)"), "|tc|nc_n_check|"));
  CHECK(tells(fields("INSERT INTO c VALUES (2, 5, 1)"),
              "insert or update on table \"c\" violates foreign key constraint \"c_p_fkey\"|DKey (p)=(5) is not present in table "
              "\"p\".|"));
  CHECK(tells(fields("DELETE FROM p"),
              "update or delete on table \"p\" violates foreign key constraint \"c_p_fkey\" on table \"c\"|DKey (id)=(1) is "
              "still referenced from table \"c\".|"));
}

TEST_CASE("translation ends, whatever comes first and however deep it goes") {
  Talk talk;
  CHECK(rows(talk, "(a) b, f(c)").starts_with("E 42601"));
  const auto wrap = [](std::string inner, const std::string& before, const std::string& after) {
    for (int i = 0; i < 40; ++i) inner.insert(0, before).append(after);
    return inner;
  };
  const std::string nested = rows(talk, "SELECT " + wrap("true", "(", " < ANY (SELECT true))"));
  CHECK((nested.starts_with("E ") || nested == "t"));  // the parser of SQLite 3.46 has room for it
  const std::string distinct = rows(talk, wrap("SELECT 1 AS a", "SELECT DISTINCT ON (a) a FROM (", ") AS t"));
  CHECK((distinct.starts_with("E ") || distinct == "1"));
}

TEST_CASE("parameters are what their places want") {
  Talk talk;
  CHECK(does(talk, "PREPARE p AS SELECT make_interval(days => $1), CASE WHEN $2 THEN 1 END, round($3, 1), ($4) = 5, NOT $5"));
  CHECK(rows(talk, "SELECT parameter_types FROM pg_prepared_statements") == "{integer,boolean,numeric,integer,boolean}");
  CHECK(rows(talk, "EXECUTE p (3, false, 1.25, 5, true)") == "3 days|NULL|1.3|t|f");
}

TEST_CASE("at read committed, a query of several statements runs again after a conflict that the client has not heard of (TB4)") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (n int); CREATE SEQUENCE tries"));
  const auto conflicts = [&](int times) {
    rows(talk, "SELECT setval('tries', 1, false)");
    return "DO $$ BEGIN IF nextval('tries') <= " + std::to_string(times) + " THEN RAISE SQLSTATE '40001'; END IF; END $$";
  };
  CHECK(rows(talk, "INSERT INTO t VALUES (0); " + conflicts(1)).starts_with("E 40001"));
  REQUIRE(does(talk, "SET default_transaction_isolation = 'read committed'"));
  CHECK(talk.sql("INSERT INTO t VALUES (1); " + conflicts(1)) == "C INSERT 0 1\nC DO\nZ I\n");
  CHECK(talk.sql("BEGIN; INSERT INTO t VALUES (2); " + conflicts(2) + "; COMMIT") ==
        "C BEGIN\nC INSERT 0 1\nC DO\nC COMMIT\nZ I\n");
  CHECK(rows(talk, "INSERT INTO t VALUES (0); " + conflicts(100)).starts_with("E 40001"));
  // What has been committed is not done twice.
  CHECK(rows(talk, "BEGIN; INSERT INTO t VALUES (3); COMMIT; " + conflicts(1)).starts_with("E 40001"));
  CHECK(rows(talk, "BEGIN; INSERT INTO t VALUES (4); COMMIT AND CHAIN; " + conflicts(1)).starts_with("E 40001"));
  REQUIRE(does(talk, "ROLLBACK"));
  CHECK(rows(talk, "SELECT n FROM t ORDER BY n") == "1 2 3 4");
}

TEST_CASE("TB1: an error ends its Query, and the statements behind it do not run") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (n int)"));
  CHECK(rows(talk, "INSERT INTO t VALUES (1); SELECT 1 / 0; INSERT INTO t VALUES (2)").starts_with("E 22012"));
  CHECK(rows(talk, "SELECT count(*) FROM t") == "0");
}

TEST_CASE("TB3: a failed block refuses COPY before it asks for data") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (n int)"));
  REQUIRE(rows(talk, "BEGIN; SELECT 1 / 0").starts_with("E 22012"));
  CHECK(talk.sql("COPY t FROM STDIN").starts_with("E 25P02"));
}

TEST_CASE("a portal outlives the attempt that a conflict ends") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE TABLE t (n int); CREATE FUNCTION add() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NOTIFY added; "
               "RETURN NEW; END $$; CREATE TRIGGER a AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION add()"));
  int commits = 0;
  talk.memory.kv.on_request = [&](const char* request) -> Result<void> {
    if (std::string_view{request} == "commit" && ++commits == 1) return fail(Code::conflict, "another was first");
    return {};
  };
  CHECK(talk.ask(parse("", "INSERT INTO t VALUES (1)") + bound("", "") + execute("") + sync_point()) ==
        "1\n2\nC INSERT 0 1\nZ I\n");
  talk.memory.kv.on_request = nullptr;
  CHECK(commits == 2);
}

TEST_CASE("a role goes in the transaction that drops its table") {
  Talk talk;
  REQUIRE(does(talk, "CREATE ROLE ada; CREATE TABLE t (n int); GRANT SELECT ON t TO ada"));
  CHECK(rows(talk, "DROP ROLE ada").starts_with("E 2BP01"));
  CHECK(does(talk, "DROP TABLE t; DROP ROLE ada"));
  CHECK(rows(talk, "SELECT count(*) FROM pg_roles WHERE rolname = 'ada'") == "0");
}

TEST_CASE("a trigger of a temporary table can be replaced and dropped") {
  Talk talk;
  const std::string trigger = "TRIGGER a BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION put";
  REQUIRE(does(talk,
               "CREATE TEMP TABLE t (n text); "
               "CREATE FUNCTION put() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.n = TG_ARGV[0]; RETURN NEW; END $$"));
  REQUIRE(does(talk, "CREATE " + trigger + "('first')"));
  REQUIRE(does(talk, "CREATE OR REPLACE " + trigger + "('second')"));
  REQUIRE(does(talk, "BEGIN; DROP TRIGGER a ON t; ROLLBACK"));
  CHECK(rows(talk, "INSERT INTO t VALUES ('own') RETURNING n") == "second");
  REQUIRE(does(talk, "DROP TRIGGER a ON t"));
  CHECK(rows(talk, "INSERT INTO t VALUES ('own') RETURNING n") == "own");
}

TEST_CASE("a serial key wastes few numbers and stops with its type under ddb.strict, unless it has counted past that") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (id smallserial PRIMARY KEY, n int)"));
  REQUIRE(does(talk, "SET ddb.strict = on; INSERT INTO t (n) SELECT generate_series(1, 1000)"));
  const uint64_t table = talk.memory.catalog->schema()->find_table("t")->id;
  sql::RowIds elsewhere{talk.memory.meta, talk.memory.kv, 1};
  CHECK(elsewhere.last(table).value() == 1024);
  CHECK(rows(talk, "INSERT INTO t VALUES (32766); INSERT INTO t (n) VALUES (1) RETURNING id") == "32767");
  CHECK(rows(talk, "INSERT INTO t (n) VALUES (1)").starts_with("E 2200H"));
  REQUIRE(elsewhere.set(table, 40'000));
  CHECK(rows(talk, "INSERT INTO t (n) VALUES (1); SELECT nextval('t_id_seq')") == "40001");
}
