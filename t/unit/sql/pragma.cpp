#include <doctest/doctest.h>

#include <algorithm>

#include "codec/archive.hpp"
#include "database.hpp"
#include "sql/numbering/database_numbers.hpp"
#include "sql/row/index_entries.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

/// Both say the same_with_keys about a script.
void same_with_keys(std::string_view text) {
  Database database;
  const auto session = database.session();
  run(*session, "PRAGMA foreign_keys = ON");
  Stock stock;
  stock.run("PRAGMA foreign_keys = ON");
  CHECK(script(*session, text) == stock.script(text));
}

constexpr std::string_view family =
    "CREATE TABLE p(id INTEGER PRIMARY KEY, u TEXT UNIQUE); INSERT INTO p VALUES(1, 'a'), (2, 'b'), (3, 'c');";

}  // namespace

TEST_CASE("user_version and application_id are kept, for every session, in 32 bits") {
  same_with_keys("PRAGMA user_version; PRAGMA user_version = 7; PRAGMA user_version; PRAGMA application_id = -3; PRAGMA application_id;"
       "PRAGMA user_version(0x10); PRAGMA user_version; PRAGMA user_version = 4294967297; PRAGMA user_version;");
  Database database;
  run(*database.session(), "PRAGMA user_version = 5");
  CHECK(run(*database.session(), "PRAGMA user_version") == "5\n");
}

TEST_CASE("user_version commits and rolls back with its transaction") {
  same_with_keys("PRAGMA user_version = 1; BEGIN; PRAGMA user_version = 2; SELECT * FROM pragma_user_version; ROLLBACK; PRAGMA user_version;"
       "BEGIN; PRAGMA user_version = 3; SAVEPOINT s; PRAGMA user_version = 4; ROLLBACK TO s; CREATE TABLE t(a); COMMIT; PRAGMA user_version;"
       "PRAGMA query_only = ON; PRAGMA user_version = 5; PRAGMA user_version;");
  Database database;
  const auto one = database.session(), other = database.session();
  script(*one, "CREATE TABLE t(a); BEGIN; SELECT * FROM t;");
  script(*other, "BEGIN; INSERT INTO t VALUES(1); PRAGMA user_version = 1;");
  CHECK(run(*database.session(), "PRAGMA user_version") == "0\n");
  CHECK(run(*other, "COMMIT").empty());
  CHECK(run(*one, "PRAGMA user_version") == "0\n");  // of its snapshot
  const std::string late = script(*one, "PRAGMA user_version = 1; COMMIT;");
  CHECK_MESSAGE(late.contains("Error"), late);
}

TEST_CASE("earlier releases and backups have user_version in the metadata") {
  Database database;
  const auto session = database.session();
  const auto stored = [&] { return *codec::decode<int64_t>(database.meta.range("setting/user_version", {})->entries.at(0).value); };
  const auto store = [&](int64_t number) {
    REQUIRE(database.meta.txn({}, {{.key = "setting/user_version", .value = codec::encode(number), .end = {}, .lease = {}}}));
  };
  store(3);
  CHECK(run(*session, "PRAGMA user_version") == "3\n");
  for (const int64_t number : {4, 5}) {
    run(*session, "PRAGMA user_version = " + std::to_string(number));
    CHECK(stored() == number);
  }
  store(9);
  CHECK(run(*session, "PRAGMA user_version") == "9\n");

  // As if a gateway had ended between its commit and the copy.
  const auto txn = database.kv.begin({});
  sql::WriteBuffer buffer;
  sql::Reader reader{**txn, buffer};
  REQUIRE(sql::DatabaseNumbers{database.meta, database.kv, 0}.set("user_version", 10, reader, buffer));
  REQUIRE((*txn)->commit(buffer.writes()));
  CHECK(stored() == 9);
  CHECK(run(*session, "PRAGMA user_version") == "10\n");
  CHECK(stored() == 10);
}

TEST_CASE("a read-only session changes nothing but temporary tables") {
  Database database;
  script(*database.session(), "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT); INSERT INTO t VALUES(1);");
  sql::SessionOptions options;
  options.read_only = true;
  const auto session = database.session(options);
  run(*session, "PRAGMA query_only = OFF");
  for (const char* sql : {"DELETE FROM t", "DROP TABLE t", "TRUNCATE t", "REINDEX t", "PRAGMA application_id = 1", "CREATE USER ada",
                          "UPDATE sqlite_sequence SET seq = 9", "SELECT nextval('t_id_seq')", "SELECT setval('t_id_seq', 9)"})
    CHECK_MESSAGE(run(*session, sql).contains("readonly"), std::string{sql});
  CHECK(script(*session, "CREATE TEMP TABLE e AS SELECT * FROM t; INSERT INTO e VALUES(2); SELECT sum(id) FROM e;") == "3\n");
}

TEST_CASE("foreign_key_check names child, rowid, parent and constraint") {
  const std::string text = std::string{"PRAGMA foreign_keys = OFF;"} + std::string{family} +
      "CREATE TABLE c(id INTEGER PRIMARY KEY, a REFERENCES p, b TEXT REFERENCES p(u), x REFERENCES nowhere);"
      "INSERT INTO c VALUES(1, 1, 'a', NULL), (2, 9, 'b', NULL), (3, NULL, 'z', NULL), (4, NULL, NULL, 4);"
      "CREATE TABLE d(a, b, PRIMARY KEY(a, b)) WITHOUT ROWID;"
      "CREATE TABLE e(a, b, FOREIGN KEY(a, b) REFERENCES d(a, b)); INSERT INTO e VALUES(1, 2), (1, NULL);";
  same_with_keys(text + "PRAGMA foreign_key_check(c); PRAGMA foreign_key_check(e); PRAGMA foreign_key_check(p);");
}

TEST_CASE("foreign_key_check looks at hundreds of keys") {
  Database database;
  const auto session = database.session();
  script(*session, "PRAGMA foreign_keys = OFF; CREATE TABLE p(id INTEGER PRIMARY KEY);");
  std::string columns = "id";
  for (int i = 0; i < 20; ++i) columns += ", c" + std::to_string(i) + " REFERENCES p";
  for (int i = 0; i < 30; ++i) CHECK(run(*session, "CREATE TABLE t" + std::to_string(i) + "(" + columns + ")") == "");
  script(*session, "INSERT INTO t0(c19) VALUES(1); INSERT INTO t29(c0) VALUES(1);");
  const std::string expected = "t0|1|p|0\nt29|1|p|19\n";
  CHECK(run(*session, "PRAGMA foreign_key_check") == expected);
  CHECK_FALSE(session->in_transaction());
  CHECK(run(*session, "SELECT * FROM pragma_foreign_key_check") == expected);
  run(*session, "BEGIN");
  CHECK(run(*session, "PRAGMA foreign_key_check") == expected);
  CHECK(session->in_transaction());
}

TEST_CASE("DROP TABLE does to children what deleting the rows would") {
  const std::string drop = "DROP TABLE p; SELECT * FROM c; SELECT name FROM sqlite_schema WHERE type = 'table';";
  for (const char* action : {"", "ON DELETE CASCADE", "ON DELETE SET NULL", "ON DELETE RESTRICT", "ON DELETE SET DEFAULT"}) {
    CAPTURE(action);
    const std::string child = std::string{family} + "CREATE TABLE c(id INTEGER PRIMARY KEY, a INT DEFAULT 2 REFERENCES p " + action + ");";
    same_with_keys(child + "INSERT INTO c VALUES(1, 1), (2, NULL);" + drop);
    same_with_keys(child + drop);
    same_with_keys(child + "INSERT INTO c VALUES(1, 1); PRAGMA foreign_keys = OFF;" + drop);
  }
  same_with_keys(std::string{family} + "CREATE TABLE c(a INT DEFAULT NULL REFERENCES p ON DELETE SET DEFAULT); INSERT INTO c VALUES(3);" + drop);
}

TEST_CASE("a table that is rebuilt keeps the rows that refer to it, unless the session has asked for foreign keys") {
  for (const char* action : {"ON DELETE CASCADE", "ON DELETE SET NULL", "ON DELETE SET DEFAULT", ""}) {
    Database database;
    const auto session = database.session();
    script(*session, std::string{family} + "CREATE TABLE c(a REFERENCES p " + action + "); INSERT INTO c VALUES(1), (2);"
                     "CREATE TABLE new(id INTEGER PRIMARY KEY, u TEXT); INSERT INTO new SELECT * FROM p;");
    Rows rows;
    const auto dropped = session->execute("DROP TABLE p", {}, rows);
    REQUIRE_FALSE(dropped.has_value());
    CHECK(dropped.error().error.hint.contains("PRAGMA foreign_keys=OFF"));
    CHECK(script(*session, "PRAGMA foreign_keys=OFF; DROP TABLE p; ALTER TABLE new RENAME TO p; PRAGMA foreign_keys=ON; PRAGMA foreign_key_check; SELECT * FROM c;") == "1\n2\n");
  }
}

TEST_CASE("a refused DROP TABLE leaves the children alone") {
  Database database;
  const auto session = database.session();
  run(*session, "PRAGMA foreign_keys = ON");
  script(*session, std::string{family} + "CREATE TABLE c(a REFERENCES p ON DELETE CASCADE); CREATE TABLE d(a REFERENCES p);"
                                         "INSERT INTO c VALUES(1); INSERT INTO d VALUES(1);");
  CHECK(run(*session, "DROP TABLE p") == "Error: FOREIGN KEY constraint failed\n");
  CHECK(run(*session, "SELECT count(*) FROM c") == "1\n");
  CHECK_FALSE(session->in_transaction());
}

TEST_CASE("integrity_check finds what does not fit, and ok otherwise") {
  Database database;
  const auto session = database.session();
  script(*session, "CREATE TABLE t(a INTEGER PRIMARY KEY, b TEXT NOT NULL, c UNIQUE); CREATE INDEX i ON t(b);"
                   "INSERT INTO t VALUES(1, 'x', 1), (2, 'y', NULL), (3, 'z', 3); CREATE TABLE u(a, PRIMARY KEY(a)) WITHOUT ROWID;");
  CHECK(run(*session, "PRAGMA integrity_check") == "ok\n");
  CHECK(run(*session, "PRAGMA quick_check(u)") == "ok\n");
  CHECK(run(*session, "PRAGMA integrity_check(nosuch)") == "Error: no such table: nosuch\n");
  const auto schema = database.catalog->schema();
  const sql::Table& table = *schema->find_table("t");
  const auto entry_span = [&](std::string_view index) {
    const auto at = std::ranges::find(table.indexes, index, &sql::Index::name);
    return sql::index_prefix(table, *at);
  };
  const auto change = [&](std::vector<env::Write> writes) {
    auto txn = database.kv.begin({});
    REQUIRE(txn.has_value());
    REQUIRE((*txn)->commit(std::move(writes)).has_value());
  };
  auto txn = database.kv.begin({});
  const Bytes prefix = entry_span("i");
  const auto page = (*txn)->scan({.span = {prefix, prefix_end(prefix)}, .reverse = false, .rows_max = 9});
  REQUIRE(page->rows.size() == 3);
  change({{env::WriteKind::erase, page->rows[1].key, {}}});
  CHECK(run(*session, "PRAGMA integrity_check") == "row 2 missing from index i\nwrong # of entries in index i\n");
  CHECK(run(*session, "PRAGMA integrity_check(1)") == "row 2 missing from index i\n");
  change({{env::WriteKind::put, page->rows[1].key, page->rows[1].value},
          {env::WriteKind::put, page->rows[2].key + "more", page->rows[2].value}});
  CHECK(run(*session, "PRAGMA integrity_check(t)") == "wrong # of entries in index i\n");
}

TEST_CASE("a column's type may be any text in quotes") {
  same_with_keys(R"(CREATE TABLE t(a "x.y", b "order", c [odd-one] DEFAULT 5); INSERT INTO t(a, b) VALUES (1, 2); SELECT *, typeof(a) FROM t;
ALTER TABLE t ADD d "p-q" DEFAULT 6; SELECT * FROM t; SELECT name, type FROM pragma_table_info('t');)");
}
