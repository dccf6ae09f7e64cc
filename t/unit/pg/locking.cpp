// SELECT ... FOR UPDATE SKIP LOCKED and NOWAIT, between two clients.
#include <doctest/doctest.h>

#include "pg/translate/long_list.hpp"
#include "pg/translate/query_reader.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

/// Workers of a queue, each with a transaction open.
struct TwoWorkers {
  TwoWorkers() {
    one.sql(
        "CREATE TABLE job (id int PRIMARY KEY, state text DEFAULT 'new', prio int); INSERT INTO job (id, prio) VALUES (1, 5), "
        "(2, 5), (3, 1)");
  }
  Talk one;
  Talk two{one};
};

constexpr const char* next_job = "SELECT id FROM job WHERE state = 'new' ORDER BY prio, id LIMIT 1 FOR UPDATE SKIP LOCKED";

}  // namespace

TEST_CASE("SKIP LOCKED leaves out what another transaction has locked, before LIMIT counts") {
  TwoWorkers workers;
  auto& [one, two] = workers;
  CHECK(one.sql("BEGIN; " + std::string{next_job}).contains("D 3\n"));
  CHECK(two.sql("BEGIN; " + std::string{next_job}).contains("D 1\n"));
  CHECK(one.sql(next_job).contains("D 3\n"));  // its own
  CHECK(two.sql("SELECT id FROM job ORDER BY id FOR UPDATE SKIP LOCKED").contains("D 1\nD 2\nC SELECT 2\n"));
  CHECK(one.sql("UPDATE job SET state = 'done' WHERE id = 3; COMMIT").contains("C COMMIT"));
  CHECK(two.sql("COMMIT; " + std::string{next_job}).contains("D 1\n"));
}

TEST_CASE("P13: at read committed, too, SKIP LOCKED leaves out what was locked, and not all that was looked at") {
  TwoWorkers workers;
  auto& [one, two] = workers;
  const std::string begin = "BEGIN ISOLATION LEVEL READ COMMITTED; ";
  CHECK(one.sql(begin + "SELECT id FROM job WHERE state || prio = 'new1' FOR UPDATE").contains("D 3\n"));
  CHECK(two.sql(begin + next_job).contains("D 1\n"));
}

TEST_CASE("a job is handed out once, in whatever form workers ask for it") {
  TwoWorkers workers;
  auto& [one, two] = workers;
  one.sql("BEGIN; " + std::string{next_job});
  CHECK(two.sql("UPDATE job SET state = 'run' WHERE id = (" + std::string{next_job} + ") RETURNING *").contains("D 1|run|5\n"));
  CHECK(two.sql("WITH next AS (" + std::string{next_job} +
                ") UPDATE job SET state = 'run' FROM next WHERE job.id = next.id RETURNING job.*")
            .contains("D 2|run|5\n"));
  CHECK(two.sql("DELETE FROM job WHERE id IN (" + std::string{next_job} + ") RETURNING id").contains("C DELETE 0\n"));
  one.sql("ROLLBACK");
  const std::string ask = "SELECT id FROM job j WHERE state = $1 ORDER BY id LIMIT $2 FOR NO KEY UPDATE OF j SKIP LOCKED";
  CHECK(two.ask(parse("", ask) + describe('S', "") + bound("", "", {"new", "5"}) + execute("") + sync_point()).contains("D 3\n"));
}

TEST_CASE("a LATERAL subquery takes the first free jobs of each queue, and locks nothing else") {
  const std::string first =
      "SELECT j.id FROM queue q, LATERAL (SELECT id FROM job WHERE prio = q.id AND state = 'new' ORDER BY id LIMIT q.slots FOR "
      "UPDATE SKIP LOCKED) j ";
  for (const std::string begin : {"BEGIN; ", "BEGIN ISOLATION LEVEL READ COMMITTED; "}) {
    TwoWorkers workers;
    auto& [one, two] = workers;
    one.sql("CREATE TABLE queue (id int PRIMARY KEY, slots int); INSERT INTO queue VALUES (1, 1), (5, 1)");
    CHECK(one.sql(begin + first + "WHERE q.id = 5").contains("D 1\nC SELECT 1\n"));
    CHECK(two.sql(begin + first + "WHERE q.id IN (1, 5) ORDER BY 1").contains("D 2\nD 3\nC SELECT 2\n"));
    CHECK(one.sql("UPDATE job SET state = 'run' WHERE id IN (" + first + ") RETURNING id").contains("D 1\nC UPDATE 1\n"));
    CHECK(one.sql(first).contains("C SELECT 0\n"));
    CHECK(two.sql("SELECT (SELECT id FROM job WHERE prio = q.id LIMIT 1 FOR UPDATE NOWAIT) FROM queue q").contains("55P03"));
    CHECK(one.sql("COMMIT").contains("C COMMIT\n"));
    CHECK(one.sql(first + "ORDER BY random()").contains("0A000"));
  }
}

TEST_CASE("a row is read as it is once its lock is there") {
  TwoWorkers workers;
  auto& [one, two] = workers;
  one.sql("BEGIN; SELECT count(*) FROM job WHERE id = 2");  // its snapshot
  two.sql("UPDATE job SET state = 'done' WHERE id = 3");
  CHECK(one.sql(next_job).contains("D 1\n"));
  CHECK(one.sql("COMMIT").contains("C COMMIT\n"));
}

TEST_CASE("NOWAIT fails at once, whatever holds the row") {
  for (const char* holds : {"SELECT * FROM job WHERE id = 1 FOR UPDATE", "SELECT * FROM job WHERE prio = 5 FOR UPDATE",
                            "UPDATE job SET prio = 6 WHERE id = 1", "UPDATE job SET prio = 6 WHERE prio = 5",
                            "DELETE FROM job WHERE id = 1", "SELECT * FROM job WHERE id = 1 FOR UPDATE NOWAIT"}) {
    CAPTURE(holds);
    TwoWorkers workers;
    auto& [one, two] = workers;
    one.sql("BEGIN");
    REQUIRE_FALSE(("\n" + one.sql(holds)).contains("\nE "));
    CHECK(two.sql("SELECT id FROM job WHERE id = 1 FOR UPDATE NOWAIT").contains("E 55P03 "));
    CHECK(two.sql("SELECT id FROM job WHERE id = 3 FOR UPDATE NOWAIT").contains("D 3\n"));
    one.sql("ROLLBACK");
    CHECK(two.sql("SELECT id FROM job WHERE id = 1 FOR UPDATE NOWAIT").contains("D 1\n"));
  }
}

TEST_CASE("what a transaction has written itself is among the rows that it may lock") {
  TwoWorkers workers;
  auto& [one, two] = workers;
  one.sql("BEGIN; INSERT INTO job (id, prio) VALUES (9, 0)");
  CHECK(one.sql(next_job).contains("D 9\n"));
  CHECK(one.sql("UPDATE job SET state = 'run' WHERE id = 9; " + std::string{next_job}).contains("D 3\n"));
  CHECK(two.sql(next_job).contains("D 1\n"));
}

TEST_CASE("FOR SHARE that does not wait passes readers, and no writer") {
  TwoWorkers workers;
  auto& [one, two] = workers;
  one.sql("BEGIN; SELECT id FROM job WHERE id = 1 FOR SHARE NOWAIT; SELECT id FROM job WHERE id = 2 FOR UPDATE");
  CHECK(rows(two, "SELECT id FROM job WHERE id < 3 FOR SHARE SKIP LOCKED") == "1");
  CHECK(rows(two, "SELECT id FROM job WHERE id = 2 FOR KEY SHARE NOWAIT").starts_with("E 55P03"));
  CHECK(rows(two, "SELECT id FROM job WHERE id = 1 FOR UPDATE NOWAIT").starts_with("E 55P03"));
}

TEST_CASE("locks that cannot be told are refused") {
  TwoWorkers workers;
  auto& [one, two] = workers;
  one.sql("CREATE TABLE queue (id int PRIMARY KEY); INSERT INTO queue VALUES (5)");
  CHECK(one.sql("SELECT * FROM job WHERE id = 1) FOR UPDATE SKIP LOCKED").contains("E 42601 "));
  CHECK(one.sql("SELECT * FROM job, queue FOR UPDATE SKIP LOCKED").contains("E 0A000 "));
  CHECK(one.sql("SELECT prio FROM job GROUP BY prio FOR UPDATE NOWAIT").contains("E 0A000 "));
  CHECK(one.sql("BEGIN; DECLARE c CURSOR FOR SELECT * FROM job FOR UPDATE SKIP LOCKED; FETCH c").contains("E 0A000 "));
  one.sql("ROLLBACK");
  CHECK(
      one.sql("SELECT job.id, queue.id FROM job JOIN queue ON queue.id = job.prio ORDER BY 1 DESC FOR UPDATE OF job SKIP LOCKED")
          .contains("D 2|5\nD 1|5\n"));
}

TEST_CASE("a table whose key has several columns, and one without a key") {
  TwoWorkers workers;
  auto& [one, two] = workers;
  one.sql(
      "CREATE TABLE part (a int, b text, PRIMARY KEY (a, b)); INSERT INTO part VALUES (1, 'x'), (1, 'y'), (2, 'x'); CREATE TABLE "
      "plain (v int); INSERT INTO plain VALUES (4), (5)");
  CHECK(one.sql("BEGIN; SELECT * FROM part ORDER BY a, b LIMIT 1 OFFSET 1 FOR UPDATE SKIP LOCKED; SELECT * FROM plain LIMIT 1 "
                "FOR UPDATE SKIP LOCKED")
            .contains("D 1|y\n"));
  CHECK(two.sql("SELECT * FROM part FOR UPDATE SKIP LOCKED")
            .contains("D 2|x\nC SELECT 1\n"));  // what OFFSET passed by is locked, too
  CHECK(two.sql("SELECT * FROM plain FOR UPDATE SKIP LOCKED").contains("D 5\nC SELECT 1\n"));
}

TEST_CASE("what a session changes after its advisory lock was lost is refused once, and the next holder may rely on that") {
  using std::chrono::seconds;
  Talk talk;
  CHECK(does(talk, "CREATE TABLE n (v int); INSERT INTO n VALUES (1)"));
  CHECK(rows(talk, "SELECT pg_try_advisory_lock(7)") == "t");
  SUBCASE("by a statement of its own") {
    talk.memory.meta.advance(seconds{30});
    CHECK(rows(talk, "UPDATE n SET v = 2").starts_with("E 40001 "));
    CHECK(rows(talk, "SELECT v FROM n") == "1");
    CHECK(does(talk, "UPDATE n SET v = 3"));
  }
  SUBCASE("by a transaction") {
    CHECK(does(talk, "BEGIN; UPDATE n SET v = 2"));
    talk.memory.meta.advance(seconds{30});
    CHECK(rows(talk, "COMMIT").starts_with("E "));
    CHECK(rows(talk, "SELECT v FROM n") == "1");
  }
}

TEST_CASE("rows are chosen for each locking query of a statement, whatever its condition and its literals look like") {
  TwoWorkers workers;
  auto& [one, two] = workers;
  one.sql("BEGIN; " + std::string{next_job});
  CHECK(rows(two, "SELECT id FROM job WHERE prio = 1 OR id = 2 FOR UPDATE SKIP LOCKED") == "2");
  CHECK(rows(two, "SELECT '/* locks 1 */' FROM job LIMIT 1 FOR UPDATE SKIP LOCKED") == "/* locks 1 */");
  CHECK(rows(two, "SELECT (SELECT -j.id) AS n FROM job j ORDER BY n LIMIT 1 FOR UPDATE SKIP LOCKED") == "-2");
  CHECK(rows(two,
             "WITH a AS (SELECT id FROM job ORDER BY prio, id LIMIT 1 FOR UPDATE SKIP LOCKED) "
             "SELECT id FROM job WHERE id NOT IN (SELECT id FROM a) FOR UPDATE SKIP LOCKED") == "2");
  CHECK(rows(two, "SELECT id FROM job UNION SELECT 9 FOR UPDATE NOWAIT").starts_with("E 0A000"));
  one.sql("ROLLBACK");
  // It reads a column of the outer query, so it cannot run first.
  CHECK(rows(two, "SELECT (SELECT id FROM job b WHERE b.prio < a.prio FOR UPDATE) FROM job a WHERE id = 1") == "3");
}

TEST_CASE("a block that imports a snapshot reads what the exporting one reads") {
  TwoWorkers workers;
  auto& [one, two] = workers;
  const std::string begin = "BEGIN ISOLATION LEVEL REPEATABLE READ";
  one.sql(begin);
  const std::string import = "SET TRANSACTION SNAPSHOT '" + rows(one, "SELECT pg_export_snapshot()") + "'";
  CHECK(does(two, "DELETE FROM job WHERE id = 1"));
  CHECK(rows(one, "SELECT count(*) FROM job") == "3");
  CHECK(does(two, begin + "; " + import));
  CHECK(rows(two, "SELECT count(*) FROM job") == "3");
  CHECK(rows(two, "DELETE FROM job").starts_with("E 25006"));
  two.sql("ROLLBACK");
  CHECK(rows(two, "SELECT count(*) FROM job") == "2");
  CHECK(two.sql(begin + "; SELECT 1 FROM job; " + import).contains("E 25001 "));
  CHECK(two.sql("ROLLBACK; BEGIN ISOLATION LEVEL READ COMMITTED; " + import).contains("E 0A000 "));
  for (const std::string id : {"", "-1s", "9000000000000000000"})
    CHECK(two.sql(("ROLLBACK; " + begin + "; SET TRANSACTION SNAPSHOT '").append(id) + "'").contains("E 22023 "));
}

TEST_CASE("under ddb.strict a transaction that only reads cannot lock rows through a view") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (a int); CREATE VIEW v AS SELECT a FROM t FOR UPDATE; CREATE VIEW w AS SELECT a FROM v"));
  CHECK(does(talk, "BEGIN READ ONLY; SELECT a FROM w; COMMIT"));
  CHECK(does(talk, "SET ddb.strict = on; SELECT a FROM w"));
  CHECK(talk.sql("BEGIN READ ONLY; SELECT a FROM w").contains("E 25006"));
}

TEST_CASE("rows that an array of keys names are locked as they are read") {
  TwoWorkers workers;
  auto& [one, two] = workers;
  const std::string text = "SELECT id FROM job WHERE id = ANY (ARRAY[1, 3]) FOR UPDATE";
  CHECK(read_query({.text = text, .schema = *one.memory.catalog->schema()}).value().locking.empty());
  REQUIRE(does(one, "BEGIN; " + text));
  CHECK(rows(two, "SELECT id FROM job FOR UPDATE SKIP LOCKED") == "2");
}

TEST_CASE("SKIP LOCKED with a list that is translated in parts has the queries that one tree gives") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (a int)"));
  const auto schema = talk.memory.catalog->schema();
  std::string text = "SELECT a FROM t WHERE a IN (0";
  for (int i = 1; i < 20'100; ++i) text += i == 20'050 ? ", $1" : ", " + std::to_string(i);
  text += ") FOR UPDATE SKIP LOCKED";
  const auto translated = [&](std::string_view part) { return read_query({.text = part, .schema = *schema}); };
  const auto texts = [](const queries::Written& written) {
    return written.sql + print(*written.locking.at(0).candidates).sql + print(*written.locking.at(0).check).sql;
  };
  const queries::Written joined = write_long_list(text, translated).value().value();
  CHECK((texts(joined) == texts(translated(text).value())));
  CHECK(joined.parameter_count == 1);
}

TEST_CASE("a view locks rows as its query says, with its owner's rights") {
  TwoWorkers workers;
  auto& [one, two] = workers;
  REQUIRE(does(one,
               "CREATE VIEW mine AS SELECT * FROM job FOR UPDATE; CREATE VIEW above AS SELECT id FROM mine;"
               "CREATE VIEW shared AS SELECT * FROM job FOR SHARE NOWAIT;"
               "CREATE ROLE ada; GRANT SELECT ON job, above TO ada"));
  REQUIRE(does(one, "BEGIN; SELECT * FROM above WHERE id = 1; SELECT * FROM shared WHERE id = 2"));
  CHECK(rows(two, "SELECT id FROM job FOR UPDATE SKIP LOCKED") == "3");
  CHECK(rows(two, "SELECT id FROM job FOR SHARE SKIP LOCKED") == "2 3");
  CHECK(rows(two, "BEGIN READ ONLY; SELECT id FROM above; COMMIT") == "1 2 3");
  REQUIRE(does(one, "COMMIT"));

  REQUIRE(does(two, "SET ROLE ada"));
  CHECK(rows(two, "SELECT id FROM above") == "1 2 3");
  REQUIRE(does(one, "ALTER VIEW mine OWNER TO ada"));
  CHECK(rows(two, "SELECT id FROM above").starts_with("E 42501"));
  CHECK(rows(one, "SET ddb.strict = on; SELECT * FROM shared").starts_with("E 0A000"));
}
