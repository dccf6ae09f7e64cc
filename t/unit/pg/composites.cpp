// CREATE TYPE ... AS (columns), and columns of such types.
#include <doctest/doctest.h>

#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

TEST_CASE("a composite type's values are stored as their columns write them") {
  Talk talk;
  CHECK(does(
      talk,
      "CREATE TYPE addr AS (street text, no int, since date); CREATE TABLE p (id int PRIMARY KEY, home addr, all_of addr[])"));
  CHECK(does(
      talk,
      "INSERT INTO p VALUES (1, ROW('High St', 5, '2020-1-2'), NULL), (2, ('Low', NULL, NULL), ARRAY[('a', 1, NULL)::addr])"));
  CHECK(does(talk, "INSERT INTO p VALUES (3, '(x,007,)')"));
  CHECK(rows(talk, "SELECT home, all_of FROM p ORDER BY id") ==
        "(\"High St\",5,2020-01-02)|NULL (Low,,)|{\"(a,1,)\"} (x,7,)|NULL");
  CHECK(rows(talk, "SELECT (home).street, (home).no + 1, (p.home).since FROM p ORDER BY id") ==
        "High St|6|2020-01-02 Low|NULL|NULL x|8|NULL");
  CHECK(rows(talk, "SELECT id FROM p WHERE (home).no = 5 OR home = '(x,07,)' ORDER BY id") == "1 3");
  CHECK(talk.sql("INSERT INTO p VALUES (4, '(x,7)')").contains("E 22P02 malformed record literal"));
  CHECK(talk.sql("INSERT INTO p VALUES (4, '(x,y,)')").contains("E 22P02 invalid input syntax for type integer"));
  CHECK(talk.sql("SELECT (home).zip FROM p").contains("E 42703"));
  CHECK(talk.sql("SELECT id FROM p ORDER BY home").contains("C SELECT"));
}

TEST_CASE("composite types hold one another, and are cast to") {
  Talk talk;
  CHECK(does(talk, "CREATE TYPE pair AS (a int, b int); CREATE TYPE nest AS (n float8, p pair)"));
  CHECK(rows(talk, "SELECT (0.25, (1, 2))::nest, ARRAY[(1, 2), (3, 4)]::pair[]") == "(0.25,\"(1,2)\")|{\"(1,2)\",\"(3,4)\"}");
  CHECK(rows(talk, "SELECT ((0.25, (1, 2))::nest).p, '(1,2)'::pair, (ROW(7, 8)::pair).b * 2") == "(1,2)|(1,2)|16");
  CHECK(talk.sql("SELECT ('x', 2)::pair").contains("E 22P02"));
  CHECK(talk.sql("CREATE TYPE other AS (a nothing)").contains("E 42704"));
}

TEST_CASE("the catalogs know composite types, and one in use stays") {
  Talk talk;
  CHECK(does(talk, "CREATE TYPE pair AS (a int, b varchar(5)); CREATE TABLE t (x pair)"));
  CHECK(rows(talk,
             "SELECT attname, format_type(atttypid, atttypmod) FROM pg_type JOIN pg_attribute ON attrelid = typrelid WHERE "
             "typname = 'pair' AND typtype = 'c' ORDER BY attnum") == "a|integer b|character varying(5)");
  CHECK(rows(talk,
             "SELECT format_type(atttypid, atttypmod), typrelid = (SELECT oid FROM pg_class WHERE relkind = 'c') FROM "
             "pg_attribute JOIN pg_type ON pg_type.oid = atttypid WHERE attname = 'x'") == "pair|t");
  CHECK(talk.sql("DROP TYPE pair").contains("E 2BP01"));
  CHECK(does(talk, "DROP TABLE t; DROP TYPE pair"));
}

TEST_CASE("a value is cast to a domain if its constraints hold") {
  Talk talk;
  CHECK(does(talk,
             "CREATE DOMAIN posint AS int CHECK (VALUE > 0); CREATE DOMAIN price numeric(8,2) NOT NULL CHECK (VALUE >= 0) CHECK "
             "(VALUE < 1000)"));
  CHECK(rows(talk, "SELECT '5'::posint + 1, CAST(7 AS posint), NULL::posint, 2.5::price") == "6|7|NULL|2.50");
  CHECK(talk.sql("SELECT (-5)::posint").contains("E 23514 value for domain posint violates check constraint \"posint_check\""));
  CHECK(talk.sql("SELECT 1000::price").contains("E 23514"));
  CHECK(talk.sql("SELECT NULL::price").contains("E 23502 domain price does not allow null values"));
  CHECK(talk.sql("SELECT 'x'::posint").contains("E 22P02"));
  CHECK(does(talk, "CREATE SEQUENCE s; CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 4), (2, 9)"));
  CHECK(rows(talk, "SELECT nextval('s')::posint, n::posint FROM t WHERE id = 1") == "1|4");
  CHECK(rows(talk, "SELECT nextval('s'), max(n)::posint FROM t") == "2|9");
}

TEST_CASE("a record in binary names the domains of its fields, as the catalogs do") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE DOMAIN age AS int CHECK (VALUE > 0); CREATE TYPE family AS (own age, children age[]);"
               "CREATE TABLE t (f family)"));
  const auto type = [&](const std::string& name) {
    return number(std::stoul(rows(talk, "SELECT '" + name + "'::regtype::oid")), 4);
  };
  const Bytes age = type("age"), ages = type("age[]"), one = number(1, 4);
  const Bytes children = one + number(0, 4) + age + one + one + number(4, 4) + number(7, 4);
  const auto record = [&](uint64_t own) {
    return number(2, 4) + age + number(4, 4) + number(own, 4) + ages + number(children.size(), 4) + children;
  };
  const auto insert = [&](uint64_t own) {
    return talk.ask(parse("", "INSERT INTO t VALUES ($1) RETURNING f") +
                    bound("", "", {record(own)}, Format::binary, Format::binary) + execute("") + sync_point());
  };
  CHECK(insert(40).contains("D " + record(40) + "\n"));
  CHECK(insert(0).contains("E 23514"));
  CHECK(rows(talk, "SELECT f FROM t") == "(40,{7})");
}
