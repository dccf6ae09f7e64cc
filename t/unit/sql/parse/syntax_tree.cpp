// Stock SQLite judges the tree: with parentheses around each operator's node, a statement has to compile to the same program.
#include "sql/parse/syntax_tree.hpp"

#include <doctest/doctest.h>
#include <sqlite3.h>

#include <random>

#include "sql/bind/database_names.hpp"
#include "sql/bind/scopes.hpp"
#include "sql/parse/node_search.hpp"
#include "unit/sql/database.hpp"
#include "unit/sql/stock_compiler.hpp"
#include "unit/support/skip.hpp"

using namespace ddb::sql;

namespace {

void print_node(const ParsedStatement& s, const SyntaxNode& node, std::string& out) {
  const bool is_operator = node.kind >= NodeKind::unary;
  if (is_operator) out += "( ";
  size_t token = node.span.first;
  for (const SyntaxNode* const child : node.children) {
    while (token < child->span.first) (out += s.at(token++)) += ' ';
    print_node(s, *child, out);
    token = child->span.last;
  }
  while (token < node.span.last) (out += s.at(token++)) += ' ';
  if (is_operator) out += ") ";
}

std::string printed_from_tree(std::string_view sql) {
  const ParsedStatement s = parse_statement(sql);
  std::string out;
  if (const SyntaxTree tree{s}; tree.root() != nullptr) print_node(s, *tree.root(), out);
  return out;
}

/// False: SQLite refuses the statement.
bool compiles_alike(ddb::test::StockCompiler& stock, const std::string& sql) {
  const std::string printed = printed_from_tree(sql);
  const auto wanted = stock.program(sql);
  if (!wanted) return false;
  const bool is_same = stock.program(printed) == wanted;
  const bool is_too_deep = std::string_view{sqlite3_errmsg(stock.db())} == "parser stack overflow";
  REQUIRE_MESSAGE((is_same || is_too_deep), (sql + "\nbecame " + printed));
  return true;
}

const std::vector<std::string> statement_forms{
    "SELECT a + b * - c || 'x' COLLATE nocase < 1 << 2 = NOT b OR a NOT BETWEEN b AND c AND ~ c NOT NULL FROM t",
    "SELECT a IS NOT DISTINCT FROM b , a NOT LIKE b ESCAPE c , a ISNULL , a IN v , a IN ( ) , a ->> ? FROM t",
    "SELECT CASE end WHEN left THEN end ELSE like END end , CAST ( a AS big int ( 1 , 2 ) ) window , abs ( a ) over FROM t",
    ("SELECT DISTINCT t . * , 'u' . x filter FROM main . t NOT INDEXED NATURAL LEFT OUTER JOIN ( u INDEXED BY i , v w ) LIMIT 1 "
     ", "
     "2"),
    "SELECT * FROM t JOIN t AS o USING ( a ) CROSS JOIN json_each ( o . b ) ON ( t . b , 1 ) IN ( VALUES ( 1 , 2 ) )",
    ("SELECT sum ( a ) FILTER ( WHERE b ) OVER ( w ORDER BY c ROWS BETWEEN 1 PRECEDING AND CURRENT ROW EXCLUDE TIES ) FROM t "
     "WINDOW w AS ( PARTITION BY b )"),
    ("WITH RECURSIVE r ( n ) AS NOT MATERIALIZED ( VALUES ( 1 ) UNION ALL SELECT n FROM r ) SELECT count ( * ) FROM r GROUP BY n "
     "HAVING n ORDER BY 1 DESC NULLS LAST"),
    ("INSERT OR FAIL INTO t AS o ( a ) SELECT x FROM u WHERE 1 ON CONFLICT ( a ) WHERE b DO UPDATE SET ( b , c ) = ( 1 , 2 ) "
     "WHERE c ON CONFLICT DO NOTHING RETURNING * , a z"),
    "WITH w AS ( SELECT 1 ) UPDATE OR IGNORE t SET a = b = c , b = 2 FROM u WHERE NOT EXISTS ( SELECT * FROM w )",
    "REPLACE INTO t DEFAULT VALUES",
    "CREATE TEMP VIEW IF NOT EXISTS w ( n ) AS SELECT a - b - c FROM t",
    "CREATE TABLE n ( a DEFAULT ( 1 + 2 ) CHECK ( a > 0 ) , b AS ( a * 2 ) )",
    ("CREATE TRIGGER g AFTER UPDATE OF a ON t FOR EACH ROW WHEN new . a BEGIN DELETE FROM u WHERE x ; SELECT RAISE ( ABORT , "
     "'no' "
     ") ; END")};

}  // namespace

TEST_CASE("the tree has SQLite's structure for each form, and for each random variant of it that SQLite accepts") {
  ddb::test::StockCompiler stock;
  stock.run("CREATE TABLE t (a UNIQUE, b, c, end, left, like); CREATE TABLE u (x); CREATE INDEX i ON u (x); CREATE TABLE v (y)");
  std::vector<std::string> accepted = statement_forms;
  for (const std::string& sql : accepted) REQUIRE_MESSAGE(compiles_alike(stock, sql), sql);
  std::mt19937 random{1};
  const auto some_words = [&](const std::string& text) {
    const size_t first = std::min(text.find(' ', random() % text.size()), text.size());
    size_t last = first;
    for (size_t left = random() % 4; left > 0; --left) last = std::min(text.find(' ', last + 1), text.size());
    return std::pair{first, last - first};
  };
  for (int round = 0; round < 30'000; ++round) {
    std::string sql = accepted[random() % accepted.size()];
    const std::string& other = statement_forms[random() % statement_forms.size()];
    const auto [at, size] = some_words(sql);
    const auto [from, taken] = some_words(other);
    sql.replace(at, size, other, from, taken);
    const bool has_tail = sql.starts_with("CREATE T") && sql.contains("END ;");
    if (size + taken > 0 && !has_tail && compiles_alike(stock, sql)) accepted.push_back(std::move(sql));
  }
  CHECK(accepted.size() > 1000);
}

TEST_CASE("the tree has SQLite's structure for a sample of sqllogictest") {
  if (ddb::test::check_corpus(100, compiles_alike) == 0) ddb::test::report_skip("set DDB_SHARED to a directory with slt");
}

TEST_CASE("the whole sqllogictest corpus, printed from the tree" * doctest::skip()) {
  CHECK(ddb::test::check_corpus(1, compiles_alike) > 0);
}

TEST_CASE("what is nested too deeply has no tree, and a long chain has one") {
  for (const std::string_view level : {"(", "NOT ", "(SELECT ", "* FROM (SELECT ", "(WITH w AS ", "f(", "CASE "}) {
    std::string sql = "SELECT ";
    for (int i = 0; i < 100'000; ++i) sql += level;
    CHECK(printed_from_tree(sql + "1").empty());
  }
  std::string chain = "SELECT 1";
  for (int i = 0; i < 100'000; ++i) chain += " OR a AND b";
  CHECK(printed_from_tree(chain).ends_with("OR ( a AND b ) ) "));
}

TEST_CASE("a name means a part of WITH only within its scope") {
  const ParsedStatement s =
      parse_statement("SELECT (WITH a AS (SELECT * FROM t), t AS (VALUES (1)) SELECT 1 IN t FROM main.t) FROM t");
  const SyntaxTree tree{s};
  std::string found;
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.is(i, "t")) found += tree.common_table_at(i) != nullptr ? 'w' : '-';
  CHECK(found == "w-w--");
}

TEST_CASE("a qualifier means the nearest source with that label, and otherwise the changed table") {
  const ParsedStatement s = parse_statement(
      "DELETE FROM t RETURNING t.a, (SELECT t.a FROM u AS t ORDER BY t.b), (SELECT t.a, (SELECT t.a FROM t) FROM t AS u), "
      "(SELECT t.a FROM (u JOIN t), (SELECT t.a))");
  std::string found;
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.symbol(i + 1, ".")) found += source_named_at(s, i) != nullptr ? 's' : '-';
  CHECK(found == "-ss-ss-");
}

TEST_CASE("a statement is parsed once") {
  const ParsedStatement s = parse_statement("SELECT 1");
  const SyntaxTree* const tree = &s.tree();
  CHECK(&ParsedStatement{s}.tree() == tree);
}

TEST_CASE("a column, an alias, a literal or a comment is no call, relation, database or order") {
  const ParsedStatement s =
      parse_statement("SELECT changes, aux.like, 'v' /* CAST */, f(1) FROM t aux ORDER BY last, desc DESC NULLS FIRST");
  REQUIRE(calls_within(s, s.all()).size() == 1);
  CHECK(s.at(calls_within(s, s.all())[0]) == "f");
  REQUIRE(relations_within(s, s.all()).size() == 1);
  CHECK(s.at(relations_within(s, s.all())[0]) == "t");
  CHECK_FALSE(may_call(s, "changes"));
  CHECK_FALSE(may_have(s, s.all(), NodeKind::cast));
  CHECK(database_qualifiers(s).empty());
  const SyntaxNode& order = *s.tree().root()->child(NodeKind::order_by);
  CHECK_FALSE(has_nulls_last(s, order[0]));
  CHECK_FALSE(has_nulls_last(s, order[1]));
  CHECK(is_descending(s, order[1]));
}

TEST_CASE("without a tree, a statement may have whatever its words allow") {
  const ParsedStatement s = parse_statement("VACUUM INTO CAST(changes() AS text)");
  REQUIRE(s.tree().root() == nullptr);
  CHECK(may_call(s, "changes"));
  CHECK(may_have(s, s.all(), NodeKind::cast));
  CHECK_FALSE(may_have(s, s.all(), NodeKind::select));
}
