// Values as the first release stored them, in the words of its clients: found, compared and kept apart like those that are stored now.
#include <initializer_list>
#include <string_view>

#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

struct Spelled {
  const char* type;                    // as the schema has it
  const char* words;                   // as clients cast to it
  std::vector<const char*> spellings;  // of one value; the first is stored, the last is that of today
  const char* greater;                 // another value
};

const std::vector<Spelled> kinds{
    {"_text", "text[]", {R"({"a","b c"})", R"({ a, "b c" })", R"({a,"b c"})"}, "{b}"},
    {"_varchar", "varchar[]", {R"({"a",NULL})", "{a,null}", "{a,NULL}"}, "{b}"},
    {"_int4", "int[]", {R"({"1","2"})", "{ 1, 2 }", "{1,2}"}, "{10,1}"},
    {"_int8", "bigint[]", {"{ 9000000000 }", "{9000000000}"}, "{9000000001}"},
    {"_bool", "boolean[]", {"{true,\"false\"}", "{t,f}"}, "{t,t}"},
    {"_uuid",
     "uuid[]",
     {R"({"A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11"})", "{a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11}"},
     "{b0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11}"},
    {"_date", "date[]", {R"({"2024-01-02"})", "{2024-01-02}"}, "{2024-01-03}"},
    {"_timestamptz",
     "timestamptz[]",
     {R"({"2024-07-01 10:00:00+02"})", R"({"2024-07-01T08:00:00Z"})", R"({"2024-07-01 08:00:00+00"})"},
     R"({"2024-07-01 08:00:01+00"})"},
    {"jsonb",
     "jsonb",
     {R"({"b":[1,2],"a":null})", R"({ "a":null,"b":[1, 2]})", R"({"a": null, "b": [1, 2]})"},
     R"({"a": null, "b": [1, 3]})"},
    {"interval", "interval", {"1 day 02:00", "1 day 2 hours", "1 day 02:00:00"}, "1 day 03:00:00"},
    {"interval", "interval", {"90 minutes", "01:30", "01:30:00"}, "02:00:00"},
    {"inet", "inet", {"10.0.0.1/32", "10.0.0.1"}, "10.0.0.2"},
};

std::string joined(std::initializer_list<std::string_view> parts) {
  std::string out;
  for (const std::string_view part : parts) out += part;
  return out;
}

}  // namespace

TEST_CASE("what the first release stored is found, compared and unique") {
  for (const Spelled& kind : kinds) {
    const std::string stored = kind.spellings.front();
    CAPTURE(stored);
    const auto gateway = std::make_shared<test::MemoryGateway>();
    const std::string type = kind.type, words = kind.words, greater = kind.greater;
    const auto old = gateway->session();
    for (const std::string& statement : std::vector<std::string>{
             joined({"CREATE TABLE own (id INTEGER PRIMARY KEY, k ", type, " UNIQUE, v ", type, ")"}),
             "CREATE INDEX own_both ON own (id, k)",
             joined({"CREATE TABLE child (k ", type, " REFERENCES own (k) ON DELETE CASCADE)"}),
             joined({"CREATE TABLE keyed (k ", type, " PRIMARY KEY)"}),
             joined({"INSERT INTO own VALUES (1, '", stored, "', '", stored, "'), (2, '", greater, "', '", greater, "')"}),
             joined({"INSERT INTO child VALUES ('", stored, "')"}), joined({"INSERT INTO keyed VALUES ('", stored, "')"})})
      REQUIRE(old->execute(statement));
    Talk talk{gateway, 7, true};
    for (const std::string spelling : kind.spellings) {
      CAPTURE(spelling);
      const std::string text = joined({"'", spelling, "'"}), typed = joined({text, "::", words});
      for (const std::string column : {"k", "v"}) {
        CAPTURE(column);
        for (const std::string& condition : std::vector<std::string>{
                 joined({column, " = ", text}), joined({column, " = ", typed}), joined({typed, " = ", column}),
                 joined({column, " IN (", text, ")"}), joined({column, " IN (", typed, ", ", typed, ")"}),
                 joined({column, " = ANY (ARRAY[", typed, "])"}), joined({column, " BETWEEN ", text, " AND ", text}),
                 joined({column, " <= ", typed}), joined({column, " IS NOT DISTINCT FROM ", typed})}) {
          CAPTURE(condition);
          if (condition.contains("ANY") && words.contains("[]")) continue;  // arrays of arrays are one
          CHECK(rows(talk, "SELECT id FROM own WHERE " + condition) == "1");
        }
        CHECK(talk.ask(parse("", "SELECT id FROM own WHERE " + column + " = $1") + bound("", "", {spelling}) + execute("") +
                       sync_point())
                  .contains("D 1\n"));
      }
      CHECK(talk.sql("INSERT INTO own VALUES (3, " + text + ")").starts_with("E 23505 "));
      CHECK(talk.sql("INSERT INTO keyed VALUES (" + text + ")").starts_with("E 23505 "));
      CHECK(talk.ask(parse("", "INSERT INTO own (k) VALUES ($1)") + bound("", "", {spelling}) + execute("") + sync_point())
                .contains("E 23505 "));
      CHECK(talk.sql("INSERT INTO own VALUES (3, " + text + ") ON CONFLICT DO NOTHING") == "C INSERT 0 0\nZ I\n");
      CHECK(talk.sql("INSERT INTO own VALUES (3, " + text + ") ON CONFLICT (k) DO UPDATE SET id = own.id RETURNING id")
                .contains("D 1\n"));
      CHECK(talk.sql("INSERT INTO child VALUES (" + text + ")") == "C INSERT 0 1\nZ I\n");
      CHECK(talk.sql("UPDATE own SET v = v WHERE v = " + text) == "C UPDATE 1\nZ I\n");
    }
    CHECK(rows(talk, "SELECT count(*) FROM own a JOIN own b ON a.k = b.v") == "2");
    CHECK(rows(talk, "SELECT count(*) FROM own a JOIN child b USING (k)") == std::to_string(kind.spellings.size() + 1));
    CHECK(rows(talk, "SELECT id FROM own ORDER BY k") == "1 2");
    CHECK(rows(talk, "SELECT id FROM own ORDER BY v DESC") == "2 1");
    CHECK(rows(talk, "SELECT count(*) FROM child GROUP BY k") == std::to_string(kind.spellings.size() + 1));
    CHECK(rows(talk, "SELECT count(DISTINCT k) FROM child") == "1");
    CHECK(does(talk, "INSERT INTO own VALUES (4, NULL, '" + std::string{kind.spellings.back()} + "')"));
    CHECK(rows(talk, "SELECT count(*) FROM (SELECT DISTINCT v FROM own) t") == "2");
    CHECK(rows(talk, "SELECT count(*) FROM own GROUP BY v ORDER BY 1") == "1 2");
    CHECK(talk.sql("INSERT INTO child VALUES ('" + greater + "')") == "C INSERT 0 1\nZ I\n");
    CHECK(talk.sql("DELETE FROM own WHERE k = '" + std::string{kind.spellings.back()} + "'") == "C DELETE 1\nZ I\n");
    CHECK(rows(talk, "SELECT count(*) FROM child") == "1");
  }
}

TEST_CASE("real: a number of SQLite's is equal to what four bytes hold of it, and stays") {
  const auto gateway = std::make_shared<test::MemoryGateway>();
  REQUIRE(gateway->session()->execute("CREATE TABLE t (id INTEGER PRIMARY KEY, k REAL UNIQUE, v REAL)"));
  REQUIRE(gateway->session()->execute("INSERT INTO t VALUES (1, 1.1, 1.1)"));
  Talk talk{gateway, 7, true};
  for (const std::string column : {"k", "v"}) {
    CAPTURE(column);
    CHECK(rows(talk, "SELECT id FROM t WHERE " + column + " = 1.1::real") == "1");
    CHECK(rows(talk, "SELECT id FROM t WHERE " + column + " IN (1.1::real, 2)") == "1");
    CHECK(talk.ask(parse("", "SELECT id FROM t WHERE " + column + " = $1") + bound("", "", {"1.1"}) + execute("") + sync_point())
              .contains("D 1\n"));
  }
  CHECK(gateway->session()->execute("INSERT INTO t SELECT 2, k + 1, v FROM t WHERE k = 1.1 AND v = 1.1")->changes == 1);
}

TEST_CASE("real: a UNIQUE of the first release keeps apart what it did, however clients say the number") {
  const auto gateway = std::make_shared<test::MemoryGateway>();
  REQUIRE(gateway->session()->execute("CREATE TABLE t (id INTEGER PRIMARY KEY, k real UNIQUE)"));
  REQUIRE(gateway->session()->execute("INSERT INTO t VALUES (1, 1.1), (2, 2.5)"));
  Talk talk{gateway, 7, true};
  CHECK(does(talk, "CREATE TABLE fresh (k real); INSERT INTO fresh VALUES (1.1), ('infinity'), (NULL)"));
  for (const char* change :
       {"INSERT INTO t VALUES (3, 1.1)", "INSERT INTO t VALUES (3, 1.1::real)", "INSERT INTO t VALUES (3, '1.1'::float4)",
        "INSERT INTO t (k) SELECT k FROM fresh WHERE k < 2", "UPDATE t SET k = 1.1::real WHERE id = 2"}) {
    CAPTURE(change);
    CHECK(talk.sql(change).starts_with("E 23505 "));
  }
  CHECK(does(talk, "INSERT INTO t (k) SELECT k FROM fresh WHERE k > 2 OR k IS NULL"));
  CHECK(rows(talk, "SELECT k FROM t ORDER BY id") == "1.1 2.5 Infinity NULL");
}

TEST_CASE("REINDEX brings all values of a table into their form, and says what is there twice") {
  const auto gateway = std::make_shared<test::MemoryGateway>();
  const auto old = gateway->session();
  REQUIRE(old->execute("CREATE TABLE t (id INTEGER PRIMARY KEY, k _text UNIQUE, v jsonb)"));
  REQUIRE(old->execute("INSERT INTO t VALUES (1, '{\"a\"}', '{\"b\":1,\"a\":2}')"));
  Talk talk{gateway, 7, true};
  struct Text final : sql::RowSink {
    Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
    Result<void> row(std::span<const sql::ValueView> values) override {
      return said = std::get<std::string_view>(values.front()), Result<void>{};
    }
    std::string said;
  };
  const auto stored = [&] {
    Text text;
    REQUIRE(old->execute("SELECT k || v FROM t WHERE id = 1", {}, text));
    return text.said;
  };
  CHECK(rows(talk, "SELECT count(*) FROM t") == "1");
  CHECK(stored() == "{a}{\"b\":1,\"a\":2}");
  CHECK(talk.sql("REINDEX (VERBOSE) TABLE CONCURRENTLY public.t") == "C REINDEX\nZ I\n");
  CHECK(stored() == "{a}{\"a\": 2, \"b\": 1}");
  REQUIRE(old->execute("INSERT INTO t VALUES (2, '{ a }', NULL)"));  // by a gateway that goes on to write so
  CHECK(talk.sql("REINDEX INDEX t_k_key").starts_with("E 23505 "));
  CHECK(does(talk, "DELETE FROM t WHERE id = 2"));
  for (const char* text : {"REINDEX INDEX t_k_key", "REINDEX DATABASE tester", "REINDEX SYSTEM", "REINDEX SCHEMA public"})
    CHECK(talk.sql(text) == "C REINDEX\nZ I\n");
  CHECK(talk.sql("REINDEX TABLE none").starts_with("E 42P01 "));
  CHECK(does(talk, "REINDEX t"));  // SQLite's, which releases have taken
  CHECK(talk.sql("BEGIN; REINDEX TABLE t; COMMIT").contains("C REINDEX\n"));
}
