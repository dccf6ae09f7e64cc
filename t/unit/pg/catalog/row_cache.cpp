#include "pg/catalog/row_cache.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string>
#include <vector>

#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

uint64_t catalog_rows_written(Talk& talk, std::string_view text) {
  const uint64_t before = RowCache::of_thread().rows_added();
  REQUIRE(does(talk, text));
  return RowCache::of_thread().rows_added() - before;
}

std::shared_ptr<const PackedRows> rows_of_bytes(size_t bytes) {
  auto made = std::make_shared<PackedRows>(1);
  made->add(1, std::vector<codec::Value>{std::string(bytes, 'x')});
  made->seal();
  return made;
}

}  // namespace

TEST_CASE("shared catalogs: one table's columns cost the same among 3 and 30 tables, and a second session writes nothing") {
  for (const int tables : {3, 30}) {
    Talk first, second{first};
    for (int i = 0; i < tables; ++i) REQUIRE(does(first, fmt::format("CREATE TABLE t{} (a int DEFAULT 1, b int DEFAULT 2)", i)));
    REQUIRE(does(first, "CREATE VIEW v AS SELECT * FROM t0"));
    for (const std::string_view text :
         {"SELECT * FROM pg_attribute WHERE attrelid = 't1'::regclass",
          "SELECT * FROM pg_attribute WHERE attrelid = 'v'::regclass", "SELECT * FROM pg_attrdef WHERE adrelid = 't1'::regclass",
          "SELECT * FROM information_schema.columns WHERE table_name = 't1'"}) {
      CAPTURE(text);
      CHECK(catalog_rows_written(first, text) == 2);
      CHECK(catalog_rows_written(second, text) == 0);
    }
    const char* const join = "SELECT count(*) FROM pg_class c JOIN pg_attribute ON attrelid = c.oid";
    CHECK(catalog_rows_written(first, join) > 0);
    CHECK(catalog_rows_written(second, join) == 0);
  }
}

TEST_CASE("shared catalogs: the rows of single relations are those of the whole catalog") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE DOMAIN d AS int CHECK (VALUE > 0); CREATE TYPE pair AS (x int, y text); CREATE SCHEMA s;"
               "CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, a d UNIQUE); CREATE TABLE s.t (z int);"
               "CREATE VIEW v AS SELECT a FROM t; CREATE TEMP TABLE mine (m int)"));
  std::vector<std::string> texts;
  for (const char* const name : {"t", "s.t", "v", "pair", "mine", "t_pkey", "t_a_key", "pg_am"})
    texts.push_back(fmt::format("SELECT * FROM pg_attribute WHERE attrelid = '{}'::regclass", name));
  for (const char* const name : {"t", "v", "mine", "pg_am", "schemata"})
    texts.push_back(fmt::format("SELECT * FROM information_schema.columns WHERE table_name = '{}'", name));
  texts.emplace_back(
      "SELECT attname FROM pg_attribute "
      "WHERE (attrelid = 't'::regclass AND attnum = 1) OR (attrelid = 'v'::regclass AND attnum < 2) ORDER BY 1");
  std::vector<std::string> single;
  for (const std::string& text : texts) single.push_back(rows(talk, text));
  CHECK(single.back() == "a id");
  REQUIRE(does(talk, "SELECT count(*) FROM pg_attribute; SELECT count(*) FROM information_schema.columns"));
  for (size_t i = 0; i < texts.size(); ++i) {
    CAPTURE(texts[i]);
    CHECK((!single[i].empty() && !single[i].starts_with("E ")));
    CHECK(rows(talk, texts[i]) == single[i]);
  }
}

TEST_CASE("shared catalogs: no session sees another's uncommitted, temporary or hidden tables (SE9)") {
  Talk first, second{first};
  const char* const tables = "SELECT relname FROM pg_class WHERE relname LIKE 'x%' ORDER BY 1";
  REQUIRE(does(first, "CREATE TABLE x1 (a int); CREATE TABLE x2 (a int)"));
  SUBCASE("uncommitted") {
    REQUIRE(does(first, "BEGIN; CREATE TABLE x3 (a int)"));
    CHECK(rows(first, tables) == "x1 x2 x3");
    CHECK(rows(second, tables) == "x1 x2");
    REQUIRE(does(first, "COMMIT"));
    CHECK(rows(second, tables) == "x1 x2 x3");
  }
  SUBCASE("temporary") {
    REQUIRE(does(first, "CREATE TEMP TABLE x3 (a int)"));
    CHECK(rows(first, tables) == "x1 x2 x3");
    CHECK(rows(second, tables) == "x1 x2");
  }
  SUBCASE("hidden") {
    for (const char* const text :
         {"CREATE ROLE ada", "CREATE ROLE bob", "GRANT SELECT ON x1 TO ada", "GRANT SELECT ON x2 TO bob"})
      REQUIRE(does(first, text));
    CHECK(rows(first, tables) == "x1 x2");
    REQUIRE((does(first, "SET ROLE ada") && does(second, "SET ROLE bob")));
    CHECK(rows(first, tables) == "x1");
    CHECK(rows(second, tables) == "x2");
    REQUIRE(does(second, "SET ROLE ada"));
    CHECK(catalog_rows_written(second, tables) == 0);
    REQUIRE((does(first, "RESET ROLE") && does(first, "REVOKE SELECT ON x1 FROM ada")));
    CHECK(rows(second, tables).empty());
  }
}

TEST_CASE("shared catalogs: the cache drops the least recently used rows, and those of schemas that are gone") {
  MemoryBudget budget{64 << 20};
  RowCache cache{budget};
  auto schema = sql::sealed({});
  const auto key = [&](int64_t number) { return RowCache::Key{.catalog_oid = number, .viewpoint = {.schema = {schema}}}; };
  for (int64_t number = 0; number < 10; ++number) {
    cache.add(key(number), rows_of_bytes(1 << 20));
    CHECK(static_cast<bool>(cache.find(key(0))));
    CHECK(budget.used() <= budget.limit() / 16);
  }
  CHECK_FALSE(static_cast<bool>(cache.find(key(1))));
  schema = sql::sealed({});
  CHECK_FALSE(static_cast<bool>(cache.find(key(0))));
  cache.add(key(0), rows_of_bytes(1 << 20));
  CHECK(budget.used() < budget.limit() / 32);
}
