// Full-text tables beside stock FTS5: the same statements, the same answers.
// NOLINTBEGIN(bugprone-suspicious-missing-comma): long statements take several lines
#include <fmt/format.h>

#include "sql/text/totals.hpp"
#include "unit/sql/database.hpp"
#include "unit/sql/text/random_text.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

struct TextTwin {
  Database database;
  std::unique_ptr<sql::Session> session = database.session();
  Stock stock;

  /// What both say.
  std::string same(const std::string& sql) {
    CAPTURE(sql);
    const std::string ours = script(*session, sql);
    REQUIRE(ours == stock.script(sql));
    return ours;
  }
  std::string ours(const std::string& sql) { return script(*session, sql); }

  void compare(RandomText& text, bool has_documents) {
    const bool exact = text.chance(60);
    const std::string where = " FROM t WHERE t MATCH " + sql::quote_text(text.query(static_cast<int>(text.below(3)), exact));
    same("SELECT rowid" + where +
         (text.chance(20)   ? " ORDER BY rowid DESC"
          : text.chance(20) ? " AND rowid BETWEEN 9 AND 30"
                            : ""));
    if (!exact) return;
    same("SELECT rowid, printf('%.9g %.9g', rank, bm25(t, 10, 0.5))" + where + " ORDER BY rank LIMIT 12");
    if (has_documents) same("SELECT c, highlight(t, 0, '[', ']'), snippet(t, -1, '<', '>', '~', 4)" + where + " LIMIT 4");
  }
};

std::string random_change(RandomText& text, const std::string& table) {
  const std::string rowid = std::to_string(1 + text.below(60));
  const std::string values = text.value() + ", " + text.value() + ", " + text.value();
  switch (text.below(6)) {
    case 0: return fmt::format("DELETE FROM {} WHERE rowid = {}", table, rowid);
    case 1: return fmt::format("UPDATE {} SET b = {} WHERE rowid % 7 = {}", table, text.value(), text.below(7));
    case 2:
      return fmt::format("UPDATE {0} SET rowid = {1} WHERE rowid = {1} + 1 AND NOT EXISTS (SELECT 1 FROM {0} WHERE rowid = {1})",
                         table, rowid);
    default:
      return fmt::format("DELETE FROM {0} WHERE rowid = {1}; INSERT INTO {0}(rowid, a, b, c) VALUES ({1}, {2})", table, rowid,
                         values);
  }
}

constexpr const char* manual_triggers =
    "CREATE TRIGGER ai AFTER INSERT ON page BEGIN INSERT INTO t(rowid, a, b, c) VALUES (new.id, new.a, new.b, new.c); END;"
    "CREATE TRIGGER ad AFTER DELETE ON page BEGIN INSERT INTO t(t, rowid, a, b, c) VALUES('delete', old.id, old.a, old.b, "
    "old.c); END;"
    "CREATE TRIGGER au AFTER UPDATE ON page BEGIN INSERT INTO t(t, rowid, a, b, c) VALUES('delete', old.id, old.a, old.b, old.c);"
    "  INSERT INTO t(rowid, a, b, c) VALUES (new.id, new.a, new.b, new.c); END;";

}  // namespace

TEST_CASE("FT2, FT3, FT10: seeded changes and queries have FTS5's rows, ranks and highlights") {
  uint64_t seed = 0;
  for (const std::string tokenizer : {"unicode61", "porter ascii", "unicode61 remove_diacritics 0 tokenchars '-'", "trigram"}) {
    for (const std::string content : {"", ", content=page, content_rowid=id", ", content='', prefix='2 3'"}) {
      RandomText text{++seed};
      TextTwin twin;
      const bool own = content.empty();
      twin.same(fmt::format("CREATE VIRTUAL TABLE t USING fts5(a, b, c{}, tokenize=\"{}\"{})", seed % 4 == 0 ? " UNINDEXED" : "",
                            tokenizer, content));
      if (!own) twin.same(std::string{"CREATE TABLE page(id INTEGER PRIMARY KEY, a, b, c);"} + manual_triggers);
      for (int round = 0; round < 2; ++round) {
        if (round == 1) twin.same("BEGIN");  // and so with the transaction's own writes
        for (int i = 0; i < 50; ++i) twin.same(random_change(text, own ? "t" : "page"));
        for (int i = 0; i < 30; ++i) twin.compare(text, !content.contains("''"));
      }
      twin.same("COMMIT; SELECT rowid, * FROM t; INSERT INTO t(t, rank) VALUES('integrity-check', 1); PRAGMA integrity_check");
    }
  }
}

TEST_CASE("FT5: a query that is none gets SQLite's words") {
  TextTwin twin;
  twin.same("CREATE VIRTUAL TABLE t USING fts5(a, b); INSERT INTO t VALUES ('the run of the', 'a b'), ('b', 'run 3')");
  CHECK(twin.same("SELECT * FROM t WHERE t MATCH 'a AND'") == "Error: fts5: syntax error near \"\"\n");
  CHECK(twin.same("SELECT * FROM t WHERE t MATCH 'nocolumn : a'") == "Error: no such column: nocolumn\n");
  twin.same("SELECT * FROM t WHERE t MATCH ''");
  twin.same("SELECT * FROM t WHERE t MATCH NULL");
  twin.same("SELECT * FROM t WHERE t MATCH '" + std::string(150, '(') + "a" + std::string(150, ')') + "'");
  twin.same("SELECT rank FROM t WHERE t MATCH 'run' AND rank MATCH 'bm25(1'");
  twin.same("SELECT rank FROM t WHERE t MATCH 'run' AND rank MATCH 'best()'");
  twin.same("SELECT highlight(t, 0) FROM t('run')");
  RandomText text{1};
  for (int i = 0; i < 1500; ++i) {
    const std::string query = text.jumble();
    if (!query.starts_with('*')) twin.same("SELECT rowid FROM t WHERE t MATCH " + sql::quote_text(query));
  }
}

TEST_CASE("FT7, FT8, FT9: every way to ask, and to change what is found") {
  TextTwin twin;
  twin.same(
      "CREATE VIRTUAL TABLE t USING fts5(a, b); CREATE TABLE o(id INTEGER PRIMARY KEY, word TEXT); CREATE VIEW v AS SELECT "
      "rowid, a FROM t('lamp');"
      "INSERT INTO t VALUES ('red lamp', 'on a desk'), ('blue desk', 'no lamp, no lamp'), ('green chair', 'red'), ('x', 'y'), "
      "('z', 'z');"
      "INSERT INTO o VALUES (1, 'desk'), (3, 'red'), (9, 'chair')");
  for (const char* sql : {
           "SELECT * FROM t WHERE t = 'lamp'",
           "SELECT * FROM t WHERE b MATCH 'lamp' AND t MATCH 'desk'",
           "SELECT * FROM t('lamp', 'bm25(0.1, 9)') ORDER BY rank",
           "SELECT * FROM t('lamp') ORDER BY rank DESC",
           "SELECT * FROM t('lamp') ORDER BY bm25(t, 1, 9) LIMIT 1",
           "SELECT o.id, t.a FROM o, t WHERE t.rowid = o.id AND t MATCH 'red'",
           "SELECT o.id, t.a FROM o CROSS JOIN t WHERE t.rowid = o.id AND t MATCH 'red'",
           "SELECT o.id, t.rowid FROM o, t WHERE t MATCH o.word ORDER BY 1, 2",
           "SELECT o.id, t.a FROM o LEFT JOIN t ON t.rowid = o.id AND t MATCH 'red'",
           "SELECT id FROM o WHERE id IN (SELECT rowid FROM t('red'))",
           "SELECT highlight(x.t, 0, '[', ']'), highlight(y.t, 1, '<', '>') FROM t x, t y WHERE x.t MATCH 'red' AND y.t MATCH "
           "'lamp' ORDER BY 1, 2",
           "SELECT count(*), count(rank), max(rowid) FROM t",
           "SELECT count(*) FROM t WHERE t MATCH 'red' OR t MATCH 'blue'",
           "SELECT highlight(t, 0, '[', ']'), rank FROM t WHERE rowid > 3.5 ORDER BY rowid DESC",
           "SELECT * FROM t('red') WHERE rowid = '3'",
           "SELECT * FROM v",
           "SELECT name, type, rootpage FROM sqlite_schema WHERE name = 't'; PRAGMA table_info(t); PRAGMA index_list(t)",
           "INSERT INTO t(t, rank) VALUES('rank', 'bm25(0, 5)'); SELECT rowid, printf('%.9g', rank) FROM t('red') ORDER BY rank",
           "INSERT INTO t(t) VALUES('optimize'); INSERT INTO t(t, rank) VALUES('automerge', 8), ('merge', 100), ('pgsz', 4072)",
           "INSERT INTO t(t) VALUES('delete-all')",
           "INSERT INTO t(t) VALUES('polish')",
           "INSERT INTO t(t, a) VALUES(NULL, 'plain'); SELECT rowid, * FROM t('plain')",
           "INSERT INTO t VALUES(1, 2, 3, 4)",
           "INSERT INTO t(a) VALUES('new'); SELECT last_insert_rowid(), changes()",
           "INSERT OR REPLACE INTO t(rowid, a) VALUES(4, 'other'); SELECT rowid FROM t('x OR other')",
           "UPDATE t SET a = a || ' sold' WHERE t MATCH 'lamp' AND rowid > 1; SELECT changes(), * FROM t('sold')",
           "CREATE TRIGGER gone AFTER DELETE ON o BEGIN UPDATE t SET b = 'seen' WHERE rowid = 5; DELETE FROM t WHERE t MATCH "
           "old.word; END",
           "DELETE FROM o WHERE id = 9; DELETE FROM t WHERE a MATCH 'blue'; SELECT changes(); SELECT rowid, * FROM t",
           "BEGIN; SAVEPOINT s; DELETE FROM t; ROLLBACK TO s; INSERT INTO t(t) VALUES('rebuild'); COMMIT; SELECT printf('%.9g', "
           "rank) FROM t('red')",
           "ALTER TABLE t ADD COLUMN c",
           "ALTER TABLE t ADD COLUMN c DEFAULT (random())",
           "CREATE INDEX i ON t(a)",
           "CREATE TABLE t_data(a)",
           "CREATE TABLE IF NOT EXISTS 't_data'(id INTEGER PRIMARY KEY, block BLOB)",
           "CREATE VIRTUAL TABLE u USING fts5(a, tokenize = none)",
           "DROP TRIGGER gone; DROP VIEW v; ALTER TABLE t RENAME TO u; INSERT INTO u(u) VALUES('integrity-check'); SELECT * FROM "
           "u('red')",
           "PRAGMA integrity_check; DROP TABLE u; SELECT name FROM sqlite_schema",
       })
    twin.same(sql);
}

TEST_CASE("content in another table, or in none") {
  TextTwin twin;
  twin.same(
      "CREATE TABLE t_content(id INTEGER PRIMARY KEY, a); INSERT INTO t_content VALUES (1, 'red lamp'), (2, 'blue lamp');"
      "CREATE VIEW loud AS SELECT id AS n, upper(a) AS a FROM t_content; CREATE VIRTUAL TABLE t USING fts5(a, content=loud, "
      "content_rowid=n);"
      "CREATE VIRTUAL TABLE bare USING fts5(a, content=''); INSERT INTO bare(rowid, a) SELECT * FROM t_content");
  CHECK(twin.same("SELECT * FROM t; SELECT * FROM t('lamp')") == "RED LAMP\nBLUE LAMP\n");
  CHECK(twin.ours("INSERT INTO t(t, rank) VALUES('integrity-check', 1)") ==
        "Error: the index of full-text table t does not fit its documents\n");
  for (const char* sql : {
           "INSERT INTO t(t) VALUES('rebuild'); SELECT rowid, highlight(t, 0, '[', ']') FROM t('lamp')",
           "DELETE FROM t WHERE rowid = 1; SELECT rowid FROM t('lamp')",
           "UPDATE t SET a = 'green' WHERE t MATCH 'blue'; SELECT rowid, highlight(t, 0, '[', ']') IS NULL FROM t('green')",
           "INSERT INTO t(t) VALUES('delete-all'); SELECT count(*) FROM t('green')",
           "SELECT rowid, a IS NULL, highlight(bare, 0, '[', ']') IS NULL FROM bare('lamp')",
           "DELETE FROM bare WHERE rowid = 1",
           "UPDATE bare SET a = 'x'",
           "INSERT INTO bare(bare) VALUES('rebuild')",
           "INSERT INTO bare(bare, rowid, a) VALUES('delete', 1, 'red lamp'); SELECT rowid FROM bare; SELECT rowid FROM "
           "bare('lamp')",
       })
    twin.same(sql);
  twin.ours("INSERT INTO t(t) VALUES('rebuild'); DELETE FROM t_content WHERE id = 2");
  CHECK(twin.ours("SELECT * FROM t('blue')") == "Error: full-text table t has found row 2, which its content lacks\n");
  CHECK(twin.ours("CREATE VIRTUAL TABLE r USING fts5(a, content=r); SELECT * FROM r") ==
        "Error: recursively defined fts5 content table\n");
  CHECK(twin.ours("CREATE VIRTUAL TABLE s USING fts5(sql, content='$schema'); SELECT * FROM s") ==
        "Error: no such table: main.$schema\n");
  CHECK(twin.ours("DROP TABLE bare_data") == "Error: table bare_data may not be modified\n");
}

TEST_CASE("LIKE and GLOB on trigrams read the index") {
  TextTwin twin;
  twin.same(
      "CREATE VIRTUAL TABLE t USING fts5(a, tokenize=trigram); INSERT INTO t VALUES ('Lampshade'), ('clamp'), ('lam p'), "
      "('ÉTÉ')");
  twin.ours("INSERT INTO t SELECT 'filler ' || value FROM generate_series(1, 300)");
  for (const char* condition :
       {"LIKE '%LAMP%'", "LIKE 'lam_p'", "GLOB '*[a-z]amps*'", "GLOB '*lamp'", "LIKE '%ÉTÉ%'", "LIKE '%été%'"}) {
    twin.database.kv.reset_counters();
    twin.same(std::string{"SELECT a FROM t WHERE a "} + condition);
    CHECK(twin.database.kv.counters().rows < 20);
  }
  twin.same("SELECT a FROM t WHERE a LIKE '%p'");
}

TEST_CASE("FT1, FT3: open transactions insert the same words, and all commit") {
  TextTwin twin;
  twin.same("CREATE VIRTUAL TABLE t USING fts5(a); INSERT INTO t(rowid, a) VALUES (1, 'rare word')");
  const auto other_gateway = test::gateway(twin.database);
  const auto other = *sql::Session::open(twin.database.kv, *other_gateway, {});
  for (int rowid = 2; rowid < 8; rowid += 2) {
    const std::string first = fmt::format("INSERT INTO t(rowid, a) VALUES ({}, 'the same word')", rowid);
    const std::string second = fmt::format("INSERT INTO t(rowid, a) VALUES ({}, 'the same word again')", rowid + 1);
    CHECK(twin.ours("BEGIN;" + first) + script(*other, "BEGIN;" + second) == "");
    const uint64_t commits = twin.database.kv.counters().commits;
    CHECK(twin.ours("COMMIT") + run(*other, "COMMIT") == "");
    CHECK(twin.database.kv.counters().commits == commits + 2);
    twin.stock.run(first);
    twin.stock.run(second);
  }
  twin.same("SELECT rowid, printf('%.9g', rank) FROM t('rare')");
}

TEST_CASE("FT3: the totals of sessions that are gone are folded") {
  TextTwin twin;
  twin.same("CREATE VIRTUAL TABLE t USING fts5(a); INSERT INTO t VALUES ('rare word')");
  const auto schema = twin.session->present_schema();
  const auto slots = [&] {
    const auto txn = *twin.database.kv.begin({});
    const sql::WriteBuffer none;
    sql::Reader reader{*txn, none};
    return reader.scan({.span = sql::slots_span(sql::text_index(reader, *schema->find_table("t")).prefix), .rows_max = 10'000})
        ->rows.size();
  };
  size_t sessions = 1;
  for (; slots() == sessions && sessions < 2000; ++sessions) {
    REQUIRE(run(*twin.database.session(), "INSERT INTO t VALUES ('one more word')") == "");
    twin.stock.run("INSERT INTO t VALUES ('one more word')");
  }
  CHECK(slots() == sql::slots_kept + 1);
  twin.same("INSERT INTO t VALUES ('again'); SELECT printf('%.9g', rank) FROM t('rare'); PRAGMA integrity_check");
}

TEST_CASE("FT4: a search reads its words, and the documents that it returns") {
  TextTwin twin;
  twin.ours("CREATE VIRTUAL TABLE t USING fts5(a); INSERT INTO t SELECT 'the word' || value FROM generate_series(1, 3000)");
  const auto rows_read = [&](const std::string& sql) {
    twin.database.kv.reset_counters();
    CHECK_FALSE(twin.ours(sql).starts_with("Error"));
    return twin.database.kv.counters().rows;
  };
  CHECK(rows_read("SELECT a FROM t('the') ORDER BY rank LIMIT 10") == 3000 + 1 + 10);  // and the totals
  CHECK(rows_read("SELECT a FROM t('the') LIMIT 10") < 100);
  CHECK(rows_read("SELECT a, rank FROM t('the word2500')") < 200);
}

TEST_CASE("FT6: phrases work whatever detail the table has, and the query that crashes FTS5 does not") {
  TextTwin twin;
  twin.ours("CREATE VIRTUAL TABLE t USING fts5(a, detail=none); INSERT INTO t VALUES ('a b'), ('b a')");
  CHECK(twin.ours("SELECT highlight(t, 0, '[', ']') FROM t('\"...\" OR b') ORDER BY rank") == "a [b]\n[b] a\n");
  CHECK(twin.ours("SELECT rowid FROM t('\"b a\"')") == "2\n");
}

TEST_CASE("long words and long queries") {
  TextTwin twin;
  twin.same("CREATE VIRTUAL TABLE t USING fts5(a); INSERT INTO t VALUES (printf('%.60000c', 'w')), ('w7 w999')");
  CHECK(twin.same("SELECT rowid FROM t WHERE t MATCH printf('%.60000c', 'w')") == "1\n");
  std::string any = "w0";
  for (int i = 1; i < 1000; ++i) any += " OR w" + std::to_string(i);
  twin.same("SELECT highlight(t, 0, '[', ']'), printf('%.9g', rank) FROM t('" + any + "')");
  CHECK(twin.ours("SELECT * FROM t(replace(printf('%.5000c', 'w'), 'w', 'w '))") ==
        "Error: a full-text query takes at most 4096 words\n");
  CHECK(twin.ours("SELECT * FROM t('a' || replace(printf('%.300c', 'w'), 'w', ' NOT w'))") ==
        "Error: a full-text query takes at most 256 NOTs\n");
}

TEST_CASE("integrity_check finds an entry or totals that are wrong") {
  for (const bool totals : {false, true}) {
    TextTwin twin;
    twin.ours("CREATE VIRTUAL TABLE t USING fts5(a); INSERT INTO t VALUES ('red lamp')");
    const auto txn = *twin.database.kv.begin({});
    const sql::WriteBuffer none;
    sql::Reader reader{*txn, none};
    const Bytes prefix = sql::text_index(reader, *twin.session->present_schema()->find_table("t")).prefix;
    const auto found = reader.scan({.span = totals ? sql::slots_span(prefix) : sql::tokens_beginning(prefix, "red")});
    REQUIRE(txn->commit({{env::WriteKind::erase, found->rows.at(0).key, {}}}));
    CHECK(twin.ours("PRAGMA integrity_check")
              .starts_with(totals ? "wrong totals in full-text table t" : "row 1 missing from index t_idx"));
    CHECK(twin.ours("INSERT INTO t(t) VALUES('rebuild'); PRAGMA integrity_check") == "ok\n");
  }
}
// NOLINTEND(bugprone-suspicious-missing-comma)
