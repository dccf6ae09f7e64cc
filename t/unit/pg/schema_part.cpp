// A definition works on the objects that it concerns, and comes to the same as on the whole schema.
#include "sql/schema/schema_part.hpp"

#include <doctest/doctest.h>

#include "env/random.hpp"
#include "sql/catalog/level_cache.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;

namespace {

/// All kinds of objects compete for the same few names, in several spellings.
std::string random_definition(Random& random) {
  const auto pick = [&](std::initializer_list<std::string_view> all) { return all.begin()[random.below(all.size())]; };
  std::string ddl;
  for (const char c :
       pick({"CREATE TABLE @ (x INTEGER PRIMARY KEY AUTOINCREMENT, y UNIQUE, z)",
             "CREATE TABLE IF NOT EXISTS @ (x REFERENCES @ (#), y COLLATE decimal)", "CREATE TABLE @ (x, y, z REFERENCES @)",
             "CREATE TABLE @ AS SELECT * FROM @", "CREATE VIRTUAL TABLE f USING fts5 (x)", "CREATE INDEX @ ON @ (#)",
             "CREATE VIEW @ AS SELECT # FROM @", "CREATE TRIGGER @ AFTER INSERT ON @ BEGIN UPDATE @ SET # = 1; END",
             "CREATE TRIGGER @ INSTEAD OF DELETE ON @ BEGIN SELECT 1; END", "ALTER TABLE @ RENAME TO @",
             "ALTER TABLE main.@ RENAME # TO #", "ALTER TABLE @ ADD #", "ALTER TABLE @ DROP COLUMN #", "DROP TABLE @",
             "DROP INDEX @", "DROP VIEW IF EXISTS @", "DROP VIEW @", "DROP TRIGGER @"})) {
    if (c == '@') ddl += pick({"aa", "AA", "bb", "[bb]", "cc", "'cc'", R"("d""d")", "`d\"d`", "f", "f_data", "sqlite_sequence"});
    else if (c == '#') ddl += pick({"x", "y", "z", "w"});
    else ddl += c;
  }
  return ddl;
}

}  // namespace

TEST_CASE("schema parts: seeded definitions have the effects, errors and levels that they have on the whole schema") {
  int changes_of_parts = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    Random random{seed};
    sql::LevelCache levels;
    const auto whole = sql::ShadowCatalog::unloaded({});
    for (int step = 0; step < 50; ++step) {
      const std::string ddl = random_definition(random);
      CAPTURE(seed);
      CAPTURE(ddl);
      const sql::Schema before = whole->schema();
      const auto lazy = sql::ShadowCatalog::unloaded(before);
      REQUIRE(whole->load());
      const auto expected = whole->execute(ddl), found = lazy->execute(ddl);
      if (lazy->is_loaded()) continue;
      REQUIRE((found ? "" : found.error().message) == (expected ? "" : expected.error().message));
      if (!found) continue;
      REQUIRE(sql::same_objects(*found, *expected));
      REQUIRE(std::pair{found->version, found->next_id} == std::pair{expected->version, expected->next_id});
      REQUIRE(levels.of(*found).number == sql::level_of(*found).number);
      changes_of_parts += found->version > before.version ? 1 : 0;
      REQUIRE(lazy->undo());
      REQUIRE(sql::same_objects(lazy->schema(), before));
    }
  }
  CHECK(changes_of_parts > 200);
}

TEST_CASE("schema parts: a definition neither loads nor copies the tables that it does not concern") {
  pg::Talk talk;
  for (int i = 10; i < 30; ++i) REQUIRE(does(talk, "CREATE TABLE t" + std::to_string(i) + " (id int PRIMARY KEY, a text)"));
  const auto first = talk.memory.catalog->schema();
  for (const std::string begin : {"", "BEGIN; INSERT INTO t11 VALUES (1); "}) {
    for (const char* const ddl :
         {"CREATE TABLE made (id int REFERENCES t10)", "CREATE INDEX i ON made (id)", "DROP INDEX i",
          "ALTER TABLE made ADD b int", "ALTER TABLE made RENAME b TO c", "ALTER TABLE made DROP c", "DROP TABLE made"}) {
      CAPTURE(ddl);
      CHECK(sql::part_for_definition(*talk.memory.catalog->schema(), ddl).value().tables.size() == 1);
      REQUIRE(does(talk, begin + ddl + (begin.empty() ? "" : "; COMMIT; DELETE FROM t11")));
      CHECK(talk.memory.catalog->schema()->find_table("t20") == first->find_table("t20"));
    }
  }
}
