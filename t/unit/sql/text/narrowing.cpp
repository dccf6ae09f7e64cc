// Token indexes on ordinary tables: the same rows as without, and fewer read.
#include <fmt/format.h>

#include "sql/text/candidates.hpp"
#include "unit/sql/database.hpp"
#include "unit/sql/text/random_text.hpp"

using namespace ddb;
using namespace ddb::test;

namespace {

constexpr const char* trigram_index = "CREATE INDEX words ON t(a /* declared: USING gin (gin_trgm_ops) */)";

std::string described(const std::optional<sql::TextQuery>& query) {
  if (!query) return "anything";
  if (query->children.empty()) return query->phrases[0].terms[0].token + (query->phrases[0].terms[0].prefix ? "*" : "");
  std::string text = query->kind == sql::TextQuery::Kind::all ? "all(" : "any(";
  for (const sql::TextQuery& child : query->children) text += described(child) + (&child == &query->children.back() ? ")" : " ");
  return text;
}

}  // namespace

TEST_CASE("a trigram index leaves every answer as it is") {
  RandomText text{1};
  Database database;
  const auto session = database.session();
  Stock stock;
  const auto same = [&](const std::string& sql) {
    CAPTURE(sql);
    REQUIRE(run(*session, sql) == stock.run(sql));
  };
  const auto insert = [&] { same(fmt::format("REPLACE INTO t VALUES ('k{}', {}, 0)", text.below(80), text.value())); };
  same("CREATE TABLE t(k TEXT PRIMARY KEY, a TEXT, n INTEGER)");
  for (int i = 0; i < 40; ++i) insert();
  same(trigram_index);
  for (int i = 0; i < 300; ++i) {
    const std::string words = text.word() + std::array{"", " ", "%", "_", "?", "[a-z]", "[]x]", "\\"}[text.below(8)] +
                              (text.chance(50) ? text.word() : "");
    const std::string condition = text.chance(50) ? "a LIKE '%' || " + sql::quote_text(words) + " || '%'"
                                                  : "t.a GLOB " + sql::quote_text("*" + words + "*");
    same(fmt::format("SELECT k FROM t WHERE {} ORDER BY k {}", condition, text.chance(50) ? "DESC" : ""));
    same(fmt::format("SELECT count(*) FROM t WHERE k > 'k3' AND ({} OR n = 1)", condition));
    same(fmt::format("SELECT count(*) FROM t WHERE NOT ({})", condition));
    same(fmt::format("SELECT count(*), count(t.k) FROM (SELECT 1) LEFT JOIN t ON {}", condition));
    if (text.chance(20)) same(fmt::format("UPDATE t SET n = n + 1, a = {} WHERE {} AND k LIKE '%1'", text.value(), condition));
    insert();
  }
  same("REINDEX words");
  same("PRAGMA integrity_check");
}

TEST_CASE("a trigram index spares the rows that lack a pattern's trigrams") {
  Database database;
  const auto session = database.session();
  script(*session, "CREATE TABLE t(a TEXT); INSERT INTO t SELECT 'item ' || value FROM generate_series(1, 2000);" +
                       std::string{trigram_index});
  for (const char* sql : {"SELECT a FROM t WHERE a LIKE '%1234%'", "DELETE FROM t WHERE a GLOB '*1234' RETURNING a"}) {
    database.kv.reset_counters();
    CHECK(run(*session, sql) == "item 1234\n");
    CHECK(database.kv.counters().rows < 40);
  }
  CHECK(run(*session, "EXPLAIN QUERY PLAN SELECT * FROM t WHERE a LIKE '%x%'").contains("among words"));
}

TEST_CASE("what a tsquery needs of a row") {
  const auto needs = [](std::string_view query) { return described(sql::candidates_of_tsquery(query)); };
  CHECK(needs("'a' & ( 'b':*AB | 'it''s' ) <2> 'c\\\\d'") == "all(a all(any(b* it's) c\\d))");
  CHECK(needs("'a' & !( 'b' | 'c' )") == "a");
  CHECK(needs("'a' | !'b'") == "anything");
  CHECK(needs("'a' | 'b' & 'c'") == "any(a all(b c))");
  CHECK(needs("") == "anything");
  CHECK(needs("'a' & ( 'b'") == "anything");
}
