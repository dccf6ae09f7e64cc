// SQLite's dialect, alone and mixed with PostgreSQL's. A division of numerics tells that a statement was read by its tree.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string>

#include "unit/pg/talk.hpp"

namespace ddb::pg {

namespace {

struct Shop : Talk {
  Shop() {
    REQUIRE(does(*this,
                 "CREATE TABLE item (id int PRIMARY KEY, name text, price numeric(5,2), sold bool);"
                 "INSERT INTO item VALUES (1, 'Lamp', 3, true), (2, 'lid', NULL, false); CREATE TABLE one AS SELECT 2 AS n"));
    for (const char* const text :
         {"CREATE TABLE loose (a, b TINYINT, \"end\" TEXT)", "INSERT INTO loose VALUES (7, 1, 'x'), ('seven', 2, 'y')",
          "CREATE VIEW totals AS SELECT count(*), max(price) AS most, group_concat(name) AS names FROM item"})
      REQUIRE(memory.session()->execute(text));
  }
};

}  // namespace

TEST_CASE("TY3: SQLite's operators and clauses stand beside PostgreSQL's") {
  Shop shop;
  CHECK(rows(shop, "SELECT price::int FROM item WHERE name GLOB 'L' || '*' AND name NOT REGEXP '^l'") == "3");
  CHECK(rows(shop, "SELECT `id`::text, [name] FROM item WHERE name == 'l' || 'id'") == "2|lid");
  CHECK(rows(shop, "SELECT id::text FROM item WHERE sold IS 't' AND name IS NOT 'x' AND price NOT NULL") == "1");
  CHECK(rows(shop, "SELECT id::text FROM item ORDER BY price LIMIT 1, 0x10") == "2");
  CHECK(rows(shop, "SELECT count(*)::text AS 'n' FROM item JOIN (SELECT 1) WHERE id NOT IN ()") == "2");
  CHECK(rows(shop, "SELECT (id + 1)::int AS next FROM item NOT INDEXED WHERE next > 2 AND id IN one") == "3");
  CHECK(rows(shop, "SELECT end::text FROM loose WHERE b ORDER BY end DESC") == "y x");
  CHECK(rows(shop, "SELECT id::text FROM item WHERE name = 'LAMP' COLLATE NOCASE") == "1");
  CHECK(rows(shop, "SELECT id FROM item ORDER BY id LIMIT -1 OFFSET 1") == "2");
  CHECK(rows(shop, "INSERT OR IGNORE INTO item VALUES (1, 'x', 1, 'yes'), (3, 'y', 1.239, 'yes') RETURNING *") == "3|y|1.24|t");
  CHECK(rows(shop, "REPLACE INTO public.item VALUES (3, 'z', '2'::int, 'no') RETURNING *") == "3|z|2.00|f");
  CHECK(rows(shop, "UPDATE OR IGNORE item SET id = '1'::int; SELECT count(*) FROM item") == "3");
  CHECK(rows(shop, "UPDATE item SET sold = 'yes' WHERE id::text > '1' RETURNING id, sold ORDER BY price DESC LIMIT 1") == "2|t");
  CHECK(shop.sql("DELETE FROM item WHERE sold = 'yes' LIMIT '1'::int") == "C DELETE 1\nZ I\n");
}

TEST_CASE("TY3: SQLite's parameters have types") {
  Shop shop;
  const auto ask = [&](std::string_view text) {
    return shop.ask(parse("", text) + describe('S', "") + bound("", "", {"t", "1"}) + execute("") + sync_point());
  };
  for (const char* const text :
       {"sold = ?1 AND id = ?2", "sold = ? AND id=?", "sold = :a AND id = @b AND :a", "sold = $1 AND id == $2"})
    CHECK_MESSAGE(ask(fmt::format("SELECT name FROM item WHERE {}", text)).contains("t 16,23\nT name:25\n2\nD Lamp\n"), text);
}

TEST_CASE("TY3: SQLite's functions, columns and relations") {
  Shop shop;
  CHECK(rows(shop, "SELECT ifnull(price, 7) / 2, iif(sold, 'a', 1), max(id, 2) FROM item WHERE rowid = 2") ==
        "3.5000000000000000|1|2");
  CHECK(rows(shop, "SELECT typeof(id), printf('%03d', id), soundex(name)::text, round(1.25::float8, 1) FROM item LIMIT 1") ==
        "integer|001|L510|1.3");
  CHECK(rows(shop, "SELECT a + 1, a / 2, a = 7, a::text || b FROM loose") == "8|3|t|71 1|0|f|seven2");
  CHECK(rows(shop, "SELECT sum(sold), group_concat(DISTINCT id), total(id) FROM item") == "1|1,2|3");
  CHECK(rows(shop, "SELECT json_object('a', json('[1]')), date('2024-01-31', '+1 day'), char(65)") ==
        R"({"a":[1]}|2024-02-01|A)");
  CHECK(rows(shop, "SELECT fullkey, value::int FROM json_each('{\"a\": [4]}', '$.a')") == "$.a[0]|4");
  CHECK(rows(shop, "SELECT name::text FROM sqlite_master WHERE type ILIKE 'VIEW'") == "totals");
  CHECK(rows(shop, "SELECT \"count(*)\", most / 2, names FROM totals") == "2|1.5000000000000000|Lamp,lid");
  CHECK(rows(shop, "SELECT nonsense(id) FROM item").starts_with("E 42883 function nonsense(integer) does not exist"));
  // SQLite would say that they differ.
  CHECK(rows(shop, "SELECT '{\"n\": 7}'::jsonb ->> 'n' = 7").starts_with("E 42883"));
}

TEST_CASE("what only SQLite's grammar takes runs as it is") {
  Shop shop;
  CHECK(rows(shop, "SELECT count(*) FROM public.item CROSS JOIN loose ON id = b AND name <> E'\\n'") == "2");
  CHECK(rows(shop, "SELECT 1 FROM gone CROSS JOIN loose ON 1").starts_with("E 42P01"));
  CHECK(rows(shop, "SELECT 1 FROM item WHERE (id = 1").starts_with("E 42601 syntax error at end of input"));
  REQUIRE(does(shop, "CREATE SCHEMA shop; CREATE TABLE shop.item (id int); SET search_path = shop, public"));
  CHECK(rows(shop, "SELECT count(*) FROM item WHERE 'a' GLOB 'a'") == "0");
  CHECK(rows(shop, "SELECT count(*) FROM item CROSS JOIN loose ON 1").starts_with("E 42601"));
}

TEST_CASE("names stay whole beyond PostgreSQL's 63 bytes") {
  Shop shop;
  const std::string name(70, 'n');
  REQUIRE(shop.memory.session()->execute(fmt::format("CREATE TABLE {0} ({0}1 int, {0}2 int)", name)));
  CHECK(rows(shop, fmt::format("INSERT INTO {0} VALUES (1, 2) RETURNING {0}1::text, \"{0}2\", length('{0}')", name)) == "1|2|70");
}

}  // namespace ddb::pg
