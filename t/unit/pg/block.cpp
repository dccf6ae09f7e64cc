// DO.
#include <doctest/doctest.h>

#include "talk.hpp"

using namespace ddb;
using namespace ddb::pg;
using namespace ddb::test;

namespace {

/// What a block says, line by line, or its error.
std::string said(Talk& talk, const std::string& body) {
  std::string out;
  const std::string answer = talk.sql("DO $$ " + body + " $$");
  for (size_t at = 0; at < answer.size();) {
    const size_t end = answer.find('\n', at);
    const std::string line = answer.substr(at, end - at);
    if (line.starts_with("N 00000 ")) out += (out.empty() ? "" : "; ") + line.substr(8);
    if (line.starts_with("E ")) return line;
    at = end + 1;
  }
  return out;
}

}  // namespace

TEST_CASE("DO makes what is not there yet, as migrations ask for it") {
  Talk talk;
  const std::string type = "BEGIN CREATE TYPE mood AS ENUM ('sad', 'ok'); EXCEPTION WHEN duplicate_object THEN null; END";
  CHECK(said(talk, type).empty());
  CHECK(said(talk, type).empty());
  CHECK(does(talk, "CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE q (p int)"));
  const std::string key =
      "BEGIN ALTER TABLE q ADD CONSTRAINT q_p FOREIGN KEY (p) REFERENCES p (id); EXCEPTION WHEN duplicate_object THEN RAISE "
      "NOTICE 'there: %', SQLSTATE; END";
  CHECK(said(talk, key).empty());
  CHECK(said(talk, key) == "there: 42710");
  CHECK(said(talk,
             "BEGIN IF NOT EXISTS (SELECT 1 FROM information_schema.columns WHERE table_name = 'q' AND column_name = 'n') THEN "
             "ALTER TABLE q ADD COLUMN n int; END IF; END")
            .empty());
  CHECK(does(talk, "INSERT INTO q (n) VALUES (1)"));
}

TEST_CASE("DO computes: variables, loops, choices and rows") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY, name text)"));
  CHECK(said(talk,
             "DECLARE n int := 2; s text; BEGIN FOR i IN 1..4 LOOP CONTINUE WHEN i = n; INSERT INTO t VALUES (i, 'row ' || i); "
             "END LOOP; SELECT count(*), max(name) INTO n, s FROM t; RAISE NOTICE '% % %%', n, s; END") == "3 row 4 %");
  CHECK(said(talk,
             "DECLARE r record; BEGIN FOR r IN SELECT id, name FROM t ORDER BY id DESC LOOP EXIT WHEN r.id < 3; "
             "RAISE NOTICE '%=%', r.id, r.name; END LOOP; END") == "4=row 4; 3=row 3");
  CHECK(said(talk,
             "DECLARE n int; BEGIN UPDATE t SET name = NULL WHERE id > 1; GET DIAGNOSTICS n = ROW_COUNT; RAISE NOTICE '% %', n, "
             "found; DELETE FROM t WHERE id > 9; RAISE NOTICE '%', found; END") == "2 t; f");
  CHECK(said(talk,
             "DECLARE n int := 0; BEGIN <<all>> LOOP LOOP n := n + 1; EXIT all WHEN n > 4; END LOOP; END LOOP; WHILE n < 7 LOOP "
             "n := n + 1; END LOOP; FOR i IN REVERSE 5..1 BY 2 LOOP RAISE NOTICE '%', i; END LOOP; CASE n WHEN 6, 7 THEN RAISE "
             "NOTICE 'seven'; ELSE NULL; END CASE; END") == "5; 3; 1; seven");
  CHECK(said(talk,
             "DECLARE s text; BEGIN EXECUTE 'SELECT name FROM t WHERE id = $1' INTO s USING 1; EXECUTE format('DROP TABLE %I', "
             "'t'); FOREACH s IN ARRAY ARRAY[s, 'b'] LOOP RAISE NOTICE '%', s; END LOOP; END") == "row 1; b");
}

TEST_CASE("what fails in DO is taken back: all of it, or a block that has a handler for it") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY)"));
  CHECK(said(talk, "BEGIN INSERT INTO t VALUES (1); INSERT INTO t VALUES (1); END").starts_with("E 23505"));
  CHECK(rows(talk, "SELECT count(*) FROM t") == "0");
  CHECK(
      said(talk,
           "BEGIN INSERT INTO t VALUES (1); BEGIN INSERT INTO t VALUES (2); PERFORM 1 / 0; EXCEPTION WHEN division_by_zero THEN "
           "RAISE NOTICE 'caught'; END; INSERT INTO t VALUES (3); END") == "caught");
  CHECK(rows(talk, "SELECT id FROM t ORDER BY 1") == "1 3");
  CHECK(said(talk, "BEGIN INSERT INTO t VALUES (4); RAISE EXCEPTION 'no %', 4 USING ERRCODE = 'check_violation'; END") ==
        "E 23514 no 4");
  CHECK(said(talk, "BEGIN RAISE unique_violation; EXCEPTION WHEN not_null_violation THEN NULL; END").starts_with("E 23505"));
  CHECK(said(talk, "BEGIN COMMIT; END") == said(talk, "BEGIN END"));
  CHECK(said(talk, "BEGIN CREATE FUNCTION ends() RETURNS void LANGUAGE plpgsql AS 'BEGIN COMMIT; END'; PERFORM ends(); END")
            .starts_with("E 2D000"));
  CHECK(said(talk, "DECLARE n int; BEGIN SELECT id INTO STRICT n FROM t; END").starts_with("E P0003"));
  CHECK(said(talk, "BEGIN n := 1; END").starts_with("E 42601"));
  CHECK(said(talk, "BEGIN IF true THEN; END").starts_with("E 42601 syntax error"));
  std::string deep = "NULL; ";
  for (int i = 0; i < 5000; ++i) deep.insert(0, "BEGIN ").append("END; ");
  CHECK(said(talk, "BEGIN " + deep + "END").starts_with("E 54001"));
  CHECK(talk.sql("DO LANGUAGE plperl 'x'").starts_with("E 0A000"));
  CHECK(does(talk, "BEGIN"));
  CHECK(said(talk, "BEGIN INSERT INTO t VALUES (5); END").empty());
  CHECK(does(talk, "ROLLBACK"));
  CHECK(rows(talk, "SELECT id FROM t ORDER BY 1") == "1 3");
}
