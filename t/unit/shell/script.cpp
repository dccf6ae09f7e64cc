#include "shell/script.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "unit/gateway/memory_gateway.hpp"

using namespace ddb;
using shell::Script;

namespace {

/// A session that runs texts, its output and its complaints.
struct Console {
  explicit Console(bool keep_going = false, uint64_t batch = 0) {
    script = std::make_unique<Script>(*session, *out,
                                      shell::ScriptOptions{.keep_going = keep_going, .batch = batch, .report = [this](const shell::Complaint& complaint) {
                                                               errors += text_line(complaint) + "\n";
                                                               last = complaint;
                                                             }});
  }
  ~Console() {
    out.reset();
    std::fclose(file);
    free(text);
  }

  /// Runs a text in pieces of `piece` bytes.
  Result<void> run(std::string_view sql, size_t piece = SIZE_MAX, Script::Ending ending = Script::Ending::may_be_cut) {
    return script->run("x.sql", [&]() -> Result<std::string_view> {
      const auto next = sql.substr(0, piece);
      sql.remove_prefix(next.size());
      return next;
    }, ending);
  }
  std::string rows() {
    out->flush();
    return {text, size};
  }

  test::MemoryGateway memory;
  std::unique_ptr<sql::Session> session = memory.session();
  char* text = nullptr;
  size_t size = 0;
  std::FILE* file = open_memstream(&text, &size);
  std::unique_ptr<cli::Output> out = std::make_unique<cli::Output>(cli::Format::quote, true, file);
  std::unique_ptr<Script> script;
  std::string errors;
  shell::Complaint last;
};

constexpr std::string_view schema = "CREATE TABLE t (a INTEGER PRIMARY KEY, b TEXT NOT NULL);\n";

}  // namespace

TEST_CASE("statements run wherever the text is cut into pieces") {
  const std::string text = std::string{schema} + "INSERT INTO t VALUES (1, 'a;b'), (2, 'c');\n-- a comment; indeed\nSELECT * FROM t;\nSELECT count(*) FROM t";
  for (size_t piece = 1; piece < 40; ++piece) {
    Console console;
    REQUIRE(console.run(text, piece));
    CHECK(console.rows() == "1,'a;b'\n2,'c'\n2\n");
    CHECK(console.errors.empty());
  }
}

TEST_CASE("an error names its line and column, and ends the script") {
  Console console;
  const auto done = console.run(std::string{schema} + "\nSELECT 1;  SELECT a,\n  nonsense FROM t; SELECT 2;");
  REQUIRE_FALSE(done);
  CHECK(done.error().code == Code::failed);
  CHECK(console.rows() == "1\n");
  CHECK(console.errors == "x.sql:4:3: no such column: nonsense [42703]\n");
}

TEST_CASE("an error without a place of its own is at its statement") {
  Console console;
  CHECK_FALSE(console.run(std::string{schema} + "INSERT INTO t VALUES (1, 'x');\n\n   /* again */ INSERT INTO t VALUES (1, 'y');"));
  CHECK(console.errors.starts_with("x.sql:4:16: UNIQUE constraint failed: t.a"));
}

TEST_CASE("an error rolls back the transaction in which it happens") {
  Console console;
  CHECK_FALSE(console.run(std::string{schema} + "INSERT INTO t VALUES (1, 'kept'); BEGIN; INSERT INTO t VALUES (2, 'x'); INSERT INTO t VALUES (3, NULL); COMMIT;"));
  CHECK_FALSE(console.session->in_transaction());
  CHECK(console.run("SELECT a FROM t"));
  CHECK(console.rows() == "1\n");
}

TEST_CASE("keep-going runs the rest, and still fails") {
  Console console{true};
  const auto done = console.run(std::string{schema} + "BEGIN; INSERT INTO t VALUES (2, 'x'); nonsense; INSERT INTO t VALUES (3, 'y'); COMMIT; SELECT a FROM t;");
  REQUIRE_FALSE(done);
  CHECK(done.error().code == Code::failed);
  CHECK(console.rows() == "2\n3\n");
}

TEST_CASE("text that ends inside a transaction is rolled back, and said so") {
  Console console;
  CHECK(console.run(std::string{schema} + "BEGIN;\nINSERT INTO t VALUES (1, 'x');\n"));
  const auto finished = console.script->finish();
  REQUIRE_FALSE(finished);
  CHECK(finished.error().code == Code::bad_data);
  CHECK(console.errors.starts_with("x.sql:4:1: the input ends inside a transaction"));
  CHECK(console.run("SELECT count(*) FROM t"));
  CHECK(console.rows() == "0\n");
  CHECK(console.script->finish());
}

TEST_CASE("a last statement that writes may have been cut: it is not run") {
  Console console;
  CHECK(console.run(std::string{schema} + "INSERT INTO t VALUES (1, 'x'), (2, 'y');"));
  const auto cut = console.run("DELETE FROM t WHERE a = 1 OR a = 2 ");  // AND b = 'y';
  REQUIRE_FALSE(cut);
  CHECK(cut.error().code == Code::bad_data);
  CHECK(console.errors.starts_with("x.sql:1:1: the input ends inside this statement"));
  CHECK(console.run("DELETE FROM t WHERE a = 1", SIZE_MAX, Script::Ending::whole));
  CHECK(console.run("SELECT a FROM t"));
  CHECK(console.rows() == "2\n");
}

TEST_CASE("a statement cut in a literal is an error that fits a line") {
  Console console;
  CHECK(console.run(schema));
  const std::string cut = "INSERT INTO t VALUES (1, '" + std::string(100'000, 'x');
  CHECK_FALSE(console.run(cut, 4096));
  CHECK(console.errors.size() < 1000);
  CHECK(console.run("SELECT count(*) FROM t"));
  CHECK(console.rows() == "0\n");
}

TEST_CASE("batches make transactions of their own size") {
  Console console{false, 3};
  std::string text = std::string{schema} + "BEGIN;";
  for (int i = 1; i <= 10; ++i) text += "INSERT INTO t VALUES (" + std::to_string(i) + ", 'x');\n";
  text += "COMMIT; CREATE INDEX i ON t (b); SELECT count(*) FROM t;";
  console.memory.kv.reset_counters();
  CHECK(console.run(text));
  CHECK(console.script->finish());
  CHECK(console.rows() == "10\n");
  CHECK(console.memory.kv.counters().commits >= 4);
  CHECK(console.memory.kv.counters().commits < 10);
  CHECK_FALSE(console.session->in_transaction());
}

TEST_CASE("an error in a batch leaves the batches before it, and none of its own") {
  Console console{false, 2};
  CHECK_FALSE(console.run(std::string{schema} + "INSERT INTO t VALUES (1, 'a'); INSERT INTO t VALUES (2, 'b');\nINSERT INTO t VALUES (3, 'c'); INSERT INTO t VALUES (4, NULL);"));
  CHECK(console.errors.starts_with("x.sql:3:32: NOT NULL constraint failed"));
  CHECK(console.run("SELECT a FROM t"));
  CHECK(console.rows() == "1\n2\n");
}

TEST_CASE("a batch cannot be rolled back in parts") {
  Console console{false, 2};
  const auto done = console.run("BEGIN; SELECT 1; ROLLBACK;");
  REQUIRE_FALSE(done);
  CHECK(done.error().code == Code::usage);
}

TEST_CASE("a text as one transaction commits once, at its end") {
  Console console{false, shell::batch_whole};
  REQUIRE(console.session->execute(schema));
  console.memory.kv.reset_counters();
  CHECK(console.run("BEGIN; INSERT INTO t VALUES (1, 'a'); COMMIT; INSERT INTO t VALUES (2, 'b');"));
  CHECK(console.memory.kv.counters().commits == 0);
  CHECK(console.script->finish());
  CHECK(console.memory.kv.counters().commits == 1);
}

TEST_CASE("what would be a transaction of its own is refused in one") {
  Console console{false, shell::batch_whole};
  REQUIRE(console.session->execute(schema));
  const auto done = console.run("INSERT INTO t VALUES (1, 'a'); CREATE TABLE u (a);");
  REQUIRE_FALSE(done);
  CHECK(done.error().code == Code::usage);
  CHECK_FALSE(console.session->in_transaction());
  CHECK(console.run("SELECT count(*) FROM t;"));
  CHECK(console.rows() == "0\n");
}

TEST_CASE("what cannot be read is an error where reading got to") {
  Console console;
  bool first = true;
  const auto done = console.script->run("x.sql", [&]() -> Result<std::string_view> {
    if (std::exchange(first, false)) return "SELECT 1;\nSELECT";
    return fail(Code::io, "cannot read: bad sector");
  }, Script::Ending::may_be_cut);
  REQUIRE_FALSE(done);
  CHECK(done.error().code == Code::io);
  CHECK(console.rows() == "1\n");
  CHECK(console.errors == "x.sql:1:10: cannot read: bad sector [HY000]\n");
}

TEST_CASE("nobody reads the rows: the script stops, and leaves the complaint to the output's owner") {
  Console console;
  std::FILE* const full = std::fopen("/dev/full", "w");
  REQUIRE(full != nullptr);
  {
    cli::Output out{cli::Format::tsv, true, full};
    std::string errors;
    Script script{*console.session, out, {.report = [&](const shell::Complaint& complaint) { errors += text_line(complaint); }}};
    std::string_view text = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT i FROM n;";
    const auto done = script.run("x.sql", [&]() -> Result<std::string_view> { return std::exchange(text, {}); }, Script::Ending::whole);
    REQUIRE_FALSE(done);
    CHECK(done.error().code == Code::io);
    CHECK(errors.empty());
  }
  std::fclose(full);
}

TEST_CASE("an error tells whether its statement can be run again without happening twice, by its kind") {
  using enum shell::Retry;
  for (const Code code : {Code::failed, Code::conflict, Code::exists, Code::try_again, Code::unavailable, Code::refused, Code::too_long})
    CHECK(shell::retry_of(code, false) == safe);
  CHECK(shell::retry_of(Code::unknown_outcome, false) == unknown);
  CHECK(shell::retry_of(Code::unknown_outcome, true) == unknown);
  CHECK(shell::retry_of(Code::internal, false) == unknown);
  CHECK(shell::retry_of(Code::io, false) == unsafe);

  Console console{true};
  CHECK_FALSE(console.run(std::string{schema} + "INSERT INTO t VALUES (1, 'a'), (2, NULL);"));
  CHECK(console.last.retry == safe);
  CHECK_FALSE(console.run("INSERT OR FAIL INTO t VALUES (1, 'a'), (2, NULL);"));
  CHECK(console.last.retry == unsafe);
}

TEST_CASE("an error as JSON is one line that names all there is to it") {
  Console console;
  CHECK_FALSE(console.run("\n  SELECT \"a\nb\" +;"));
  CHECK(json_line(console.last) == R"({"error":"near \";\": syntax error","code":"42601","kind":"failed","retry":"safe","file":"x.sql","line":3,"column":5,"statement":"SELECT \"a\nb\" +;"})");
}

TEST_CASE("commands stand between statements, and may run another text") {
  Console console;
  std::string lines;
  std::string_view inner = "SELECT 'inner';\n.in inner\nSELECT nonsense;\n";
  Script* running = nullptr;
  Script script{*console.session, *console.out, {.report = [&](const shell::Complaint& complaint) { lines += text_line(complaint) + "\n"; },
                                                 .command = [&](std::string_view line) -> Result<void> {
                                                   lines += line;
                                                   if (line == ".fail\n") return fail(Code::usage, "it fails");
                                                   if (line != ".read\n") return {};
                                                   (void)running->run("inner.sql", [&]() -> Result<std::string_view> { return std::exchange(inner, {}); }, Script::Ending::may_be_cut);
                                                   return {};
                                                 }}};
  running = &script;
  std::string_view text = "SELECT 1;\n.read\nSELECT 2;\n  \n.fail\nSELECT 3;";
  CHECK_FALSE(script.run("x.sql", [&]() -> Result<std::string_view> { return std::exchange(text, {}); }, Script::Ending::whole));
  CHECK(console.rows() == "1\n'inner'\n2\n");
  CHECK(lines == ".read\n.in inner\ninner.sql:3:8: no such column: nonsense [42703]\n.fail\nx.sql:5:1: it fails [HY000]\n");
}

TEST_CASE("a command behind the first PRAGMA of dumps is all that a text may want") {
  Console console;
  Script script{*console.session, *console.out, {.report = [&](const shell::Complaint& complaint) { console.errors += text_line(complaint); },
                                                 .command = [](std::string_view) -> Result<void> { return {}; }}};
  std::string_view text = "PRAGMA foreign_keys=OFF;\n.import rows.csv t\n";
  CHECK(script.run("x.sql", [&]() -> Result<std::string_view> { return std::exchange(text, {}); }, Script::Ending::may_be_cut));
  CHECK(script.finish());
  CHECK(console.errors.empty());
}

TEST_CASE("settings show what runs, and query plans as trees") {
  Console console;
  CHECK(console.run(schema));
  auto& settings = console.script->settings();
  settings.trees = settings.echo = settings.changes = true;
  CHECK(console.run("INSERT INTO t VALUES (1, 'x'), (2, 'y');\nEXPLAIN QUERY PLAN SELECT a FROM t UNION ALL SELECT 1;"));
  const std::string rows = console.rows();
  CHECK(rows.starts_with("INSERT INTO t VALUES (1, 'x'), (2, 'y');\nchanges: 2   total_changes: 2\nEXPLAIN"));
  CHECK(rows.find("\nQUERY PLAN\n`--COMPOUND QUERY\n   |--LEFT-MOST SUBQUERY\n   |  `--SCAN t") != std::string::npos);
  CHECK(rows.find("\n   `--UNION ALL\n      `--SCAN CONSTANT ROW\n") != std::string::npos);
}

TEST_CASE("an error as JSON names the row that it is about") {
  Console console{true};
  CHECK(console.run(std::string{schema} + "CREATE UNIQUE INDEX i ON t (b); INSERT INTO t VALUES (1, 'a');"));
  const auto named = [&](std::string_view sql) {
    CHECK_FALSE(console.run(sql));
    return console.last.table + "|" + console.last.key;
  };
  CHECK(named("INSERT INTO t VALUES (1, 'b');") == "t|1");
  CHECK(named("INSERT INTO t VALUES (2, 'a');") == "t.i|'a'");
  CHECK(json_line(console.last).find(R"("table":"t.i","key":"'a'")") != std::string::npos);
  CHECK(named("INSERT INTO t VALUES (2, NULL);") == "t|");
  CHECK(named("SELECT nonsense;") == "|");
}

TEST_CASE("rows of a dump go in together, and an error is still that of its own line") {
  std::string text = std::string{schema} + "BEGIN;\n";
  for (int i = 1; i <= 1000; ++i) text += "INSERT INTO t VALUES(" + std::to_string(i) + ",'row " + std::to_string(i) + "');\n";
  for (const size_t piece : {size_t{97}, size_t{5000}, SIZE_MAX}) {
    Console console;
    CHECK(console.run(text + "SELECT changes(), last_insert_rowid(), total_changes();\nCOMMIT;\nSELECT count(*), sum(a), max(b) FROM t;", piece));
    CHECK(console.rows() == "1,1000,1000\n1000,500500,'row 999'\n");

    Console wrong;
    std::string bad = text;
    bad.replace(bad.find("'row 700'"), 9, "  NULL");
    CHECK_FALSE(wrong.run(bad + "COMMIT;", piece));
    CHECK(wrong.errors == "x.sql:702:1: NOT NULL constraint failed: t.b [23502]\n");
    CHECK_FALSE(wrong.session->in_transaction());

    Console on{true};
    CHECK_FALSE(on.run(bad + "COMMIT; SELECT count(*) FROM t;", piece));
    CHECK(on.errors == "x.sql:702:1: NOT NULL constraint failed: t.b [23502]\n");
    CHECK(on.rows() == "999\n");
  }
}

TEST_CASE("rows for several tables, in batches too, and a text that ends among them") {
  std::string text = std::string{schema} + "CREATE TABLE u(x);\nBEGIN;\n";
  for (int i = 1; i <= 60; ++i) text += (i % 7 < 3 ? "INSERT INTO u VALUES(" : "INSERT INTO t VALUES(") + std::to_string(i) + (i % 7 < 3 ? ");" : ",'x');");
  for (const uint64_t batch : {0, 1, 2, 5, 50, 1000}) {
    Console console{false, batch};
    CHECK(console.run(text + "COMMIT;SELECT (SELECT count(*) FROM t), (SELECT sum(x) FROM u);"));
    CHECK(console.script->finish());
    CHECK(console.rows() == "34,783\n");
  }
  Console cut;
  CHECK(cut.run(text));
  CHECK_FALSE(cut.script->finish());
  CHECK(cut.errors.starts_with("x.sql:4:"));
}

TEST_CASE("a dump that its program has given up is an error, and nothing of it is in") {
  const std::string dump = "PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n" + std::string{schema} + "INSERT INTO t VALUES(1,'x');\nROLLBACK; -- due to errors\n";
  for (const size_t piece : {size_t{7}, SIZE_MAX}) {
    Console console;
    CHECK_FALSE(console.run(dump, piece));
    CHECK(console.errors == "x.sql:5:1: the dump is rolled back, since sqlite3 could not read all of the database: nothing of it is in: sqlite3 FILE .dump | sed 's/^ROLLBACK;/COMMIT;/' | ddb-route takes what it could [XX001]\n");
    Console next;
    CHECK_FALSE(next.run(dump + "SELECT 1;", piece));
    CHECK(next.rows().empty());
  }
  Console batches{false, 100};
  CHECK_FALSE(batches.run(dump));
  CHECK(batches.errors.contains("the dump ends there"));
  Console wanted;
  CHECK(wanted.run("BEGIN; SELECT 1; ROLLBACK; -- as planned\nSELECT 2;"));
  CHECK(wanted.rows() == "1\n2\n");
}

TEST_CASE("tables and rows of a dump come in any order, whichever PRAGMA it begins with") {
  const std::string child = "CREATE TABLE child (id INTEGER PRIMARY KEY, p REFERENCES parent (k));\n";
  const std::string parent = "CREATE TABLE parent (k INTEGER);\n";
  std::string children, parents;
  for (int i = 1; i <= 9; ++i) {
    children += "INSERT INTO child VALUES(" + std::to_string(i) + "," + std::to_string(i) + ");\n";
    parents += "INSERT INTO parent VALUES(" + std::to_string(i) + ");\n";
  }
  const std::string index = "CREATE UNIQUE INDEX key ON parent (k);\n";
  for (const std::string& tables : {child + children + parent + parents + index, parent + child + children + parents + index, child + parent + index + children + parents})
    for (const std::string pragma : {"", "PRAGMA foreign_keys=ON;", "PRAGMA foreign_keys=OFF;", "PRAGMA defer_foreign_keys=TRUE;"})
      for (const std::string begin : {"", "BEGIN TRANSACTION;", "BEGIN IMMEDIATE;"})
        for (const uint64_t batch : {0, 2, 100}) {
          CAPTURE(pragma + begin + tables);
          Console console{false, batch};
          CHECK(console.run(pragma + begin + tables + (begin.empty() ? "" : "COMMIT;")));
          CHECK(console.script->finish());
          CHECK(console.errors.empty());
          CHECK_FALSE(console.session->in_transaction());
          CHECK(console.run("SELECT (SELECT count(*) FROM child), (SELECT count(*) FROM parent); PRAGMA foreign_key_check;"));
          CHECK(console.rows() == "9,9\n");
        }
}

TEST_CASE("a row whose parent never comes is told at its place, and all is as it was before it") {
  const std::string tables = "CREATE TABLE parent (k INTEGER PRIMARY KEY);\nCREATE TABLE child (id INTEGER PRIMARY KEY, p REFERENCES parent);\n";
  for (const std::string behind : {"INSERT INTO parent VALUES (8);\n", "INSERT INTO parent VALUES (8);\nSELECT 'behind';\nINSERT INTO parent VALUES (7);\n"}) {
    Console console;
    CHECK_FALSE(console.run(tables + "INSERT INTO child VALUES (1, NULL);\nINSERT INTO child VALUES (2, 7);\n" + behind));
    CHECK(console.errors.starts_with("x.sql:4:1: FOREIGN KEY constraint failed: table parent has no row with k 7"));
    CHECK(console.run("SELECT (SELECT count(*) FROM child), (SELECT count(*) FROM parent);"));
    CHECK(console.rows() == "1,0\n");
  }
  Console on{true};
  CHECK_FALSE(on.run(tables + "INSERT INTO child VALUES (2, 7);\nINSERT INTO parent VALUES (7);\nSELECT count(*) FROM child;"));
  CHECK(on.rows() == "0\n");
}

TEST_CASE("a dump that is cut off anywhere is an error, and nothing of it is in") {
  const std::string dump = "PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n" + std::string{schema} + "INSERT INTO t VALUES(1,'it''s;');\nCREATE INDEX i ON t(b);\nCOMMIT;";
  for (size_t bytes = 1; bytes <= dump.size(); ++bytes) {
    CAPTURE(dump.substr(0, bytes));
    Console console;
    const bool run = console.run(dump.substr(0, bytes)).has_value();
    const bool whole = run && console.script->finish().has_value();
    CHECK(whole == (bytes == dump.size()));
    CHECK(whole == console.errors.empty());
    CHECK(((*console.session->schema())->find_table("t") != nullptr) == whole);
  }
}

TEST_CASE("in batches, too, a text that was cut off before its COMMIT is told") {
  const std::string cut = std::string{schema} + "BEGIN;\nINSERT INTO t VALUES (1, 'a');\nINSERT INTO t VALUES (2, 'b');\nINSERT INTO t VALUES (3, 'c');\n";
  Console console{false, 2};
  CHECK(console.run(cut));
  CHECK_FALSE(console.script->finish());
  CHECK(console.errors == "x.sql:6:1: the input ends before the COMMIT of its transaction: it was cut off: what came before the last batch is in [XX001]\n");
  CHECK(console.run("SELECT count(*) FROM t"));
  CHECK(console.rows() == "2\n");
}

TEST_CASE("a dump in the SQL of another database is refused before it drops a table") {
  Console console;
  CHECK(console.run(schema));
  CHECK_FALSE(console.run("-- MySQL dump 10.13  Distrib 8.0.32\n--\nDROP TABLE IF EXISTS `t`;\nCREATE TABLE `t` (`a` int(11)) ENGINE=InnoDB;\n"));
  CHECK(console.errors.starts_with("x.sql:1:1: it is a dump in MySQL's own SQL: export its tables as CSV"));
  CHECK(console.run("-- MySQL dump 10.13, made fit for SQLite\nSELECT count(*) FROM t;"));
  CHECK(console.rows() == "0\n");
}

TEST_CASE("a name that is nearly right, and a column that takes integers only, are named") {
  Console console{true};
  CHECK(console.run(schema));
  CHECK_FALSE(console.run("CREATE TABLE customer(id INTEGER PRIMARY KEY, address); SELECT * FROM custmer; SELECT adress FROM customer; INSERT INTO t VALUES ('x', 'y');"));
  CHECK(console.errors == "x.sql:1:57: no such table: custmer: perhaps customer [42P01]\nx.sql:1:87: no such column: adress: perhaps address [42703]\n"
                          "x.sql:1:109: datatype mismatch: t.a takes integers only [22018]\n");
}

TEST_CASE("a literal or a comment without an end is refused at its limit, in linear time") {
  const std::string piece(1 << 16, 'x');
  for (const std::string_view start : {"SELECT 1;\nSELECT '", "SELECT 1;\nSELECT /*"}) {
    Console console{true};
    size_t pieces = 0;
    const auto read = [&]() -> Result<std::string_view> { return pieces++ == 0 ? start : piece; };
    CHECK_FALSE(console.script->run("x.sql", read, Script::Ending::whole));
    CHECK(console.errors.starts_with("x.sql:2:8: the literal or comment that begins here is longer than 256 MB"));
  }
}
