#include "sql/numbering/sequence.hpp"

#include <doctest/doctest.h>

#include <set>

#include "unit/sql/database.hpp"

using namespace ddb;
using test::run;
using test::script;

namespace {

void create(sql::Session& session, const std::string& name, const sql::Sequence& sequence) {
  CHECK(run(session, sequence.create_text(name)).empty());
}

}  // namespace

TEST_CASE("a sequence counts, whatever becomes of the transactions that draw from it") {
  test::Database db;
  const auto session = db.session();
  create(*session, "s", {.start = 10, .increment = 5});
  CHECK(run(*session, "SELECT currval('s')") == "Error: currval of sequence \"s\" is not yet defined in this session\n");
  CHECK(run(*session, "SELECT lastval()") == "Error: lastval is not yet defined in this session\n");
  CHECK(script(*session, "SELECT nextval('s'); BEGIN; SELECT nextval('public.s'), nextval('\"S\"'); ROLLBACK; SELECT nextval('s')") == "10\n15|20\n25\n");
  CHECK(run(*session, "SELECT currval('s'), lastval(), nextval(NULL)") == "25|25|\n");
  CHECK(run(*session, "SELECT nextval('t')") == "Error: no such sequence: t\n");
}

TEST_CASE("values are unique among gateways, and as far apart as the sequence says") {
  test::Database db;
  sql::RowIds one{db.meta, db.kv, 1};
  sql::RowIds two{db.meta, db.kv, 2};
  const sql::Course course{.first = 1, .step = 50};
  std::set<int64_t> seen;
  for (int i = 0; i < 1000; ++i) {
    for (sql::RowIds* gateway : {&one, &two}) {
      const int64_t number = **gateway->next(7, course);
      CHECK(number % 50 == 1);
      CHECK(seen.insert(number).second);
    }
  }
}

TEST_CASE("setval moves a sequence, back too, and dumps bring it back") {
  test::Database db;
  const auto session = db.session();
  create(*session, "s", {.increment = 3});
  CHECK(script(*session, "SELECT setval('s', 100); SELECT nextval('s'); SELECT setval('s', 7, 0); SELECT nextval('s'), nextval('s')") == "100\n103\n7\n7|10\n");
  CHECK(run(*session, "SELECT setval('s', 0)") == "Error: setval: value 0 is out of bounds for sequence \"s\" (1..9223372036854775807)\n");
  CHECK(run(*session, "SELECT * FROM sqlite_sequence") == "s|12\n");
  create(*session, "copy", {.increment = 3});
  CHECK(script(*session, "INSERT INTO sqlite_sequence VALUES('copy', 12); SELECT nextval('copy'), nextval('copy')") == "13|16\n");
}

TEST_CASE("a sequence ends, or begins again") {
  test::Database db;
  const auto session = db.session();
  create(*session, "ends", {.start = -1, .min = -2, .max = 1});
  CHECK(run(*session, "SELECT nextval('ends'), nextval('ends'), nextval('ends')") == "-1|0|1\n");
  CHECK(run(*session, "SELECT nextval('ends')") == "Error: reached maximum value of sequence \"ends\" (1)\n");
  create(*session, "turns", {.start = 2, .max = 3, .cycle = true});
  CHECK(run(*session, "SELECT nextval('turns'), nextval('turns'), nextval('turns'), nextval('turns')") == "2|3|1|2\n");
}

TEST_CASE("a DEFAULT draws from a sequence, once for each row") {
  test::Database db;
  const auto session = db.session();
  create(*session, "s", {.owned = true});
  CHECK(script(*session, "CREATE TABLE t (a INT PRIMARY KEY DEFAULT (nextval('s')), b UNIQUE)").empty());
  CHECK(script(*session, "INSERT INTO t (b) VALUES ('x'), ('y'); INSERT INTO t (b) VALUES ('x') ON CONFLICT (b) DO UPDATE SET b = 'z'; SELECT * FROM t ORDER BY a") ==
        "1|z\n2|y\n");
  CHECK(run(*session, "INSERT INTO t (b) VALUES ('n') ON CONFLICT (b) DO NOTHING RETURNING a, currval('s')") == "4|4\n");
  CHECK(script(*session, "CREATE TABLE other (a DEFAULT (nextval('s'))); DROP TABLE other; SELECT nextval('s')") == "5\n");
  CHECK(script(*session, "DROP TABLE s") == "Error: cannot drop sequence s: the DEFAULT of t.a draws from it\n");
  CHECK(script(*session, "DROP TABLE t; SELECT nextval('s')") == "Error: no such sequence: s\n");
}

TEST_CASE("a column that numbers itself has a sequence, too") {
  test::Database db;
  const auto session = db.session();
  CHECK(script(*session, "CREATE TABLE t (id INTEGER PRIMARY KEY, b); INSERT INTO t (b) VALUES ('x'), ('y')").empty());
  CHECK(run(*session, "SELECT lastval(), currval('t_id_seq'), nextval('t_id_seq')") == "2|2|3\n");
  CHECK(script(*session, "SELECT setval('t_id_seq', 10); INSERT INTO t (b) VALUES ('z') RETURNING id") == "10\n11\n");
  CHECK(script(*session, "SELECT setval('t_id_seq', 1, 0); INSERT INTO t (b) VALUES ('again') RETURNING id") == "1\n3\n");
}
