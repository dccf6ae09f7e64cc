#include "shell/database_import.hpp"

#include <doctest/doctest.h>
#include <sqlite3.h>
#include <unistd.h>

#include <string>

#include "shell/dump.hpp"
#include "unit/gateway/memory_gateway.hpp"

using namespace ddb;
using shell::DatabaseImport;
using shell::SqliteFile;

namespace {

/// A SQLite file that goes with the test, and sessions to put it into.
struct DatabaseImporter {
  explicit DatabaseImporter(const std::string& sql) {
    char name[] = "/tmp/ddb-unit-XXXXXX";
    const int fd = mkstemp(name);
    REQUIRE(fd >= 0);
    close(fd);
    path = name;
    sqlite3* db = nullptr;
    REQUIRE(sqlite3_open(name, &db) == SQLITE_OK);
    char* error = nullptr;
    sqlite3_exec(db, sql.c_str(), nullptr, nullptr, &error);
    REQUIRE_MESSAGE(error == nullptr, error);
    sqlite3_close(db);
    sql::SessionOptions options;
    options.foreign_keys = false;
    options.unique_check = sql::UniqueCheck::at_commit;
    session = memory.session(options);
  }
  ~DatabaseImporter() { unlink(path.c_str()); }

  /// "" or "message: hint".
  std::string run(std::vector<std::string> tables = {}, int tables_max = 100) {
    told.clear();
    auto file = SqliteFile::open(path);
    if (!file) return to_string(file.error());
    (*file)->substitute_collation(collation);
    DatabaseImport import{
        **file, {.tables = std::move(tables), .report = [this](std::string_view line) { told += std::string{line} + "\n"; }}};
    auto done = import.plan(*session);
    for (int i = 0; done && i < tables_max; ++i) {
      const auto more = import.import_next(*session);
      if (!more) done = std::unexpected(more.error());
      else if (!*more) break;
    }
    if (done && tables_max >= 100) done = import.finish(*session);
    standing = import.standing();
    return done ? "" : to_string(done.error());
  }

  std::string dump() {
    std::string text;
    shell::DumpText sink{[&](std::string_view lines) -> Result<void> {
      text += lines;
      return {};
    }};
    REQUIRE(shell::dump(*session, {.tables = {}, .as_of = {}, .now = *memory.kv.now()}, sink));
    return text;
  }

  test::MemoryGateway memory;
  std::unique_ptr<sql::Session> session;
  std::string path;
  std::string collation;
  std::string told;
  std::string standing;
};

constexpr const char* shop = R"(
CREATE TABLE child(id INTEGER PRIMARY KEY, parent INT REFERENCES item(id), made AS (id * 2));
INSERT INTO child VALUES(1, 2), (2, 1);
CREATE TABLE item(id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT UNIQUE, data BLOB, price REAL);
INSERT INTO item VALUES(1, 'it''s', x'00ff', 0.1), (2, NULL, NULL, 1e300), (9, 'x', 'y', 3);
DELETE FROM item WHERE id = 9;
CREATE TABLE plain(a, b);
INSERT INTO plain(rowid, a, b) VALUES(5, 1, 2.5), (7, 'x', NULL);
CREATE TABLE "odd name"(k TEXT, PRIMARY KEY(k)) WITHOUT ROWID;
CREATE INDEX item_price ON item(price);
CREATE VIEW cheap AS SELECT name FROM item WHERE price < 1;
CREATE TRIGGER tell AFTER INSERT ON item BEGIN INSERT INTO plain VALUES(new.id, 0); END;
PRAGMA user_version = 7;
)";

}  // namespace

TEST_CASE("a SQLite database comes over whole: rows, rowids, numbers given, indexes, triggers, views, version") {
  DatabaseImporter importer{shop};
  CHECK(importer.run() == "");
  CHECK(importer.told == "");
  const std::string dump = importer.dump();
  for (const char* line :
       {"INSERT INTO item VALUES(1,'it''s',X'00ff',0.1);", "INSERT INTO plain(rowid,a,b) VALUES(7,'x',NULL);",
        "INSERT INTO sqlite_sequence VALUES('item',9);", "PRAGMA user_version=7;", "CREATE INDEX item_price ON item(price);",
        "CREATE VIEW cheap", "CREATE TRIGGER tell", "INSERT INTO child VALUES(2,1);"})
    CHECK_MESSAGE(dump.find(line) != std::string::npos, std::string{line} << dump);
}

TEST_CASE("what was interrupted goes on when it is run again") {
  DatabaseImporter importer{shop};
  CHECK(importer.run({}, 2) == "");
  CHECK(importer.standing == "2 of 4 tables are in, whole: the same command goes on with the others");
  CHECK(importer.run() == "");
  CHECK(importer.told ==
        "table child is there already, with the same rows: it is left as it is\ntable item is there already, with the same rows: "
        "it is left as it is\n");
  const std::string whole = importer.dump();
  CHECK(importer.run() == "");
  CHECK(importer.dump() == whole);
}

TEST_CASE("a table that is another one stays as it is, and nothing else comes") {
  DatabaseImporter importer{shop};
  REQUIRE(importer.session->execute("CREATE TABLE plain(a)"));
  CHECK(importer.run() ==
        "there is a table or view plain already, which is another one: drop or rename it, or name the tables to import");
  CHECK(importer.dump().find("item") == std::string::npos);
  CHECK(importer.run({"ITEM"}) == "");
  CHECK(importer.run({"nothing"}) == "the file has no table nothing");
  const std::string dump = importer.dump();
  CHECK(dump.find("CREATE TRIGGER tell") != std::string::npos);
  CHECK(dump.find("CREATE VIEW") == std::string::npos);
}

TEST_CASE("virtual tables of other modules are named and left out, with what uses them") {
  DatabaseImporter importer{
      "CREATE TABLE page(id INTEGER PRIMARY KEY, body TEXT); INSERT INTO page VALUES(1, 'hello');"
      "CREATE VIRTUAL TABLE page_fts USING fts4(body, content=page);"
      "CREATE TRIGGER page_ai AFTER INSERT ON page BEGIN INSERT INTO page_fts(rowid, body) VALUES (new.id, new.body); END;"};
  CHECK(importer.run() == "");
  CHECK(importer.told ==
        "page_fts is left out, with what only it holds: virtual tables, as of fts4, are not supported\ntrigger page_ai is left "
        "out: it uses page_fts\n");
  CHECK(importer.session->execute("INSERT INTO page VALUES(2, 'x')"));
}

TEST_CASE("many rows, and rows that are long") {
  DatabaseImporter importer{
      "CREATE TABLE t(id INTEGER PRIMARY KEY, a, b, c); INSERT INTO t WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE "
      "i < 1234) "
      "SELECT i, i * 1.5, 'text ' || i, CASE WHEN i % 400 = 0 THEN zeroblob(700000) END FROM n;"};
  CHECK(importer.run() == "");
  CHECK(importer.session->execute("UPDATE t SET a = a WHERE a = id * 1.5 AND b = 'text ' || id")->changes == 1234);
}

TEST_CASE("a collation of the file's program stops only the tables that use it, until a substitute is chosen") {
  DatabaseImporter importer{R"(
CREATE TABLE tag(name TEXT PRIMARY KEY COLLATE NOCASE) WITHOUT ROWID; INSERT INTO tag VALUES('Verb'), ('noun');
CREATE TABLE deck(name); CREATE INDEX by_name ON deck(name COLLATE"NOCASE"DESC); INSERT INTO deck VALUES('a');
CREATE TABLE note(text DEFAULT 'COLLATE other'); INSERT INTO note VALUES('a');
PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, 'NOCASE', 'unicase'))"};
  CHECK(importer.run().starts_with("table tag uses the collation unicase, which only its program has: "));
  CHECK(importer.run({"deck"}).starts_with("table deck uses the collation unicase"));
  CHECK_FALSE(importer.dump().contains("note"));
  CHECK(importer.run({"note"}) == "");
  importer.collation = "NOCASE";
  CHECK(importer.run() == "");
  CHECK(importer.told.contains("table tag: collation NOCASE takes the place of unicase"));
  CHECK(importer.session->execute("UPDATE tag SET name = name WHERE name = 'VERB'")->changes == 1);
  CHECK(importer.run() == "");
}
