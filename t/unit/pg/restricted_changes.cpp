// Changes by a role that has rights on some columns, or that policies restrict. The answers are those of PostgreSQL 15 unless noted.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string>

#include "unit/pg/talk.hpp"

namespace ddb::pg::restricted_changes {

namespace {

TEST_CASE("restricted changes: a join gives no way to a column without its right") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE ROLE ada; CREATE TABLE t (id int PRIMARY KEY, x int, s int); CREATE TABLE a (id int, k int, s int, x int);"
               "CREATE TABLE c (k int, y int, s int); CREATE TABLE closed (n int);"
               "INSERT INTO t VALUES (1, 1, 1); INSERT INTO a VALUES (1, 2, 3, 4); INSERT INTO c VALUES (2, 5, 6);"
               "GRANT SELECT (id, s), UPDATE (x) ON t TO ada; GRANT SELECT (id, k) ON a TO ada; GRANT SELECT ON c TO ada;"
               "SET ROLE ada"));
  for (const char* const statement : {
           "UPDATE t SET x = a.s FROM a JOIN c ON a.k = c.k",
           "UPDATE t SET x = 1 FROM a AS b JOIN c ON b.s = c.k",
           "UPDATE t SET x = 1 FROM a JOIN c USING (s)",
           "UPDATE t SET x = 1 FROM a NATURAL JOIN c",
           "UPDATE t SET x = 1 FROM a, c WHERE EXISTS (SELECT FROM c AS d WHERE d.y = a.x)",
           "UPDATE t SET x = 1 FROM a, closed",
           "SELECT a.* FROM t LEFT JOIN (a JOIN c ON a.k = c.k) ON true",
       })
    CHECK_MESSAGE(rows(talk, statement).starts_with("E 42501"), statement);

  const auto session = talk.memory.session();
  REQUIRE(session->execute("SET ROLE ada"));
  for (const char* const query : {
           "SELECT j.x FROM (SELECT 1), (c JOIN a ON a.k = c.k) AS j",
           "SELECT * FROM (SELECT 1), (c JOIN a ON a.k = c.k)",
           R"(SELECT p.* FROM (SELECT 1), (a AS "p.q" JOIN c ON 1))",
           R"(SELECT count(*) FROM (SELECT 3 AS "s:1") JOIN (c JOIN a ON 1) USING ("s:1"))",
       }) {
    const auto done = session->execute(query);
    CHECK_MESSAGE((!done && done.error().sqlstate == "42501"), std::string{query});
  }
}

/// Ada may change row 2, and only read row 3.
struct Owned : Talk {
  Owned() {
    REQUIRE(does(
        *this,
        "CREATE ROLE ada; CREATE TABLE doc (id int PRIMARY KEY, owner text, n int); GRANT ALL ON doc TO ada;"
        "INSERT INTO doc VALUES (1, 'bob', 7), (2, 'ada', 7), (3, 'all', 7); ALTER TABLE doc ENABLE ROW LEVEL SECURITY;"
        "CREATE POLICY own ON doc USING (owner = current_user); CREATE POLICY shared ON doc FOR SELECT USING (owner = 'all')"));
  }
};

TEST_CASE("restricted changes: the WHERE of an upsert may skip a visible row, but sees no hidden one") {
  for (const std::string_view body : {"", "NEW.n = NEW.n + 0;", "RAISE NOTICE 'fired';"}) {
    CAPTURE(body);
    Owned talk;
    if (!body.empty())
      REQUIRE(does(talk, fmt::format("CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN {} RETURN NEW; END$$;"
                                     "CREATE TRIGGER b BEFORE INSERT OR UPDATE ON doc FOR EACH ROW EXECUTE FUNCTION f()",
                                     body)));
    REQUIRE(does(talk, "SET ROLE ada; SET client_min_messages = error"));
    const auto upsert = [&](int id, std::string_view where) {
      return rows(
          talk, fmt::format("INSERT INTO doc VALUES ({}, 'ada', 1) ON CONFLICT (id) DO UPDATE SET n = 5 WHERE {} RETURNING n", id,
                            where));
    };
    constexpr std::string_view refusal = "E 42501 new row violates row-level security policy (USING expression)";
    for (const char* const never : {"false", "doc.n = 8", "doc.n = NULL"}) {
      CHECK(upsert(2, never) == "");
      CHECK(upsert(3, never) == "");
      CHECK(upsert(1, never).starts_with(refusal));  // PostgreSQL skips it, and so tells that the guess is wrong
    }
    CHECK(upsert(1, "1 / (doc.n - 7) = 1").starts_with(refusal));
    CHECK(upsert(3, "doc.n = 7").starts_with(refusal));
    CHECK(upsert(2, "doc.n = 7") == "5");
  }
}

TEST_CASE("restricted changes: no result is named by the text of a policy") {
  Owned talk;
  REQUIRE(does(talk, "SET ROLE ada"));
  constexpr std::string_view result = "(select id, n from doc) = (2, 7)";  // only SQLite takes it
  for (const std::string& statement :
       {fmt::format("UPDATE doc SET n = 7 RETURNING {}", result), fmt::format("UPDATE doc SET n = 7 RETURNING *, {}", result),
        fmt::format("SELECT {}", result), fmt::format("SELECT * FROM (SELECT {}) AS q", result)}) {
    const std::string answer = talk.sql(statement);
    CHECK_MESSAGE(answer.contains(result), answer);
    CHECK_FALSE(answer.contains("owner ="));
  }
}

TEST_CASE("restricted changes: the error of a partition's policy names the partition") {
  Talk talk;
  REQUIRE(
      does(talk,
           "CREATE ROLE ada; CREATE TABLE whole (id int PRIMARY KEY, owner text) PARTITION BY RANGE (id);"
           "CREATE TABLE part PARTITION OF whole FOR VALUES FROM (0) TO (10); GRANT ALL ON whole, part TO ada;"
           "INSERT INTO whole VALUES (1, 'ada'), (2, 'bob');"
           "ALTER TABLE part ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON part USING (owner = current_user);"
           "ALTER TABLE whole ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON whole USING (owner = current_user); SET ROLE ada"));
  for (const std::string_view table : {"part", "whole"})
    for (const std::string& statement :
         {fmt::format("INSERT INTO {} VALUES (3, 'bob')", table), fmt::format("UPDATE {} SET owner = 'bob'", table),
          fmt::format("INSERT INTO {} VALUES (1, 'bob') ON CONFLICT DO NOTHING", table),
          fmt::format("INSERT INTO {} VALUES (2, 'ada') ON CONFLICT (id) DO UPDATE SET owner = 'ada'", table)})
      CHECK_MESSAGE(rows(talk, statement).contains(fmt::format("for table \"{}\"", table)), statement);
}

}  // namespace

}  // namespace ddb::pg::restricted_changes
