// PostgreSQL's text search. What a real one answers is recorded in text_search.txt; DDB_PSQL records it anew, as in answers.cpp, and with
// DDB_SEARCHES=100000 for so many random statements.
#include <doctest/doctest.h>

#include <cstdlib>

#include "unit/pg/answers.hpp"
#include "unit/pg/searches.hpp"
#include "unit/pg/talk.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

const std::vector<std::string>& articles() {
  static const std::vector<std::string> statements{
      "CREATE EXTENSION IF NOT EXISTS pg_trgm", "DROP TABLE IF EXISTS article",
      "CREATE TABLE article (id int PRIMARY KEY, title varchar(80), body text, lang regconfig DEFAULT 'english', own tsvector, "
      "asked tsquery, "
      "words tsvector GENERATED ALWAYS AS (setweight(to_tsvector('english', coalesce(title, '')), 'A') || "
      "setweight(to_tsvector('english'::regconfig, COALESCE(body, ''::text)), 'B'::\"char\") || to_tsvector('simple', id::text)) "
      "STORED)",
      "INSERT INTO article (id, title, body, own, asked) VALUES (1, 'Fat cats', 'A fat cat sat on a mat and ate a fat rat.', "
      "'b:2 a:1 a', "
      "'cat&!dog'), (2, 'Cheese', 'Cheeses of France: brie, camembert', to_tsvector('running dogs'), to_tsquery('cheeses')), "
      "(3, NULL, 'The rats are running', NULL, NULL), (4, 'Dogs', NULL, '', 'a|b')"};
  return statements;
}

/// `count` times.
std::string over_and_over(std::string_view text, size_t count) {
  return "repeat(" + sql::quote_text(text) + ", " + std::to_string(count) + ")";
}

}  // namespace

TEST_CASE("text search: PostgreSQL's answers") {
  const char* const file = "t/unit/pg/text_search.txt";
  if (const char* const psql = std::getenv("DDB_PSQL")) {
    std::vector<Answer> asked = read_answers(file);
    const char* const count = std::getenv("DDB_SEARCHES");
    Searches random{1};
    for (int left = count == nullptr ? 500 : std::stoi(count); left > 0; --left) asked.push_back({random.statement(), ""});
    write_answers(file, ask_postgres(psql, articles(), {}, std::move(asked)));
  }
  const auto answers = read_answers(file);
  REQUIRE(answers.size() > 500);
  Talk talk;
  for (const std::string& statement : articles()) REQUIRE(does(talk, statement));
  for (const Answer& one : answers) {
    CAPTURE(one.statement);
    CHECK(answer_of(talk.sql(one.statement)) == one.rows);
  }
}

TEST_CASE("text search: parameters get PostgreSQL's types") {
  Talk talk;
  for (const std::string& statement : articles()) REQUIRE(does(talk, statement));
  const auto described = [&](std::string_view text) { return talk.ask(parse("", text) + describe('S', "") + sync_point()); };
  CHECK(described("SELECT ts_rank(words, $1, $2), words FROM article WHERE words @@ to_tsquery($3, $4)") ==
        "1\nt 3615,23,3734,25\nT ts_rank:700,words:3614\nZ I\n");
  CHECK(described("SELECT ts_headline($1, $2::tsquery, $3), lang FROM article WHERE body @@ $4 AND title % $5") ==
        "1\nt 25,3615,25,25,25\nT ts_headline:25,lang:3734\nZ I\n");
}

TEST_CASE("text search: binary values are those of PostgreSQL") {
  using namespace std::string_literals;
  Talk talk;
  const auto echo = [&](const std::string& type, const Bytes& value, Format in, Format out) {
    return answer_of(talk.ask(parse("", "SELECT $1::" + type) + bound("", "", {value}, in, out) + execute("") + sync_point()));
  };
  const std::vector<std::array<std::string, 3>> values{
      {"tsvector", "'a':1A,300 'bc'", "\0\0\0\2a\0\0\2\xc0\1\1\x2c"s + "bc\0\0\0"s},
      {"tsquery", "!'a':*B & 'b' <2> 'c'", "\0\0\0\6\2\2\2\4\0\2\1\0\0c\0\1\0\0b\0\2\1\1\4\1a\0"s},
      {"regconfig", "simple", "\0\0\x0e\xa4"s}};
  for (const auto& [type, text, bytes] : values) {
    CHECK(echo(type, text, Format::text, Format::binary) == bytes + "\n");
    CHECK(echo(type, bytes, Format::binary, Format::text) == text + "\n");
    for (size_t size = 0; size < bytes.size(); ++size)
      CHECK(echo(type, bytes.substr(0, size), Format::binary, Format::text) == "ERROR 22P03\n");
  }
  CHECK(echo("tsquery", "\0\0\0\2\2\2\1\0\0a\0"s, Format::binary, Format::text) == "ERROR 22P03\n");  // & with one operand
}

TEST_CASE("text search: what is missing is named") {
  Talk talk;
  REQUIRE(does(talk, "CREATE TABLE t (body text, data jsonb, v tsvector)"));
  CHECK(rows(talk, "SELECT to_tsvector('czech', 'domy')").contains("text search configuration \"czech\" does not exist"));
  CHECK(rows(talk, "SET default_text_search_config = czech").starts_with("E 22023"));
  CHECK(rows(talk, "SELECT v < v FROM t").starts_with("E 0A000 the order of tsvector"));
  CHECK(rows(talk, "SELECT v FROM t ORDER BY v").starts_with("E 0A000"));
  CHECK(rows(talk, "SELECT ts_debug('a')").starts_with("E 0A000 function ts_debug"));
  CHECK(rows(talk, "CREATE TEXT SEARCH CONFIGURATION mine (COPY = english)").starts_with("E 0A000 CREATE TEXT SEARCH"));
  CHECK(rows(talk, "CREATE INDEX ON t USING gin (to_tsvector(body))").starts_with("E 42P17"));
  CHECK(rows(talk, "CREATE INDEX ON t USING gin (to_tsvector(data))").starts_with("E 42P17"));
}

TEST_CASE("text search: large texts and queries are answered or refused") {
  Talk talk;
  CHECK(rows(talk, "SELECT to_tsvector('a1 ' || " + over_and_over("x", 60'000) + " || ' b1')") == "'a1':1 'b1':2");
  CHECK(rows(talk, "SELECT 'w'::tsvector @@ to_tsquery(" + over_and_over("(x|", 5000) + " || 'w' || " + over_and_over(")", 5000) +
                       ")") == "t");
  CHECK(rows(talk, "SELECT plainto_tsquery(" + over_and_over("w ", 20'000) + ")").starts_with("E 54000 tsquery is too large"));
  CHECK(rows(talk, "SELECT " + over_and_over("(", 40'000) + "::tsquery").starts_with("E 54000 tsquery is too large"));
  CHECK(rows(talk, "SELECT to_tsvector(" + over_and_over("a@", 1000) + ")").starts_with("E 54001 text is too complex"));
  CHECK(rows(talk, "SELECT to_tsvector(string_agg(i || repeat('x', 2000), ' ')) FROM generate_series(1, 600) i")
            .starts_with("E 54000 string is too long for tsvector"));
}

TEST_CASE("text search: other clients write to a table with a generated tsvector") {
  Talk talk;
  for (const std::string& statement : articles()) REQUIRE(does(talk, statement));
  auto session = sql::Session::open(talk.memory.kv, *talk.memory.catalog, {});
  REQUIRE(session);
  REQUIRE((*session)->execute("INSERT INTO article (id, title) VALUES (5, 'Stars')"));
  CHECK(rows(talk, "SELECT words FROM article WHERE id = 5") == "'5':2 'star':1A");
}
