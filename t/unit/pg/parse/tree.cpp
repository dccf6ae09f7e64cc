#include "pg/parse/tree.hpp"

#include <doctest/doctest.h>

#include <string>

#include "pg/parse/newer_grammar.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

std::string chain_of(std::string_view start, std::string_view link, size_t count) {
  std::string out{start};
  for (size_t i = 0; i < count; ++i) out += link;
  return out;
}

}  // namespace

TEST_CASE("parse: a tree has PostgreSQL's nodes, and their places") {
  const auto tree = Tree::of("SELECT a.\"B\" + 1 AS n FROM t");
  REQUIRE(tree);
  const Node& item = tree->root()["targetList"].at(0);
  CHECK(tree->root().is("SelectStmt"));
  CHECK(item["name"].text() == "n");
  CHECK(item["val"]["name"].back().text() == "+");
  CHECK(item["val"].offset() == 13);
  CHECK(item["val"]["lexpr"]["fields"].at(1).text() == "B");
  CHECK(!tree->root()["whereClause"]);
  CHECK(!tree->root()["whereClause"]["args"].at(3));
}

TEST_CASE("parse: constants keep their values") {
  const auto tree = Tree::of("SELECT 0, -7, - /* 3 */ (12), - - 5, -1.50, E'\\t\\x01\"\\\\é<', '', false, true");
  REQUIRE(tree);
  std::string all;
  for (const Node& item : tree->root()["targetList"]) (all += item["val"].at(0).text()) += '|';
  CHECK(all == "0|-7|-12|5|-1.50|\t\x01\"\\é<|||true|");
}

TEST_CASE("parse: a member that nobody has read is named") {
  const auto tree = Tree::of("SELECT FROM t TABLESAMPLE system (1)");
  REQUIRE(tree);
  (void)tree->root()["op"], (void)tree->root()["limitOption"];
  CHECK(tree->root().unread() == "fromClause");
  (void)tree->root()["fromClause"].at(0)["relation"]["relname"];
  CHECK(tree->root().unread() == "method");
  tree->root().skip();
  CHECK(tree->root().unread().empty());
}

TEST_CASE("parse: an error has its place in bytes") {
  const auto tree = Tree::of("SELECT 'äö' FROM WHERE");
  REQUIRE(!tree);
  CHECK(tree.error().sqlstate == "42601");
  CHECK(tree.error().error.message == "syntax error at or near \"WHERE\"");
  CHECK(tree.error().position->offset == 19);
  CHECK(!Tree::of("SELECT 1; SELECT 2"));
  CHECK(!Tree::of(""));
}

TEST_CASE("parse: a statement that is too deep or too long is refused, and a wide one is not") {
  for (const std::string& text : {chain_of("SELECT 1", "+1", 200'000), chain_of("SELECT 1", "::a", 100'000),
                                  chain_of("SELECT 1", " UNION SELECT 1", 50'000), chain_of("SELECT ", "(", 50'000),
                                  chain_of("SELECT ", "NOT ", 5'000) + "true", chain_of("SELECT 1", ",1", 600'000)}) {
    const auto tree = Tree::of(text);
    REQUIRE(!tree);
    CHECK(tree.error().sqlstate == "54001");
  }
  CHECK(Tree::of(chain_of("SELECT true", " OR a = 1", 20'000)));
  CHECK(Tree::of(chain_of("SELECT '", "a,", 2'000'000) + "'"));
}

TEST_CASE("parse: keywords of later versions are names, with any libpg_query") {
  const auto tree = Tree::of("SELECT JSON_array(1, NULL), 'json'::json, json_value(a), \"JSON\" FROM system_user");
  REQUIRE(tree);
  const Node& items = tree->root()["targetList"];
  CHECK(items.at(0)["val"]["funcname"].at(0).text() == "json_array");
  CHECK(items.at(1)["val"]["typeName"]["names"].at(0).text() == "json");
  CHECK(items.at(1)["val"]["arg"]["sval"].text() == "json");
  CHECK(items.at(2)["val"].offset() == 42);
  CHECK(items.at(3)["val"]["fields"].at(0).text() == "JSON");
  CHECK(tree->root()["fromClause"].at(0)["relname"].text() == "system_user");

  const auto wrong = Tree::of("SELECT json a json");
  REQUIRE(!wrong);
  CHECK(wrong.error().error.message == "syntax error at or near \"json\"");
  CHECK(wrong.error().position->offset == 14);
}

TEST_CASE("parse: masks cover newer keywords and numbers, and come off again") {
  const std::string statement = "SELECT json, 0x1f, 1_000, 1e3, 'json é', jsonb -- json";
  std::string text = statement;
  CHECK(mask_newer_tokens(text));
  CHECK(text == "SELECT \370son, 0\3731f, 1\376000, 1e3, 'json é', jsonb -- json");
  unmask(text.data());
  CHECK(text == statement);
}

TEST_CASE("parse: strings and pairs of words are those of PostgreSQL 15, with any libpg_query") {
  const auto tree = Tree::of("SELECT E'a\\vb\\\\v'\n'\\v', '\\v', 1::time without /* a */ time zone");
  REQUIRE(tree);
  const Node& items = tree->root()["targetList"];
  CHECK(items.at(0)["val"]["sval"].text() == "avb\\vv");
  CHECK(items.at(1)["val"]["sval"].text() == "\\v");
  CHECK(items.at(1)["val"].offset() == 24);
}

TEST_CASE("parse: the clauses of MERGE say whether they are for matched rows, with any libpg_query") {
  const auto tree = Tree::of("MERGE INTO t USING s ON true WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN DO NOTHING");
  REQUIRE(tree);
  const Node& clauses = tree->root()["mergeWhenClauses"];
  CHECK(clauses.at(0)["matched"].text() == "true");
  CHECK(!clauses.at(1)["matched"]);
  CHECK(!clauses.at(0)["matchKind"]);
  CHECK(!clauses.at(1)["matchKind"]);
}

TEST_CASE("parse: a long name of letters beyond ASCII stays whole") {
  const std::string name = chain_of("", "é", 40);
  const auto tree = Tree::of("TABLE " + name);
  REQUIRE(tree);
  CHECK(tree->root()["fromClause"].at(0)["relname"].text() == name);
}
