// Tables as stock SQLite can have them.
#include "shell/portable_table.hpp"

#include <doctest/doctest.h>

#include "sql/schema/shadow_catalog.hpp"

using namespace ddb;

namespace {

shell::PortableTable portable_of(std::initializer_list<const char*> statements) {
  const auto shadow = sql::ShadowCatalog::open({});
  REQUIRE(shadow);
  for (const char* ddl : statements) REQUIRE((*shadow)->execute(ddl));
  return shell::portable_table(*(*shadow)->schema().find_table("t"), shell::Defaults::kept);
}

}  // namespace

TEST_CASE("a table that stock SQLite can compute stays word for word") {
  const char* const text =
      R"(CREATE TABLE t ("check" COLLATE NOCASE CHECK (t."check" <> 'md5(x)'), b AS (CAST(1 AS TEXT)), c DEFAULT (nextval('s'))))";
  const auto portable = portable_of({text, "CREATE INDEX i ON t (lower(c))"});
  CHECK(portable.table.sql == text);
  CHECK(portable.table.indexes.size() == 1);
  CHECK(portable.lost.empty());
}

TEST_CASE("what needs ddb's functions or collations is cut out, and named") {
  const auto portable =
      portable_of({"CREATE TABLE t (a TEXT COLLATE decimal CHECK (a <> ''), b TEXT GENERATED ALWAYS AS (md5(a)) STORED NOT NULL, "
                   "c AS (b || 'x'), CONSTRAINT hashed CHECK (md5(t.a) <> ''))",
                   "CREATE UNIQUE INDEX i ON t (md5(b))", "CREATE INDEX j ON t (b)"});
  CHECK(portable.table.sql ==
        "CREATE TABLE t (a TEXT  CHECK (a <> ''), b TEXT  NOT NULL, c AS (b || 'x'), CONSTRAINT hashed CHECK (1))");
  CHECK(portable.table.columns[1].generated == sql::Generated::no);
  CHECK(portable.table.columns[2].generated != sql::Generated::no);
  CHECK(portable.table.indexes.size() == 1);
  CHECK(portable.lost == std::vector<std::string>{"t.a COLLATE decimal", "t.b GENERATED ALWAYS AS (md5(a)) STORED",
                                                  "t CHECK (md5(t.a) <> '')", "CREATE UNIQUE INDEX i ON t (md5(b))"});
}
