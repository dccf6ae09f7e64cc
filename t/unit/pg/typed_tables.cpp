// Every way by which a value enters a typed table stores what a PostgreSQL client would, or is refused.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include "pg/routine/library.hpp"
#include "shell/import.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

/// A client of each dialect.
struct BothDialects : Talk {
  explicit BothDialects(std::string_view schema) {
    share_functions();
    REQUIRE(does(*this, schema));
  }

  /// Returns the SQLSTATE and message of an error, or nothing.
  std::string in_sqlite(std::string_view statement) {
    const auto done = plain->execute(statement);
    return done ? "" : done.error().sqlstate + " " + done.error().error.message;
  }

  /// Returns what it has reported.
  std::string import(std::string_view text, shell::RecordFormat format = shell::RecordFormat::csv) {
    std::string said;
    shell::ImportOptions options;
    options.table = "t";
    options.format = format;
    options.bad_max = 9;
    options.report = [&](std::string_view line) { (said += line) += '\n'; };
    shell::ImportCounts counts;
    const auto read = [&]() -> Result<std::string_view> { return std::exchange(text, {}); };
    REQUIRE(shell::Import{*plain, *plain, options}.run("f", read, counts));
    return said;
  }

  const std::unique_ptr<sql::Session> plain = memory.session();
};

struct TypedSample {
  const char* type;
  const char* written;
  const char* invalid = nullptr;
};

constexpr TypedSample typed_samples[]{{"smallint", " +7", "40000"},
                                      {"int", "7", "1.5"},
                                      {"bigint", "9007199254740993", "x"},
                                      {"real", "1.1", "x"},
                                      {"float8", "NaN"},
                                      {"float8", "-Infinity"},
                                      {"float8", "2"},
                                      {"numeric(6,2)", "1.005", "10000"},
                                      {"numeric(6,2)", "NaN"},
                                      {"numeric", "1.50e1", "x"},
                                      {"numeric", "Infinity"},
                                      {"numeric(30,2)", "12345678901234567890.129"},
                                      {"money", "$1,234.50", "x"},
                                      {"boolean", "Yes", "2"},
                                      {"text", "007"},
                                      {"varchar(3)", "abc  ", "abcd"},
                                      {"char(3)", "a  ", "abcd"},
                                      {"citext", "Ab"},
                                      {"name", "007"},
                                      {"bytea", "\\x00FF", "\\xZ"},
                                      {"date", "20240131", "2024-02-30"},
                                      {"date", "0044-03-15 BC"},
                                      {"date", "12000-01-01"},
                                      {"time(0)", "8:00:00.6", "25:00"},
                                      {"timetz", "08:00+02"},
                                      {"timestamp(1)", "2024-01-31T08:00:00.26Z", "x"},
                                      {"timestamptz", "2024-01-31T10:00+02:00", "x"},
                                      {"timestamptz", "12000-01-01 00:00"},
                                      {"timestamp(3)", "0044-03-15 08:00 BC"},
                                      {"timestamptz", "infinity"},
                                      {"interval", "90 minutes", "x"},
                                      {"interval", "-1 day +2 hours"},
                                      {"interval minute to second", "1:30"},
                                      {"uuid", "5D1C0A7E11AA4B2B8C3C0123456789AB", "5D"},
                                      {"json", "[1,  2]", "[1"},
                                      {"jsonb", "[1,  2.0]", "[1"},
                                      {"jsonb", "1.0"},
                                      {"inet", "10.0.0.1/32", "10.0.0.256"},
                                      {"cidr", "10.1.0.0/16"},
                                      {"macaddr", "08-00-2B-01-02-03", "08"},
                                      {"bit(3)", "001", "01"},
                                      {"int[]", "{ 1, 2}", "1"},
                                      {"int[]", "[0:1]={1,2}"},
                                      {"text[]", "{{a, b},{c,NULL}}", "{a"},
                                      {"char(2)[]", "{a}", "{abc}"},
                                      {"timestamptz[]", "{2024-01-31T08:00Z}"},
                                      {"numeric[]", "{1.50}"},
                                      {"bytea[]", "{a}"},
                                      {"int4range", "[1,2]", "[2,1]"},
                                      {"numrange", "[1.50,2]"},
                                      {"tstzrange", "[2024-01-31T08:00Z,)"},
                                      {"daterange", "[12000-01-01,)"},
                                      {"tsvector", "b a:1"},
                                      {"tsquery", "a&b", "a&"},
                                      {"regconfig", "english"},
                                      {"hstore", "b=>1,a=>2", "a"},
                                      {"ltree", "a.b", "a..b"},
                                      {"point", "1, 2", "1"},
                                      {"box[]", "{(1,1),(0,0);(2,2),(0,0)}"},
                                      {"tid", "(1,2)"},
                                      {"mood", "sad", "glad"},
                                      {"mood[]", "{ sad}", "{glad}"},
                                      {"pair", "(1.50,yes)", "(1)"},
                                      {"pair[]", "{NULL}", "{x}"}};

}  // namespace

TEST_CASE("typed tables: each type has one stored form for both dialects, COPY and import, which converts to itself") {
  BothDialects talk{"CREATE TYPE mood AS ENUM ('sad'); CREATE TYPE pair AS (n numeric, b boolean)"};
  const auto copy = [&](std::string_view text) {
    return talk.ask(query("COPY t FROM STDIN CSV") + message('d', fmt::format("\"{}\"\n", text)) + message('c', ""));
  };
  for (const TypedSample& sample : typed_samples) {
    CAPTURE(std::string{sample.type} + " " + sample.written);
    REQUIRE(does(talk, fmt::format("DROP TABLE IF EXISTS t; CREATE TABLE t (v {})", sample.type)));
    const std::string insert = fmt::format("INSERT INTO t VALUES ('{}')", sample.written);
    CHECK(does(talk, insert));
    CHECK(talk.in_sqlite(insert) == "");
    CHECK(copy(sample.written).contains("COPY 1"));
    CHECK(talk.import(fmt::format("v\n\"{}\"\n", sample.written)) == "");
    CHECK(talk.in_sqlite("INSERT INTO t SELECT v FROM t") == "");
    CHECK(rows(talk, "PRAGMA type_check") == "");
    CHECK(talk.in_sqlite("DELETE FROM t WHERE quote(v) = (SELECT min(quote(v)) FROM t)") == "");
    CHECK(talk.plain->changes() == 8);
    if (sample.invalid == nullptr) continue;
    CHECK(talk.in_sqlite(fmt::format("INSERT INTO t VALUES ('{}')", sample.invalid)).starts_with("22"));
    CHECK(copy(sample.invalid).contains("COPY t, line 1"));
    CHECK(talk.import(fmt::format("v\n\"{}\"\n", sample.invalid)).starts_with("f:2: column v: "));
  }
}

TEST_CASE("typed tables: each form of statement converts") {
  for (const char* const extra : {"", ", CHECK (at > '2000-01-01')"}) {
    BothDialects talk{fmt::format("CREATE TABLE t (id int PRIMARY KEY, at timestamptz{})", extra)};
    for (const char* const definition :
         {"CREATE TABLE loose (at timestamptz)", "INSERT INTO loose VALUES ('2024-01-31T08:00Z')",
          "CREATE VIEW v AS SELECT at FROM loose",
          "CREATE TRIGGER a INSTEAD OF INSERT ON v BEGIN INSERT INTO t SELECT 2, NEW.at; END", "CREATE TABLE inbox (at text)",
          "CREATE TRIGGER b AFTER INSERT ON inbox BEGIN UPDATE t SET at = NEW.at; END"})
      REQUIRE(talk.in_sqlite(definition) == "");
    for (const char* const form :
         {"INSERT INTO t VALUES(2,{0})", "INSERT INTO t (at, id) VALUES (NULL, 3), ({0}, 2)", "REPLACE INTO t VALUES (1, {0})",
          "INSERT INTO t VALUES (2, NULL) UNION ALL SELECT 3, at FROM loose",
          "WITH w AS (SELECT at FROM v) INSERT INTO t SELECT 2, * FROM w",
          "INSERT INTO t VALUES (1, {0}) ON CONFLICT (id) DO UPDATE SET at = excluded.at",
          "INSERT INTO t SELECT 1, NULL WHERE true ON CONFLICT (id) DO UPDATE SET at = {0}", "UPDATE t SET at={0} WHERE id = 1",
          "UPDATE t SET (id, at) = (2, {0})", "UPDATE t SET (id, at) = (SELECT t.id, at FROM loose)",
          "UPDATE t SET at = v.at FROM v", "UPDATE t SET at = ifnull(json_extract(json_quote({0}), '$'), 0) RETURNING at",
          "UPDATE t SET at = {0} WHERE 1 = 1 = 1", "INSERT INTO v SELECT at FROM loose", "INSERT INTO inbox VALUES ({0})"}) {
      const std::string statement = fmt::format(fmt::runtime(form), "'2024-01-31T10:00+02:00'");
      for (const bool of_postgres : {false, true}) {
        CAPTURE(statement);
        CAPTURE(of_postgres);
        REQUIRE(does(talk, "DELETE FROM t; INSERT INTO t VALUES (1, NULL)"));
        if (of_postgres) CHECK(does(talk, statement));
        else CHECK(talk.in_sqlite(statement) == "");
        CHECK(rows(talk, "SELECT count(*) FROM t WHERE at = '2024-01-31 08:00+00'") == "1");
      }
    }
    CHECK(talk.in_sqlite("INSERT INTO t SELECT 1").ends_with("table t has 2 columns but 1 values were supplied"));
    CHECK(talk.in_sqlite("INSERT INTO t VALUES (8, NULL), (9, 'soon')").starts_with("22007 column at: "));
    CHECK(rows(talk, "SELECT count(*) FROM t") == "1");
  }
}

TEST_CASE("typed tables: defaults, triggers that set values, and changes of columns convert") {
  BothDialects talk{"CREATE TABLE t (first int, at timestamptz NOT NULL DEFAULT now(), day date DEFAULT now(), s timestamp)"};
  for (const char* const statement :
       {"ALTER TABLE t DROP first", "INSERT INTO t DEFAULT VALUES", "REPLACE INTO t (at, s) VALUES (NULL, '2024-01-31')",
        "ALTER TABLE t ADD b boolean DEFAULT 'yes'", "ALTER TABLE t ADD since timestamptz DEFAULT CURRENT_TIMESTAMP",
        "ALTER TABLE t ALTER s TYPE timestamptz", "CREATE TRIGGER g BEFORE INSERT ON t BEGIN SELECT set_new('b', 'no'); END",
        "INSERT INTO t (s) VALUES (datetime())"}) {
    CAPTURE(std::string{statement});
    CHECK(talk.in_sqlite(statement) == "");
    CHECK(rows(talk, "PRAGMA type_check") == "");
  }
  REQUIRE(does(talk,
               "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';"
               "CREATE TRIGGER h BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f(); INSERT INTO t DEFAULT VALUES"));
  CHECK(talk.in_sqlite("INSERT INTO t (s) VALUES (datetime())") == "");
  CHECK(rows(talk, "PRAGMA type_check") == "");
  CHECK(rows(talk, "SELECT b FROM t ORDER BY b") == "f f f t t");
  CHECK(talk.in_sqlite("ALTER TABLE t ADD u uuid DEFAULT 'x'").contains("column u: invalid input"));
  CHECK(talk.in_sqlite("UPDATE t SET day = 1706688000") == "");
  CHECK(rows(talk, "PRAGMA type_check").ends_with("column day: the number 1706688000 is no date"));
}

TEST_CASE("typed tables: copies and partitions of one are typed, and tables in SQLite's dialect are not") {
  BothDialects talk{
      "CREATE TABLE t (n int, b boolean) PARTITION BY LIST (n); CREATE TABLE part PARTITION OF t DEFAULT;"
      "CREATE TABLE apart PARTITION OF t FOR VALUES IN (1); ALTER TABLE t DETACH PARTITION apart; COMMENT ON TABLE t IS 'c';"
      "CREATE TABLE copied AS TABLE t; CREATE TABLE alike (LIKE t); CREATE TABLE mixed (n integer PRIMARY KEY AUTOINCREMENT, b "
      "boolean)"};
  REQUIRE(talk.in_sqlite("CREATE TABLE loose (b boolean)") == "");
  REQUIRE(does(talk, "CREATE TABLE of_loose AS TABLE loose"));
  const auto insert = [&](const char* table) {
    return talk.in_sqlite(fmt::format("INSERT INTO {} (b) VALUES ('maybe')", table));
  };
  for (const char* const table : {"t", "apart", "copied", "alike"}) CHECK(insert(table).starts_with("22P02"));
  for (const char* const table : {"mixed", "loose", "of_loose"}) CHECK(insert(table) == "");
}

TEST_CASE("typed tables: import reads empty cells, whole reals and arrays of JSON") {
  BothDialects talk{"CREATE TABLE t (n int, d date, a text[], j jsonb, s text)"};
  CHECK(talk.import("n,d,a,j,s\n7.0,\"\", ,\"\",\\x41\n") == "");
  CHECK(talk.import(R"({"n": 8, "d": 20240131, "a": [["x y"], [null]], "j": {"b":1.50,"a":1}, "s": ""})",
                    shell::RecordFormat::json) == "");
  CHECK(rows(talk, "SELECT t::text FROM t ORDER BY n") ==
        R"x((7,,,,"\\x41") (8,2024-01-31,"{{""x y""},{NULL}}","{""a"": 1, ""b"": 1.50}",""))x");
  CHECK(talk.import("d\n01/02/2024\n").contains("is read with the month first"));
}

TEST_CASE("typed tables: import into a table of an earlier release converts if it is surely PostgreSQL's, and warns otherwise") {
  BothDialects talk{"SELECT"};
  REQUIRE(talk.in_sqlite("CREATE TABLE t (at timestamptz)") == "");
  CHECK(talk.import("at\n2024-01-31T08:00:00Z\n").contains("PRAGMA type_repair('t')"));
  REQUIRE(does(talk, "ALTER TABLE t ADD doc jsonb"));
  CHECK(talk.import("at\n2024-01-31T08:00:00Z\n") == "");
  CHECK(rows(talk, "SELECT count(*) FROM t WHERE at = '2024-01-31 08:00+00'") == "1");
}

TEST_CASE("typed tables: stored values are found, and repaired all or not at all") {
  BothDialects talk{"CREATE TABLE log (n int)"};
  for (const char* const statement :
       {"CREATE TABLE p (d date PRIMARY KEY)", "CREATE TABLE c (d date REFERENCES p ON UPDATE SET NULL, b boolean)",
        "CREATE TRIGGER g AFTER UPDATE OF d ON c BEGIN INSERT INTO log VALUES (1); END",
        "INSERT INTO p VALUES ('2024-1-2'), ('2024-01-2')", "INSERT INTO c VALUES ('2024-1-2', 'maybe')"})
    REQUIRE(talk.in_sqlite(statement) == "");
  const std::string found = rows(talk, "PRAGMA type_check(c)");
  CHECK(found.starts_with("c|1|d|2024-1-2|2024-01-02|"));
  CHECK(found.ends_with("column b: invalid input syntax for type boolean: \"maybe\""));
  CHECK(talk.in_sqlite("PRAGMA type_repair = 'p, x'").ends_with("no such table: x"));
  CHECK(talk.in_sqlite("PRAGMA type_repair = 'p, c'").starts_with("23505"));
  REQUIRE(talk.in_sqlite("DELETE FROM p WHERE d = '2024-01-2'") == "");
  CHECK(talk.in_sqlite("PRAGMA type_repair = 'p, c'").contains("table c, column b: invalid"));
  CHECK(talk.in_sqlite("PRAGMA type_repair = p").starts_with("23503"));
  CHECK(rows(talk, "TABLE p") == "2024-1-2");
  REQUIRE(talk.in_sqlite("UPDATE c SET b = 'yes'") == "");
  CHECK(rows(talk, "PRAGMA type_repair = 'p, c'") == "p|1 c|1");
  CHECK(rows(talk, "PRAGMA type_check") == "");
  CHECK(rows(talk, "SELECT d, b, (SELECT count(*) FROM log) FROM p JOIN c USING (d)") == "2024-01-02|t|0");
  CHECK(talk.in_sqlite("UPDATE c SET d = '2024-1-2'") == "");
  CHECK(rows(talk, "TABLE log") == "1");
}

TEST_CASE("typed tables: a role needs no further right, and cannot check or repair what it may not read") {
  BothDialects talk{"CREATE TABLE t (b boolean)"};
  for (const char* const statement : {"CREATE ROLE clerk", "GRANT INSERT ON t TO clerk", "SET ROLE clerk"})
    REQUIRE(does(talk, statement));
  CHECK(does(talk, "INSERT INTO t SELECT 'yes' WHERE 1 = 1 = 1"));
  CHECK(rows(talk, "PRAGMA type_check(t)").starts_with("E 42"));
  CHECK(rows(talk, "PRAGMA type_repair(t)").starts_with("E 42501"));
}
