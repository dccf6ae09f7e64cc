// After each kind of change of the schema, sessions that had used every relation answer as new ones do.
// sql/execute/README.md lists what they keep.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <span>
#include <string>
#include <utility>

#include "pg/routine/library.hpp"
#include "sql/parse/statement.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

using Lines = std::span<const std::string_view>;

/// A schema, what its clients do, and its changes one after the other.
struct SchemaHistory {
  Lines definitions;
  std::string_view on_connect;
  Lines probes;  // in words that both dialects take; a change of rows is rolled back
  Lines changes;
};

/// Collects names, declared types, and values with their storage classes.
struct Transcript final : sql::RowSink {
  Result<void> columns(std::span<const sql::ColumnInfo> all) override {
    for (const sql::ColumnInfo& one : all) text += fmt::format("{} {}, ", one.name, one.declared_type);
    return {};
  }
  Result<void> row(std::span<const sql::ValueView> values) override {
    for (const sql::ValueView& value : values)
      if (const auto* const whole = std::get_if<int64_t>(&value)) text += fmt::format("{}|", *whole);
      else if (const auto* const real = std::get_if<double>(&value)) text += fmt::format("{:#}|", *real);
      else if (const auto* const string = std::get_if<std::string_view>(&value)) text += fmt::format("'{}'|", *string);
      else text += "NULL|";
    return {};
  }
  std::string text;
};

enum class Dialect : uint8_t { postgresql, sqlite };

/// One connection of each kind. Queries run outside of transactions, because a rollback makes a session forget some of what it keeps.
class OpenClients {
 public:
  OpenClients(Talk& first, std::string_view on_connect) : simple_{first}, extended_{first}, native_{first.memory.session()} {
    REQUIRE(does(simple_, on_connect));
    REQUIRE(does(extended_, on_connect));
    REQUIRE(native_->execute(on_connect));
  }

  void define(std::string_view script, Dialect dialect) {
    if (dialect == Dialect::postgresql) {
      REQUIRE(does(simple_, script));
      return;
    }
    sql::StatementSplitter splitter;
    splitter.feed(std::string{script} + ";");
    for (std::string_view statement; splitter.next(statement);) {
      const auto done = native_->execute(statement);
      REQUIRE((done ? "" : done.error().error.message) == "");
    }
  }

  std::string ask_simply(std::string_view probe) {
    return simple_.sql(probe.starts_with("SELECT") ? std::string{probe} : fmt::format("BEGIN; {}; ROLLBACK", probe)) +
           end(simple_);
  }

  std::string ask_natively(std::string_view probe) {
    Transcript answer;
    if (!probe.starts_with("SELECT")) REQUIRE(native_->execute("BEGIN"));
    const auto done = native_->execute(probe, {}, answer);
    if (native_->in_transaction()) REQUIRE(native_->execute("ROLLBACK"));
    return done ? answer.text : done.error().error.message;
  }

  /// As a driver does, it prepares a statement once, and again only if the server says that its results have changed.
  std::string ask_prepared(std::string_view probe) {
    std::string said = run_prepared(probe);
    if (!said.contains("E 0A000 cached plan") && !said.starts_with("E 26000")) return said;
    extended_.ask(close('S', probe) + sync_point());
    said = extended_.ask(parse(probe, probe) + describe('S', probe) + sync_point());
    return said.starts_with("E ") ? said.substr(0, said.find('\n')) : run_prepared(probe);
  }

  /// The next prepared statement runs in a transaction that is older than the schema.
  void begin_early() { REQUIRE(does(extended_, "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT 1")); }

 private:
  static std::string end(Talk& talk) { return talk.sql("").contains("Z I") ? "" : talk.sql("ROLLBACK"); }

  std::string run_prepared(std::string_view probe) {
    if (!probe.starts_with("SELECT")) REQUIRE(does(extended_, "BEGIN"));
    const std::string said = extended_.ask(bound("", probe) + describe('P', "") + execute("") + sync_point());
    end(extended_);
    return said.substr(0, said.rfind("\nZ "));
  }

  Talk simple_;
  Talk extended_;
  const std::unique_ptr<sql::Session> native_;
};

/// `by_themselves`: the open sessions make the changes, and not another client.
void compare_with_new_clients(const SchemaHistory& history, Dialect dialect, bool by_themselves) {
  share_functions();
  Talk first;
  OpenClients other{first, "SELECT 1"};
  for (const std::string_view definition : history.definitions) other.define(definition, dialect);
  OpenClients open{first, history.on_connect};
  for (const std::string_view probe : history.probes) {
    CAPTURE(probe);
    REQUIRE_FALSE(open.ask_simply(probe).contains("\nE "));
    REQUIRE(open.ask_prepared(probe).contains("\nC "));
    open.ask_natively(probe);
  }
  for (const std::string_view change : history.changes) {
    CAPTURE(change);
    if (dialect == Dialect::postgresql) open.begin_early();  // DROP COLUMN in the other dialect would wait for it
    (by_themselves ? open : other).define(change, dialect);
    OpenClients fresh{first, history.on_connect};
    for (const std::string_view probe : history.probes) {
      CAPTURE(probe);
      CHECK(open.ask_prepared(probe) == fresh.ask_prepared(probe));
      CHECK(open.ask_simply(probe) == fresh.ask_simply(probe));
      CHECK(open.ask_natively(probe) == fresh.ask_natively(probe));
    }
  }
}

}  // namespace

// NOLINTBEGIN(bugprone-suspicious-missing-comma): long statements take several lines
TEST_CASE("open sessions follow changes of the schema in SQLite's dialect") {
  constexpr std::string_view definitions[]{
      "CREATE TABLE loan (id INTEGER PRIMARY KEY, shelf TEXT, due INT, late INT, title TEXT)",
      "INSERT INTO loan VALUES (1, 'x', 1, 0, 'Emma'), (2, 'y', 0, 1, 'emma')",
      "CREATE TABLE seen (what)",
      "CREATE VIEW every AS SELECT * FROM loan",
      "CREATE VIEW above AS SELECT * FROM every",
      "CREATE VIEW named AS SELECT id, due, title FROM loan",
      "CREATE TRIGGER notes AFTER INSERT ON seen BEGIN DELETE FROM loan WHERE id IN (SELECT id FROM above WHERE due = 1); END"};
  constexpr std::string_view probes[]{"SELECT due + 1 FROM loan",
                                      "SELECT * FROM loan",
                                      "SELECT * FROM every",
                                      "SELECT id, due FROM above",
                                      "SELECT * FROM own",
                                      "SELECT id, due FROM own",
                                      "SELECT * FROM named",
                                      "SELECT id FROM named WHERE title = 'EMMA' OR due = '1'",
                                      "SELECT * FROM loan WHERE id = 1",
                                      "INSERT INTO seen VALUES (1) RETURNING *",
                                      "DELETE FROM loan WHERE id IN (SELECT id FROM every WHERE due = 1) RETURNING *"};
  constexpr std::string_view changes[]{
      "ALTER TABLE loan DROP shelf; ALTER TABLE loan ADD note TEXT",
      "ALTER TABLE loan ADD fine REAL DEFAULT 0.5",
      "ALTER TABLE loan DROP note",
      "ALTER TABLE loan RENAME late TO overdue",
      "DROP VIEW every; CREATE VIEW every AS SELECT title, overdue AS due, id FROM loan",
      "DROP TABLE loan; CREATE TABLE loan (title TEXT COLLATE NOCASE, overdue INT, due REAL, id INTEGER PRIMARY KEY); "
      "INSERT INTO loan VALUES ('Emma', 1, 1.5, 1), ('Kim', 0, 1, 2)",
      "DROP VIEW every; CREATE TABLE every (due TEXT, id INT); INSERT INTO every VALUES ('1', 2)"};
  const SchemaHistory history{definitions, "CREATE TEMP VIEW own AS SELECT id, due, title FROM loan", probes, changes};
  for (const bool by_themselves : {false, true}) compare_with_new_clients(history, Dialect::sqlite, by_themselves);
}

TEST_CASE("open sessions follow changes of the schema in PostgreSQL's dialect") {
  constexpr std::string_view definitions[]{
      "CREATE TYPE state AS ENUM ('new', 'done'); CREATE DOMAIN small AS int; CREATE TYPE span AS (low int, high int)",
      "CREATE TABLE visit (site int, room text, cost int, guests int, state state, size small, span span) PARTITION BY LIST "
      "(site)",
      "CREATE TABLE north PARTITION OF visit FOR VALUES IN (1); CREATE TABLE south (LIKE visit)",
      "INSERT INTO north VALUES (1, 'a', 7, 2, 'new', 1, '(1,2)'); INSERT INTO south VALUES (2, 'b', 9, 3, 'done', 2, '(3,4)')",
      "CREATE TABLE rate (id int PRIMARY KEY, n int); INSERT INTO rate VALUES (1, 7)",
      "CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql AS 'SELECT 2 * $1'",
      "CREATE FUNCTION half() RETURNS text LANGUAGE plpgsql AS $$ DECLARE r record; BEGIN SELECT * INTO r FROM north; "
      "RETURN r.cost / 2 || ' ' || r::text; END $$",
      "CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN new.cost = new.cost / 2; RETURN new; END $$",
      "CREATE TRIGGER mark BEFORE UPDATE ON visit FOR EACH ROW EXECUTE FUNCTION mark()",
      "CREATE VIEW sites AS SELECT site FROM visit"};
  constexpr std::string_view probes[]{
      "SELECT n / 2 FROM rate",
      "SELECT * FROM visit ORDER BY site",
      "SELECT * FROM north",
      "SELECT * FROM south",
      "SELECT cost, cost / 2 FROM north",
      "SELECT cost FROM south",
      "SELECT * FROM sites ORDER BY 1",
      "SELECT *, n / 2 FROM own",
      "SELECT twice(site), half() FROM north",
      "SELECT site FROM visit WHERE state > 'new'",
      "UPDATE north SET size = 50 RETURNING *",
      "INSERT INTO south (site, cost) VALUES (2, 1.5) RETURNING *",
      "SELECT attname, atttypid FROM pg_attribute WHERE attrelid = 'north'::regclass ORDER BY attnum",
      "SELECT name, type FROM pragma_table_info('north')"};
  constexpr std::string_view changes[]{
      "ALTER TABLE rate ALTER n TYPE numeric USING n + 0.5",
      "ALTER TABLE visit ATTACH PARTITION south FOR VALUES IN (2)",
      "ALTER TABLE visit DROP room; ALTER TABLE visit ADD agent text DEFAULT 'x'",
      "ALTER TABLE visit ADD stars int",
      "ALTER TABLE visit DROP stars",
      "ALTER TABLE visit RENAME cost TO was; ALTER TABLE visit RENAME guests TO cost",
      "ALTER TABLE visit ALTER cost TYPE numeric USING cost + 0.5",
      "CREATE OR REPLACE VIEW sites AS SELECT site + 10 AS site, agent FROM visit",
      "CREATE OR REPLACE FUNCTION twice(int) RETURNS int LANGUAGE sql AS 'SELECT 20 * $1'",
      "DROP FUNCTION twice; CREATE FUNCTION twice(int) RETURNS text LANGUAGE sql AS 'SELECT $1 || ''x'''",
      "CREATE OR REPLACE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN new.agent = 'y'; RETURN new; END $$",
      "ALTER TYPE state ADD VALUE 'open' BEFORE 'done'",
      "ALTER TYPE state RENAME VALUE 'done' TO 'closed'",
      "ALTER DOMAIN small ADD CHECK (VALUE < 10)",
      "ALTER TYPE span RENAME ATTRIBUTE low TO least",
      "ALTER TABLE visit DETACH PARTITION south",
      "ALTER TABLE visit DROP state; DROP TYPE state CASCADE; CREATE TYPE state AS ENUM ('done', 'new', 'old'); "
      "ALTER TABLE visit ADD state state DEFAULT 'old'"};
  const SchemaHistory history{definitions, "CREATE TEMP VIEW own AS SELECT id, n FROM rate", probes, changes};
  for (const bool by_themselves : {false, true}) compare_with_new_clients(history, Dialect::postgresql, by_themselves);
}
// NOLINTEND(bugprone-suspicious-missing-comma)

TEST_CASE("a temporary view follows the columns that another session renames") {
  Talk first, second{first};
  REQUIRE(does(first,
               "CREATE TABLE p (k int, a text, b int) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p DEFAULT;"
               "INSERT INTO p VALUES (1, 'x', 2)"));
  REQUIRE(does(second, "CREATE TEMP VIEW part AS SELECT a, b FROM p1; CREATE TEMP VIEW whole AS SELECT * FROM p"));
  REQUIRE(does(first, "ALTER TABLE p RENAME a TO c; ALTER TABLE p RENAME b TO a"));
  CHECK(rows(second, "BEGIN READ ONLY; SELECT a, b / 2 FROM part; ROLLBACK") == "x|1");
  CHECK(rows(second, "SELECT a, b / 2 FROM part") == "x|1");
  CHECK(rows(second, "SELECT a, b FROM whole") == "x|2");
}

TEST_CASE("a trigger shows the columns of UPDATE OF as a client in SQLite's dialect has renamed them") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE TABLE t (a int, b int); CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';"
               "CREATE TRIGGER g BEFORE INSERT OR UPDATE OF a, b ON t FOR EACH ROW EXECUTE FUNCTION f()"));
  REQUIRE(talk.memory.session()->execute("ALTER TABLE t RENAME b TO \"New\""));
  CHECK(rows(talk, "SELECT pg_get_triggerdef(oid) FROM pg_trigger") ==
        "CREATE TRIGGER g BEFORE INSERT OR UPDATE OF a, \"New\" ON public.t FOR EACH ROW EXECUTE FUNCTION f()");
  CHECK(rows(talk, "SELECT event_object_column FROM information_schema.triggered_update_columns") == "a New");
}

TEST_CASE("a view that names a table's stand-in reads nothing, also after a policy has used that view") {
  Talk talk;
  REQUIRE(does(talk,
               "CREATE ROLE clerk; GRANT CREATE ON SCHEMA public TO clerk; SET ROLE clerk; CREATE VIEW below AS SELECT 1 AS a;"
               "CREATE VIEW v AS SELECT a FROM below; CREATE TABLE m (a int); ALTER TABLE m ENABLE ROW LEVEL SECURITY;"
               "ALTER TABLE m FORCE ROW LEVEL SECURITY; CREATE POLICY p ON m USING (EXISTS (SELECT 1 FROM v)); RESET ROLE"));
  for (const char* const statement : {"DROP VIEW below", "CREATE VIEW below AS SELECT a FROM \"t$n\""})
    REQUIRE(talk.memory.session()->execute(statement));
  REQUIRE(does(talk,
               "ALTER VIEW below OWNER TO clerk; CREATE TABLE t (a int); INSERT INTO t VALUES (1); GRANT SELECT ON t TO clerk;"
               "ALTER TABLE t ENABLE ROW LEVEL SECURITY; SET ROLE clerk"));
  CHECK(rows(talk, "SELECT m.a FROM t RIGHT JOIN m ON true").starts_with("E "));
  CHECK(rows(talk, "SELECT * FROM v").starts_with("E "));
}

TEST_CASE("K13: a statement is translated again if the schema changes before it has had an effect") {
  Talk first, second{first};
  REQUIRE(
      does(first,
           "CREATE TABLE p (k int PRIMARY KEY, z int) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);"
           "CREATE TABLE t (k int PRIMARY KEY, z int); INSERT INTO p VALUES (1, 1); INSERT INTO t VALUES (1, 1)"));
  const auto during = [&](std::string_view change, std::string_view statement) {
    bool is_first = true;
    first.memory.kv.on_request = [&](const char*) -> Result<void> {
      if (std::exchange(is_first, false)) CHECK(does(first, change));
      return {};
    };
    const std::string said = rows(second, statement);
    first.memory.kv.on_request = nullptr;
    CHECK_FALSE(is_first);
    return said;
  };
  const std::string_view retype = "ALTER TABLE t ALTER z TYPE numeric USING z + 0.5";
  SUBCASE("a partition is detached") {
    CHECK(during("ALTER TABLE p DETACH PARTITION p1", "UPDATE p1 AS x SET z = z + 10 RETURNING z") == "11");
    CHECK(rows(first, "SELECT z FROM p1") == "11");
  }
  SUBCASE("a column gets another type") {
    CHECK(during(retype, "UPDATE t SET z = z / 2").empty());
    CHECK(rows(first, "SELECT z = 0.75 FROM t") == "t");
  }
  SUBCASE("a result gets another type") { CHECK(during(retype, "UPDATE t SET z = z / 2 RETURNING z").starts_with("0.75")); }
  SUBCASE("a prepared statement's result gets another type") {
    REQUIRE_FALSE(second.ask(parse("", "UPDATE t SET z = z / 2 RETURNING z") + bound("", "")).contains("E "));
    REQUIRE(does(first, retype));
    CHECK(second.ask(execute("") + sync_point()).contains("E 40001"));
    CHECK(rows(first, "SELECT z = 1.5 FROM t") == "t");
  }
  SUBCASE("between Bind and Execute") {
    REQUIRE_FALSE(second.ask(parse("", "UPDATE t SET z = z / 2") + bound("", "")).contains("E "));
    REQUIRE(does(first, retype));
    CHECK(second.ask(execute("") + sync_point()).contains("C UPDATE 1"));
    CHECK(rows(first, "SELECT z = 0.75 FROM t") == "t");
  }
}

TEST_CASE("a temporary view keeps its meaning when columns change places") {
  Talk first, second{first};
  const std::string swap = "ALTER TABLE t RENAME a TO c; ALTER TABLE t RENAME b TO a; ALTER TABLE t RENAME c TO b";
  REQUIRE(does(first, "CREATE TABLE t (k int, a int, b int); INSERT INTO t VALUES (1, 10, 20)"));
  SUBCASE("in a transaction that replaces it, and rolls back") {
    REQUIRE(does(first, "CREATE TEMP VIEW v AS SELECT a FROM t"));
    REQUIRE(does(first, "BEGIN; " + swap + "; CREATE OR REPLACE TEMP VIEW v AS SELECT a FROM t; ROLLBACK"));
    CHECK(rows(first, "TABLE v") == "10");
  }
  SUBCASE("within DO") {
    REQUIRE(does(first, "CREATE TEMP VIEW v AS SELECT a FROM t"));
    REQUIRE(does(first, "DO $$ BEGIN " + swap + "; UPDATE t SET k = (SELECT a FROM v); END $$"));
    CHECK(rows(first, "SELECT k FROM t") == "10");
  }
  SUBCASE("with whole rows") {
    REQUIRE(does(second, "CREATE TEMP VIEW v AS SELECT t FROM t"));
    REQUIRE(does(first, swap));
    CHECK(rows(second, "TABLE v") == "(1,10,20)");
  }
  SUBCASE("or fails for good, once its column is dropped") {
    REQUIRE(does(second, "CREATE TEMP VIEW v AS SELECT a FROM t; CREATE TEMP VIEW w AS SELECT k FROM t"));
    REQUIRE(does(first, "ALTER TABLE t DROP a"));
    SUBCASE("with a statement in between") { CHECK(rows(second, "TABLE w") == "1"); }
    SUBCASE("without") {}
    REQUIRE(does(first, "ALTER TABLE t RENAME b TO a"));
    CHECK(rows(second, "TABLE v").starts_with("E 42P17"));
    CHECK(rows(second, "TABLE w") == "1");
    CHECK(does(second, "DROP VIEW v"));
  }
  SUBCASE("or is refused, while its role may not create it again") {
    REQUIRE(does(first, "CREATE ROLE app; GRANT SELECT ON t TO app"));
    REQUIRE(does(second, "SET ROLE app; CREATE TEMP VIEW v AS SELECT a FROM t"));
    const std::string database = rows(first, "SELECT quote_ident(current_database())");
    REQUIRE(does(first, "REVOKE TEMP ON DATABASE " + database + " FROM public; " + swap));
    CHECK(rows(second, "SELECT 1") == "1");
    CHECK(rows(second, "TABLE v").starts_with("E 42501"));
    REQUIRE(does(first, "GRANT TEMP ON DATABASE " + database + " TO app"));
    CHECK(rows(second, "TABLE v") == "10");
  }
}

TEST_CASE("a change whose result cannot be sent has no effect, or says that it has") {
  Talk first, second{first};
  REQUIRE(does(first, "CREATE TABLE t (k int PRIMARY KEY, n int, v varchar(10)); INSERT INTO t VALUES (1, 0, '\u20ac')"));
  for (const char* change :
       {"ALTER TABLE t ALTER v TYPE varchar(20)", "ALTER TABLE t RENAME v TO w", "ALTER TABLE t ADD z int"}) {
    CAPTURE(change);
    REQUIRE_FALSE(
        second.ask(parse(change, "UPDATE t SET n = n + 1 RETURNING *") + describe('S', change) + sync_point()).contains("E "));
    REQUIRE_FALSE(second.ask(bound("", change)).contains("E "));
    REQUIRE(does(first, change));
    second.ask(execute("") + sync_point());
    CHECK(second.ask(bound("", change) + execute("") + sync_point()).contains("E 0A000"));
    CHECK(rows(first, "SELECT n FROM t") == "0");
  }
  REQUIRE(does(second, "SET client_encoding = 'LATIN1'"));
  CHECK(rows(second, "UPDATE t SET n = n + 1 RETURNING w").starts_with("E 40003"));
  CHECK(rows(first, "SELECT n FROM t") == "1");
  REQUIRE(does(first, "CREATE TABLE loose (n INT, anything); INSERT INTO loose VALUES (0, 1), (0, 'x')"));
  const std::string said = first.ask(parse("", "UPDATE loose SET n = 1 RETURNING anything") +
                                     bound("", "", {}, Format::text, Format::binary) + execute("") + sync_point());
  CHECK(said.contains("E 40003"));
  CHECK(rows(first, "SELECT sum(n) FROM loose") == "2");
}
