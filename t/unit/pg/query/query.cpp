// Queries and changes from their trees. ../answers.txt has most of what they answer; here are parameters, limits and the table of functions.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string>

#include "pg/define/statement.hpp"
#include "pg/parse/parameters.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/translate/query_reader.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "unit/pg/talk.hpp"

namespace ddb::pg {

namespace {

constexpr std::string_view two_prices =
    "CREATE TABLE m (id int PRIMARY KEY, p numeric(5,2)); INSERT INTO m VALUES (1, 0.10), (2, NULL)";

std::string times(size_t count, std::string_view text) {
  std::string out;
  for (size_t i = 0; i < count; ++i) out += text;
  return out;
}

/// A NULL that only this argument of a signature takes.
std::string null_for(uint32_t type, bool of_ranges) {
  if (type == queries::pseudo::array) return "NULL::int4[]";
  if (type == queries::pseudo::range) return "NULL::int4range";
  if (type == queries::pseudo::element || (of_ranges && type == queries::pseudo::value)) return "NULL::int4";
  if (type <= queries::pseudo::value || type == queries::pseudo::any) return "NULL::text";
  return "NULL::" + queries::words_of(type);
}

/// A statement that uses this line of the table.
std::string use_of(const queries::Signature& signature) {
  const bool of_ranges = std::ranges::count(signature.takes, queries::pseudo::range) > 0;
  std::vector<std::string> given;
  given.reserve(signature.takes.size());
  for (const uint32_t type : signature.takes)
    given.push_back(type == queries::pseudo::multirange ? "NULL::int4multirange" : null_for(type, of_ranges));
  const std::string_view name = signature.name;
  if (name.contains("_populate_record")) given.front() = "ROW(1)";
  if (name == "ts_stat") given.front() = "'SELECT NULL::tsvector'";
  if (name.front() != '_' && (name.front() < 'a' || name.front() > 'z'))
    return fmt::format("SELECT {} {} {}", given.size() > 1 ? given.front() : "", name, given.back());
  std::string behind = signature.role == queries::Role::window ? " OVER ()" : "";
  if (name == "mode" || name.starts_with("percentile_")) {
    behind = fmt::format(" WITHIN GROUP (ORDER BY {})", given.back());
    given.pop_back();
  }
  return fmt::format("SELECT {}\"{}\"({}){}", signature.role == queries::Role::rows ? "* FROM " : "", name,
                     fmt::join(given, ", "), behind);
}

}  // namespace

TEST_CASE("parentheses and quotes mean what they do to PostgreSQL") {
  Talk talk;
  REQUIRE(does(talk, two_prices));
  CHECK(rows(talk, "(SELECT id, p FROM m ORDER BY p LIMIT 1) UNION ALL (SELECT 9, 1.5)") == "1|0.10 9|1.5");
  CHECK(rows(talk, "(SELECT 7 / 0, 1.5) UNION ALL (SELECT 1, 2.5)").starts_with("E 22012"));
  CHECK(rows(talk, "SELECT id FROM m WHERE ('true') ORDER BY id") == "1 2");
  CHECK(rows(talk, "SELECT row_to_json((SELECT e FROM (SELECT m.id, m.p) AS e)) FROM m WHERE id = 1") == R"({"id":1,"p":0.10})");
}

TEST_CASE("offsets of frames, windows in rows, and rare casts") {
  Talk talk;
  REQUIRE(does(talk, two_prices));
  CHECK(rows(talk, "SELECT count(*) OVER (ORDER BY p RANGE 1 + 1 PRECEDING) FROM (VALUES (0.5), (2.5), (4.6)) v (p)") == "1 2 1");
  CHECK(rows(talk, "SELECT (row_number() OVER (), 1) IN (SELECT id, 1 FROM m) FROM m") == "t t");
  CHECK(rows(talk, "SELECT 1234::numeric(5,-1), '{a}'::macaddr8[]") == "1230|{a}");
}

TEST_CASE("a parameter gets its type from where it stands, at any depth") {
  Talk talk;
  REQUIRE(does(talk, two_prices));
  const auto described = [&](std::string_view sql, const std::vector<uint32_t>& declared = {}) {
    const std::string said = talk.ask(parse("", sql, declared) + describe('S', "") + sync_point());
    const size_t line = said.find("\nt ");
    return line == std::string::npos ? said : said.substr(line + 3, said.find('\n', line + 1) - line - 3);
  };
  CHECK(described("(SELECT id FROM m WHERE p > $1 LIMIT $2) UNION SELECT $3") == "1700,20,23");
  CHECK(described("SELECT lpad($1, $2), id = ANY ($3) FROM m") == "25,23,1007");
  CHECK(described("SELECT $1 + 1, $2", {oid::float8}) == "701,25");
  CHECK(talk.ask(parse("", "SELECT p * $1 FROM m WHERE id = $2") + bound("", "", {"1.50", "1"}) + execute("") + sync_point())
            .contains("D 0.1500\n"));
}

TEST_CASE("a change returns the columns of other tables as it found them") {
  Talk talk;
  REQUIRE(
      does(talk, "CREATE TABLE job (id int PRIMARY KEY, state text); INSERT INTO job VALUES (1, 'new'), (2, 'new'), (3, 'new')"));
  const std::string next = "SELECT id, state FROM job WHERE state = 'new' ORDER BY id LIMIT 1";
  CHECK(rows(talk, "UPDATE job SET state = 'taken' FROM (" + next + ") j WHERE job.id = j.id RETURNING *") == "1|taken|1|new");
  CHECK(rows(talk, "WITH j AS (" + next +
                       "), u AS (UPDATE job SET state = 'taken' FROM j WHERE job.id = j.id) SELECT * FROM j") == "2|new");
  CHECK(rows(talk, "DELETE FROM job a USING job b WHERE b.id = a.id + 2 RETURNING a.state, b.state") == "taken|new");
}

TEST_CASE("EXPLAIN shows plans, and with ANALYZE what ranges did") {
  const auto written = [](std::string_view text) { return read_query({.text = text, .schema = sql::Schema{}}).value().sql; };
  for (const char* const text : {"EXPLAIN SELECT 1", "explain verbose SELECT 1", "EXPLAIN (COSTS OFF, ANALYZE off) SELECT 1",
                                 "EXPLAIN QUERY PLAN SELECT 1"})
    CHECK(written(text) == "EXPLAIN QUERY PLAN SELECT 1");
  CHECK(written("EXPLAIN (ANALYZE, BUFFERS) (SELECT 1)") == "EXPLAIN ROUTE ANALYZE SELECT 1");
  CHECK(written("EXPLAIN ROUTE SELECT 1") == "EXPLAIN ROUTE SELECT 1");
}

TEST_CASE("names get their schemas for a text that is stored, or shown to pg_dump") {
  Talk talk;
  REQUIRE(does(
      talk,
      "CREATE SCHEMA s; CREATE TABLE s.t (id serial); CREATE TYPE s.m AS ENUM ('a'); CREATE TABLE u (id serial PRIMARY KEY)"));
  const auto schema = talk.memory.catalog->schema();
  const auto qualified = [&](std::string_view text) { return qualified_names(text, *schema, {"s", "public"}); };
  CHECK(
      qualified("WITH t AS (SELECT s.t.id FROM t) SELECT 'a'::m, nextval('t_id_seq') FROM t, s.t x, u WHERE 'a' GLOB 'a'") ==
      R"(WITH t AS (SELECT t.id FROM "s.t" AS "t") SELECT 'a'::"s.m", nextval('"s.t_id_seq"') FROM t, "s.t" x, u WHERE 'a' GLOB 'a')");
  CHECK(shown_to("FOREIGN KEY (u) REFERENCES u(id)", *schema, {}) == "FOREIGN KEY (u) REFERENCES public.u(id)");
  CHECK(shown_to("FOREIGN KEY (t) REFERENCES s.t(id)", *schema, {"s", "public"}) == "FOREIGN KEY (t) REFERENCES t(id)");
  CHECK(rows(talk, "CREATE TABLE s.u (u int REFERENCES u); SELECT confrelid::regclass FROM pg_constraint WHERE contype = 'f'") ==
        "u");
  CHECK(rows(talk, "SET search_path = s; SELECT 'm'::regtype::oid = 's.m'::regtype::oid") == "t");
  CHECK(shown_to("nextval('u_id_seq'::regclass)", *schema, {}) == "nextval('public.u_id_seq'::regclass)");
}

TEST_CASE("parts of an array are assigned") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (a int[])"));
  CHECK(rows(talk, "INSERT INTO t (a[1:2]) VALUES ('{1,2,3}') RETURNING a") == "{1,2}");
  CHECK(rows(talk, "UPDATE t SET a[2:3] = ARRAY[7, 8], a[5] = 9 RETURNING a") == "{1,7,8,NULL,9}");
  CHECK(rows(talk, "UPDATE t SET a[1:3] = '{1}'").starts_with("E 2202E"));
  CHECK(rows(talk, "UPDATE t SET a[0] = 1 RETURNING array_lower(a, 1)").starts_with("0"));
}

TEST_CASE("a column of bits as releases declared it takes no value that it would change") {
  Talk talk;
  REQUIRE(talk.memory.session()->execute("CREATE TABLE t (a bit(4))"));
  CHECK(rows(talk, "INSERT INTO t VALUES (B'1010'); SELECT a FROM t") == "1010");
  CHECK(rows(talk, "UPDATE t SET a = '0010'").starts_with("E 0A000"));
}

TEST_CASE("ALTER TYPE gives a citext column of a release keys without case") {
  Talk talk;
  REQUIRE(talk.memory.session()->execute("CREATE TABLE t (a citext UNIQUE)"));
  CHECK(rows(talk, "INSERT INTO t VALUES ('Ada'); SELECT a FROM t WHERE a = 'ADA'") == "Ada");
  REQUIRE(does(talk, "ALTER TABLE t ALTER a TYPE citext"));
  CHECK(rows(talk, "INSERT INTO t VALUES ('ada')").starts_with("E 23505"));
}

TEST_CASE("a join of subqueries finds equal values whose texts differ in length") {
  Talk talk;
  REQUIRE(does(
      talk, "CREATE TABLE a (n numeric); CREATE TABLE b (n numeric); INSERT INTO a VALUES (1.50); INSERT INTO b VALUES (1.5)"));
  CHECK(rows(talk, "SELECT a.n FROM (SELECT n FROM a GROUP BY n) a JOIN (SELECT n FROM b GROUP BY n) b ON a.n = b.n") == "1.50");
}

TEST_CASE("sums of squares and products") {
  Talk talk;
  CHECK(rows(talk, "SELECT regr_sxx(y, x), regr_syy(y, x), regr_sxy(y, x) FROM (VALUES (1, 2), (3, 8)) v (x, y)") == "2|18|6");
}

TEST_CASE("what SQLite 3.40 answers wrongly is said to it in other words") {
  Talk talk;
  REQUIRE(does(talk, two_prices));
  CHECK(rows(talk, "SELECT a.id, c.id FROM m a JOIN m b ON a.id = b.id AND 1 > 2 RIGHT JOIN m c ON c.id = a.id ORDER BY 2") ==
        "NULL|1 NULL|2");
  CHECK(rows(talk, "SELECT (SELECT DISTINCT 7 FROM m LIMIT 1 OFFSET 1), EXISTS (SELECT DISTINCT 7 FROM m OFFSET 1)") == "NULL|f");
  CHECK(rows(talk, "SELECT id, x FROM m RIGHT JOIN unnest(ARRAY[2, 3]) x ON id = x ORDER BY 2") == "2|2 NULL|3");
  CHECK(rows(talk, "SELECT id, x FROM m RIGHT JOIN generate_series(2, 3) x ON id = x ORDER BY 2") == "2|2 NULL|3");
}

TEST_CASE("statements that are deep or would grow without end are refused at once") {
  Talk talk;
  CHECK(rows(talk, "SELECT " + times(20'000, "(") + "1" + times(20'000, ")")).starts_with("E "));
  CHECK(rows(talk, "SELECT 1" + times(20'000, " + 1")).starts_with("E "));
  const std::string nested = rows(talk, "SELECT " + times(40, "nullif(") + "1.5" + times(40, " + 0, 2::float8)"));
  CHECK((nested.starts_with("E ") || nested == "1.5"));  // the parser of SQLite 3.46 has room for it
  CHECK(rows(talk, "SELECT 1 IN (0" + times(50'000, ", 1") + ")") == "t");
  CHECK(rows(talk, "SELECT count(*) FROM (SELECT 1" + times(300, " UNION ALL SELECT 1") + ") t") == "301");
}

TEST_CASE("SQLite has what each line of the table of functions asks of it") {
  Talk talk;
  for (const queries::Signature& signature : queries::signatures()) {
    const std::string statement = use_of(signature);
    CAPTURE(statement);
    CHECK(talk.ask(parse("", statement) + describe('S', "") + sync_point())
              .starts_with(signature.is_refused() ? "E 0A000" : "1\n"));
  }
}

TEST_CASE("many parameters get their numbers in order, and keep their values") {
  constexpr size_t count = 600;
  std::string text = fmt::format("SELECT ${0}::text, $1::text, ${0}::text IN ($1", count);
  std::vector<std::optional<std::string>> values{"v1"};
  for (size_t number = 2; number <= count; ++number)
    text += fmt::format(", ${}", number), values.emplace_back(fmt::format("v{}", number));
  Talk talk;
  CHECK(talk.ask(parse("", text + ")") + bound("", "", values) + execute("") + sync_point()).contains("D v600|v1|t\n"));
  const auto ordered = ParametersInOrder::of("SELECT ?9" + times(count, ", ?1"));
  REQUIRE(ordered);
  CHECK(ordered->sql.starts_with("SELECT ?1, ?2, ?3"));
}

TEST_CASE("many parameters lose their numbers for SQLite, also behind one that is repeated") {
  std::string list, text = "SELECT ?2, ?1 IN (?2";
  for (int number = 3; number < 600; ++number) list += ", ?" + std::to_string(number);
  const std::string plain = sql::unnumbered(text + list + ")");
  CHECK(plain.starts_with(text + ", ? , ? "));
  CHECK(!plain.contains("?599"));
}

}  // namespace ddb::pg
