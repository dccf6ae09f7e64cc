// What transactions at weaker levels see of each other, and what holds all the same.
#include <doctest/doctest.h>

#include "database.hpp"

using namespace ddb;
using namespace ddb::test;

TEST_CASE("P13: at read committed each statement sees what others have committed, and no update is lost") {
  Database database;
  const auto one = database.session(), other = database.session();
  script(*one,
         "CREATE TABLE stock(id INTEGER PRIMARY KEY, n INT, place TEXT); INSERT INTO stock VALUES(1, 10, 'a'), (2, 20, 'b');"
         "CREATE TABLE note(id INTEGER PRIMARY KEY, stock INT REFERENCES stock(id), text TEXT);");
  CHECK(run(*one, "PRAGMA transaction_isolation = read_committed").empty());
  CHECK(run(*one, "PRAGMA transaction_isolation") == "read_committed\n");
  run(*one, "BEGIN");
  CHECK(run(*one, "SELECT n FROM stock WHERE id = 1") == "10\n");

  SUBCASE("it reads anew") {
    run(*other, "UPDATE stock SET n = 11 WHERE id = 1");
    CHECK(run(*one, "SELECT n FROM stock WHERE id = 1") == "11\n");
    run(*one, "UPDATE stock SET n = n + 1 WHERE id = 1");
    CHECK(run(*one, "SELECT n FROM stock WHERE id = 1") == "12\n");
    CHECK(run(*one, "COMMIT").empty());
    CHECK(run(*other, "SELECT n FROM stock WHERE id = 1") == "12\n");
  }
  SUBCASE("K13: a row whose lock is lost, and that others change: what the client has seen in between may be otherwise by now") {
    run(*one, "UPDATE stock SET n = n + 1 WHERE id = 1");
    run(*other, "UPDATE stock SET n = 50 WHERE id = 1");
    CHECK(error_of(*one, "COMMIT").sqlstate == "40001");
    CHECK(run(*other, "SELECT n FROM stock") == "50\n20\n");
  }
  SUBCASE("the same, and it has seen nothing: the transaction is done again") {
    script(*one, "COMMIT; BEGIN; UPDATE stock SET n = n + 1 WHERE id = 1;");
    run(*other, "UPDATE stock SET n = 50 WHERE id = 1");
    run(*one, "UPDATE stock SET n = n + 1 WHERE id = 2");
    CHECK(run(*one, "COMMIT").empty());
    CHECK(run(*other, "SELECT n FROM stock") == "51\n21\n");
  }
  SUBCASE("unless the client has been told of what it has changed") {
    SUBCASE("at once") { CHECK(run(*one, "UPDATE stock SET n = n + 1 WHERE id = 1 RETURNING n") == "11\n"); }
    SUBCASE("by a query") {
      run(*one, "UPDATE stock SET n = n + 1 WHERE id = 1");
      SUBCASE("of the row") { CHECK(run(*one, "SELECT n FROM stock WHERE id = 1") == "11\n"); }
      SUBCASE("of all") { CHECK(run(*one, "SELECT max(id), sum(n) FROM stock") == "2|31\n"); }
    }
    run(*other, "UPDATE stock SET n = 50 WHERE id = 1");
    CHECK(run(*one, "SELECT n FROM stock WHERE id = 2") == "20\n");
    CHECK(error_of(*one, "COMMIT").sqlstate == "40001");
    CHECK(run(*other, "SELECT n FROM stock WHERE id = 1") == "50\n");
  }
  SUBCASE("a row that a foreign key rests on") {
    run(*one, "INSERT INTO note VALUES(1, 2, 'x')");
    run(*one, "SELECT 1");
    run(*other, "DELETE FROM stock WHERE id = 2");
    run(*one, "SELECT n FROM stock");
    CHECK(error_of(*one, "COMMIT").sqlstate == "40001");
    CHECK(run(*other, "SELECT count(*) FROM note") == "0\n");
  }
  SUBCASE("rows that are locked stay as they are, and may be beside others") {
    auto one_mode = env::LockMode::update, other_mode = env::LockMode::update;
    SUBCASE("") {}
    SUBCASE("it shares them") { one_mode = env::LockMode::share; }
    CHECK(run(*one, "SELECT id FROM stock WHERE n > 5", {}, {.locks = one_mode}) == "1\n2\n");
    SUBCASE("a new one") {
      run(*other, "INSERT INTO stock VALUES(3, 30, 'c')");
      run(*one, "INSERT INTO note VALUES(1, 1, 'x')");
      CHECK(run(*one, "COMMIT").empty());
    }
    SUBCASE("a change of one of them") {
      run(*other, "UPDATE stock SET place = 'z' WHERE id = 2");
      run(*one, "INSERT INTO note VALUES(1, 1, 'x')");
      CHECK(error_of(*one, "COMMIT").sqlstate == "40001");
    }
    SUBCASE("another lock of one of them") {
      SUBCASE("for itself") {}
      SUBCASE("to share it") { other_mode = env::LockMode::share; }
      run(*other, "PRAGMA transaction_isolation = read_committed");
      run(*other, "BEGIN");
      CHECK(run(*other, "SELECT id FROM stock WHERE id > 1", {}, {.locks = other_mode}) == "2\n");
      CHECK(run(*other, "INSERT INTO note VALUES(2, 2, 'y')").empty());
      CHECK(run(*other, "COMMIT").empty());
      run(*one, "INSERT INTO note VALUES(1, 1, 'x')");
      CHECK((other->execute("SELECT 1") && one->execute("COMMIT").has_value()) ==
            (one_mode == env::LockMode::share && other_mode == one_mode));
    }
  }
  SUBCASE("rows of a table that nobody else knows yet") {
    script(*one, "ROLLBACK; BEGIN; CREATE TABLE fresh(id INTEGER PRIMARY KEY); INSERT INTO fresh VALUES (1), (2);");
    CHECK(run(*one, "SELECT id FROM fresh", {}, {.locks = env::LockMode::update}) == "1\n2\n");
    CHECK(run(*one, "COMMIT").empty());
    CHECK(run(*other, "SELECT count(*) FROM fresh") == "2\n");
  }
  SUBCASE("tables that are locked stay as they are") {
    SUBCASE("") {}
    SUBCASE("from the first statement on") { script(*one, "COMMIT; BEGIN;"); }
    one->lock_all_reads();
    CHECK(run(*one, "SELECT sum(n) FROM stock") == "30\n");
    run(*one, "INSERT INTO note VALUES(1, 1, 'x')");
    run(*other, "INSERT INTO stock VALUES(3, 5, 'c')");
    CHECK(error_of(*one, "COMMIT").sqlstate == "40001");
  }
}

TEST_CASE("P12: under snapshot isolation two may rely on what the other changes, but not a foreign key") {
  Database database;
  const auto one = database.session(), other = database.session();
  script(*one,
         "CREATE TABLE doctor(id INTEGER PRIMARY KEY, on_call INT); INSERT INTO doctor VALUES(1, 1), (2, 1);"
         "CREATE TABLE shift(id INTEGER PRIMARY KEY, doctor INT REFERENCES doctor(id));");
  CHECK(run(*one, "PRAGMA transaction_isolation") == "serializable\n");
  for (auto* session : {one.get(), other.get()}) {
    CHECK(run(*session, "PRAGMA transaction_isolation = snapshot").empty());
    CHECK(run(*session, "PRAGMA transaction_isolation") == "snapshot\n");
    run(*session, "BEGIN");
    CHECK(run(*session, "SELECT sum(on_call) FROM doctor") == "2\n");
  }

  SUBCASE("write skew") {
    run(*one, "UPDATE doctor SET on_call = 0 WHERE id = 1");
    run(*other, "UPDATE doctor SET on_call = 0 WHERE id = 2");
    CHECK(run(*one, "COMMIT").empty());
    CHECK(run(*other, "COMMIT").empty());
  }
  SUBCASE("the same row") {
    for (auto* session : {one.get(), other.get()}) run(*session, "UPDATE doctor SET on_call = 0 WHERE id = 1");
    CHECK(run(*one, "COMMIT").empty());
    CHECK(error_of(*other, "COMMIT").sqlstate == "40001");
  }
  SUBCASE("a row that was locked") {
    CHECK(run(*other, "SELECT on_call FROM doctor WHERE id = 1", {}, {.locks = env::LockMode::update}) == "1\n");
    run(*one, "UPDATE doctor SET on_call = 0 WHERE id = 1");
    run(*other, "UPDATE doctor SET on_call = 0 WHERE id = 2");
    CHECK(run(*one, "COMMIT").empty());
    CHECK(error_of(*other, "COMMIT").sqlstate == "40001");
    CHECK(run(*other, "BEGIN").empty());  // at the session's level again
    CHECK(run(*other, "SELECT on_call FROM doctor WHERE id = 1") == "0\n");
    run(*one, "UPDATE doctor SET on_call = 1 WHERE id = 1");
    run(*other, "UPDATE doctor SET on_call = 0 WHERE id = 2");
    CHECK(run(*other, "COMMIT").empty());
  }
  SUBCASE("a child whose parent goes") {
    // Read before, by the user: that does not count.
    CHECK(run(*one, "SELECT d.id FROM doctor d JOIN doctor e ON e.id = d.id WHERE d.id = 1") == "1\n");
    CHECK(run(*one, "INSERT INTO shift VALUES(1, 1)").empty());
    CHECK(run(*other, "DELETE FROM doctor WHERE id = 1").empty());
    SUBCASE("the parent first") {
      CHECK(run(*other, "COMMIT").empty());
      CHECK(error_of(*one, "COMMIT").sqlstate == "40001");
    }
    SUBCASE("the child first") {
      CHECK(run(*one, "COMMIT").empty());
      CHECK(error_of(*other, "COMMIT").sqlstate == "40001");
    }
    for (auto* session : {one.get(), other.get()}) session->rollback();
    CHECK(run(*one, "PRAGMA foreign_key_check").empty());
  }
  SUBCASE("a deferred one") {
    run(*one, "PRAGMA defer_foreign_keys = ON");
    CHECK(run(*one, "INSERT INTO shift VALUES(1, 1)").empty());
    run(*other, "DELETE FROM doctor WHERE id = 1");
    CHECK(run(*other, "COMMIT").empty());
    CHECK(run(*one, "COMMIT") != "");
    one->rollback();
    CHECK(run(*one, "PRAGMA foreign_key_check").empty());
  }
  SUBCASE("what is refused") {
    CHECK(run(*one, "PRAGMA transaction_isolation = serializable") ==
          "Error: a transaction has one level of isolation: set transaction_isolation before it begins\n");
    run(*one, "ROLLBACK");
    CHECK(run(*one, "PRAGMA transaction_isolation = chaos") ==
          "Error: no such isolation level: chaos: it is serializable, snapshot or read_committed\n");
    CHECK(run(*one, "PRAGMA transaction_isolation") == "snapshot\n");
  }
}

TEST_CASE("K13: a serializable transaction is repeated if its client would be shown the same, and only then") {
  Database database;
  const auto one = database.session(), other = database.session();
  script(*one,
         "CREATE TABLE stock(id INTEGER PRIMARY KEY, n INT, place); INSERT INTO stock VALUES(1, 10, 1);"
         "CREATE TABLE note(id INTEGER PRIMARY KEY AUTOINCREMENT, text TEXT); BEGIN;");
  CHECK(run(*one, "SELECT place FROM stock WHERE id = 1") == "1\n");
  CHECK(run(*one, "INSERT INTO note (text) VALUES ('x') RETURNING id") == "1\n");
  run(*one, "UPDATE stock SET n = n + 1 WHERE id = 1");
  bool repeated = false;
  std::string change = "UPDATE stock SET n = 50";
  SUBCASE("another column has changed") { repeated = true; }
  SUBCASE("the value has") { change += ", place = 2"; }
  SUBCASE("only its type has") { change += ", place = 1.0"; }
  SUBCASE("a query that had no rows has one") { CHECK(run(*one, "SELECT 1 FROM stock WHERE n > 40").empty()); }
  SUBCASE("it was shown too much to compare") { run(*one, "SELECT zeroblob(2000000)"); }
  SUBCASE("it has done something outside of SQL") { one->note_effect(); }
  SUBCASE("it has set a sequence") { CHECK(run(*one, "SELECT setval('note_id_seq', 9)") == "9\n"); }
  run(*other, change);
  if (repeated) CHECK(run(*one, "COMMIT").empty());
  else CHECK(error_of(*one, "COMMIT").sqlstate == "40001");
  CHECK(run(*other, "SELECT n, (SELECT group_concat(id) FROM note) FROM stock") == (repeated ? "51|1\n" : "50|\n"));
}

TEST_CASE("SC13: a definition continues from the table that others have changed since its transaction began") {
  Database database;
  const auto one = database.session(), other = database.session();
  script(
      *one,
      "CREATE TABLE t(id INTEGER PRIMARY KEY); INSERT INTO t VALUES(1); CREATE TABLE log(n); BEGIN; INSERT INTO log VALUES(1);");
  SUBCASE("it has only written another table") {}
  SUBCASE("it has definitions") { script(*one, "CREATE TABLE own(x); INSERT INTO own VALUES(1); ALTER TABLE log ADD COLUMN m;"); }
  SUBCASE("it has read the table, and would be shown the same") { CHECK(run(*one, "SELECT id FROM t") == "1\n"); }
  script(*other, "ALTER TABLE t ADD COLUMN a DEFAULT 2;");
  script(*one, "ALTER TABLE t ADD COLUMN b DEFAULT 3; COMMIT;");
  CHECK(run(*other, "SELECT t.*, n FROM t, log") == "1|2|3|1\n");
}

TEST_CASE("FK6: at read committed, only a new child of a deleted parent fails a transaction with definitions") {
  Database database;
  const auto one = database.session(), other = database.session();
  std::string action;
  SUBCASE("NO ACTION") {}
  SUBCASE("RESTRICT") { action = " ON DELETE RESTRICT"; }
  script(*one, "CREATE TABLE queue(name TEXT PRIMARY KEY, dead TEXT REFERENCES queue" + action +
                   ", n INT); INSERT INTO queue VALUES('a', NULL, 0), ('b', NULL, 0), ('c', NULL, 0);"
                   "CREATE TABLE job_a(x); CREATE TABLE job_b(x); PRAGMA transaction_isolation = read_committed;");
  CHECK(script(*one, "BEGIN; DROP TABLE job_a; DELETE FROM queue WHERE name = 'a'").empty());
  CHECK(run(*other, "UPDATE queue SET n = 1 WHERE name = 'c'").empty());
  CHECK(run(*one, "COMMIT").empty());

  CHECK(script(*one, "BEGIN; DROP TABLE job_b; DELETE FROM queue WHERE name = 'b'").empty());
  CHECK(run(*other, "UPDATE queue SET dead = 'b' WHERE name = 'c'").empty());  // as if the lock on b was lost
  CHECK(error_of(*one, "COMMIT").sqlstate == "23503");
  CHECK(run(*other, "SELECT group_concat(name), (SELECT count(*) FROM job_b) FROM queue") == "b,c|0\n");
}
