// Generated columns that ALTER TABLE adds: the rows from before have no value stored, and yet are found by it.
#include <doctest/doctest.h>

#include "codec/archive.hpp"
#include "database.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/row/index_entries.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

constexpr const char* docs =
    "CREATE TABLE docs(id INTEGER PRIMARY KEY, body TEXT); INSERT INTO docs VALUES(1, '{\"name\":\"ada\"}'), (2, "
    "'{\"name\":\"bob\"}'), (3, NULL);"
    "ALTER TABLE docs ADD COLUMN name TEXT AS (json_extract(body, '$.name')); INSERT INTO docs VALUES(4, '{\"name\":\"cyd\"}');";
constexpr const char* looks =
    "SELECT id FROM docs WHERE name = 'ada'; SELECT id FROM docs WHERE name IS NULL; SELECT name FROM docs ORDER BY name;"
    "SELECT id FROM docs WHERE name > 'b' ORDER BY name DESC; SELECT id FROM docs WHERE upper(name) = 'BOB';"
    "SELECT a.id, b.id FROM docs a JOIN docs b ON a.name = b.name ORDER BY 1; PRAGMA integrity_check;";

void agree(const std::string& text) {
  CAPTURE(text);
  Database database;
  Stock stock;
  CHECK(script(*database.session(), text) == stock.script(text));
}

}  // namespace

TEST_CASE("an index on a generated column has the rows that are older than it") {
  for (const char* index : {"", "CREATE INDEX i ON docs(name);", "CREATE UNIQUE INDEX i ON docs(name DESC);",
                            "CREATE INDEX i ON docs(upper(name));", "CREATE INDEX i ON docs(id) WHERE name = 'ada';",
                            "CREATE INDEX i ON docs(name COLLATE NOCASE) WHERE name IS NOT NULL;"}) {
    agree(std::string{docs} + index + looks);
    agree(std::string{docs} + index +
          "UPDATE docs SET body = '{\"name\":\"eve\"}' WHERE name = 'ada'; DELETE FROM docs WHERE id = 2;" + looks);
    agree("BEGIN;" + std::string{docs} + index + looks + "COMMIT;" + looks);
  }
  agree(std::string{docs} + "INSERT INTO docs(body) VALUES('{\"name\":\"ada\"}'); CREATE UNIQUE INDEX i ON docs(name);");
}

TEST_CASE("an index that an earlier version filled with NULLs is not read until REINDEX has mended it") {
  Database database;
  const auto session = database.session();
  script(*session, std::string{docs} + "CREATE INDEX i ON docs(name);");
  const sql::Table& table = *database.catalog->schema()->find_table("docs");
  const sql::Index& index = table.indexes.front();
  const Bytes prefix = sql::index_prefix(table, index);
  std::vector<env::Write> writes;
  auto txn = database.kv.begin({});
  const auto page = (*txn)->scan({.span = {prefix, prefix_end(prefix)}, .reverse = false, .rows_max = 9});
  for (const auto& entry : page->rows) {
    const auto read = sql::EntryReader::open(table, index, entry.key, entry.value);
    if (std::get<int64_t>(read->key_values.front()) > 2) continue;
    Bytes wrong = prefix;
    codec::append_key_part(wrong, codec::ValueView{});
    writes.push_back({env::WriteKind::erase, entry.key, {}});
    writes.push_back({env::WriteKind::put, wrong + read->row_parts, {}});
  }
  REQUIRE(writes.size() == 4);
  REQUIRE((*txn)->commit(writes));
  sql::SchemaStore store{database.meta};
  const auto before = store.load();
  sql::Schema after = before->schema;
  ++after.version;
  after.tables.edit(table.id).version = after.version;
  after.tables.edit(table.id).indexes.front().knows_generated = false;
  REQUIRE(store.save(*before, after, {}));
  database.catalog->look_soon();
  REQUIRE(database.catalog->tick());

  CHECK(run(*session, "SELECT id FROM docs WHERE name = 'ada'") == "1\n");
  CHECK(run(*session, "SELECT name FROM docs ORDER BY name") == "\nada\nbob\ncyd\n");
  CHECK(run(*session, "PRAGMA integrity_check").starts_with("row 1 missing from index i\n"));
  CHECK(run(*session, "DELETE FROM docs WHERE id = 2").empty());
  CHECK(run(*session, "REINDEX docs").empty());
  CHECK(run(*session, "PRAGMA integrity_check") == "ok\n");
  CHECK(run(*session, "EXPLAIN QUERY PLAN SELECT id FROM docs WHERE name = 'ada'").contains("i(name=?)"));
  CHECK(run(*session, "SELECT id FROM docs WHERE name = 'ada'") == "1\n");
  CHECK(run(*session, "REINDEX nowhere") == "Error: unable to identify the object to be reindexed\n");
}
