// The parser judges the trees that passes make: their text must parse to the same tokens and nodes.
#include "sql/tree/replacements.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <array>
#include <random>

#include "sql/parse/node_search.hpp"
#include "sql/parse/parse_counts.hpp"
#include "sql/tree/build.hpp"
#include "sql/tree/parameters.hpp"
#include "sql/tree/pattern.hpp"
#include "unit/sql/tree/judged_trees.hpp"

namespace ddb::sql::replacement_tests {

using namespace build;

/// All fields of the statement's tokens and nodes.
std::string described(const ParsedStatement& s) {
  std::string out = fmt::format("{} {} {}\n", s.head.tag, s.head.explained, s.head.dml.where.first);
  for (const Token& token : s.tokens) out += fmt::format("{}@{}+{} ", std::to_underlying(token.kind), token.offset, token.size);
  for (const SyntaxNode& node : s.tree().nodes())
    out += fmt::format("\n{} {} [{} {}) token {} children {} join {}{}{}{} with {} parent {}", std::to_underlying(node.kind),
                       std::to_underlying(node.loosest), node.span.first, node.span.last, node.token, node.children.size(),
                       node.keeps_left, node.keeps_right, node.is_natural, node.is_cross, node.common_table != nullptr,
                       node.parent != nullptr ? node.parent->span.first : 0);
  return out;
}

/// Returns the text.
std::string checked(const StatementPtr& made) {
  INFO(made->text);
  REQUIRE(described(*made) == described(parse_statement(made->text)));
  return std::string{made->text};
}

class RandomSubtrees {
 public:
  explicit RandomSubtrees(uint64_t seed) : random_{seed} {}

  size_t below(size_t end) { return random_() % end; }

  Subtree expression(int depth) {
    if (depth == 0)
      return Subtrees{null(), integer(-7), integer(3), text("it's"), parameter(2), column("t", "a b"), column({}, "x")}[below(7)];
    const auto next = [&] { return expression(static_cast<int>(below(static_cast<size_t>(depth)))); };
    switch (below(12)) {
      case 0: return prefix(std::array{"-", "+", "NOT"}[below(3)], next());
      case 1: return infix(next(), std::array{"=", "IS", "<=", "-", "/"}[below(5)], next());
      case 2: return between(next(), next(), next());
      case 3: return in(next(), below(2) == 0 ? row({next(), next()}) : subquery(select(depth - 1)));
      case 4: return collate(next(), "nocase");
      case 5: return all_of({next(), next(), next()});
      case 6: return any_of({next(), next()});
      case 7: return call(below(2) == 0 ? "f" : "$prefix", {next(), next()});
      case 8: return case_when(next(), next());
      case 9: return exists(select(depth - 1));
      case 10: return call_on_rows("count");
      default: return subquery(select(depth - 1));
    }
  }

  Subtree select(int depth) {
    Select all{.results = {expression(depth), result(expression(0), "r"), star()}};
    if (below(2) == 0) all.from = depth > 0 ? from(subquery(select(0)), "q") : from(table("t"));
    if (below(2) == 0) all.where = expression(depth);
    if (below(2) == 0) all.group_by = {expression(0), expression(0)}, all.having = expression(0);
    if (below(2) == 0) all.order_by = {expression(0), sort_term(expression(0), true, true)};
    if (below(2) == 0) all.limit = expression(0), all.offset = expression(0);
    return query(std::move(all));
  }

 private:
  std::mt19937_64 random_;
};

TEST_CASE("tree: random subtrees are laid out as their text is parsed") {
  RandomSubtrees subtrees{1};
  for (int i = 0; i < 500; ++i) checked(lay_out(subtrees.select(3)));
}

TEST_CASE("tree: any expression can give way to any subtree, also in the statement that results") {
  RandomSubtrees subtrees{2};
  for (const char* const sql : {"EXPLAIN QUERY PLAN SELECT DISTINCT a+b*-c||'x'COLLATE nocase,NOT(a)AND(b)OR c BETWEEN 1-2 AND 3 "
                                "FROM t -- line\n WHERE(a)",
                                "WITH r(n)AS(VALUES(1)UNION ALL SELECT n+1 FROM r)SELECT CASE n WHEN 1 THEN 2 END x FROM r "
                                "NATURAL LEFT JOIN main.f(n)LIMIT 1,2",
                                "SELECT sum(a)FILTER(WHERE b)OVER(ORDER BY c),CAST(a AS decimal(1,2))FROM t CROSS JOIN(u JOIN v "
                                "ON u.a ISNULL)ORDER BY 1 DESC",
                                "UPDATE t SET a=a IN(1,2),(b,c)=(SELECT 1,2)FROM u WHERE a LIKE b ESCAPE c RETURNING a",
                                "INSERT INTO t VALUES(1,2)ON CONFLICT(a)DO UPDATE SET b=excluded.b WHERE b IS NOT NULL"}) {
    for (int round = 0; round < 60; ++round) {
      StatementPtr s = parse_owned(sql);
      for (int pass = 0; pass < 3; ++pass) {
        Replacements changes{*s};
        for (const SyntaxNode& node : s->tree().nodes()) {
          const bool is_leaf = node.is(NodeKind::column) || node.is(NodeKind::literal);
          if (is_leaf && subtrees.below(6) == 0) changes.replace(node, subtrees.expression(static_cast<int>(subtrees.below(2))));
        }
        s = changes.statement();
        checked(s);
      }
    }
  }
}

TEST_CASE("tree: clauses, results and aliases come and go, and what is untouched keeps its spelling") {
  const StatementPtr s = parse_owned("SELECT a  +  1 /* one */, *, max(b) FROM v WHERE a OR b GROUP BY a HAVING b");
  const SyntaxNode &select = (*s->tree().root())[0], &results = select[0], &source = select[1][0];
  const ParseCounts before = parse_counts;
  Replacements changes{*s};
  changes.add_alias(results[0], "next");
  changes.replace_by_list(results[1], {result(column("v", "a")), result(column("v", "b"))});
  changes.rename_function(results[2][0], "min");
  changes.add_behind(results[2], result(integer(-1)));
  changes.replace(source[0], subquery(query({.results = {star()}, .from = from(table("t"))})));
  changes.add_alias(source, "v");
  changes.add_condition(select, column({}, "c"), true);
  changes.remove(*select.child(NodeKind::group_by));
  changes.remove(*select.child(NodeKind::having));
  const StatementPtr made = changes.statement();
  CHECK(parse_counts.lexer_runs == before.lexer_runs);
  CHECK(parse_counts.syntax_trees == before.syntax_trees);
  CHECK(checked(made) == R"(SELECT a  +  1 AS "next" /* one */, "v"."a", "v"."b", min(b), -1 FROM (SELECT * FROM "t") AS "v")"
                         R"( WHERE "c" AND (a OR b))");
}

TEST_CASE("tree: a SELECT without WHERE gets one before its other clauses") {
  const StatementPtr s = parse_owned("SELECT a FROM t GROUP BY a");
  const Subtree hole = null();
  Replacements changes{*s};
  changes.add_condition((*s->tree().root())[0], hole);
  CHECK(checked(changes.statement()) == "SELECT a FROM t WHERE NULL GROUP BY a");
  CHECK(print_around(changes.of(*s->tree().root()), hole)->second == "  GROUP BY a");
  CHECK_FALSE(print_around(all_of({hole, hole}), hole));
  CHECK_FALSE(print_around(null(), hole));
}

TEST_CASE("tree: a wrapper sees the changes below its node, also later ones") {
  const StatementPtr s = parse_owned("SELECT a+b FROM t WHERE c AND d");
  const SyntaxNode &select = (*s->tree().root())[0], &sum = select[0][0][0], &both = select[2][0];
  Replacements changes{*s};
  changes.wrap(sum, opaque);
  changes.wrap(sum, [](const Subtree& own) { return call("f", {own, own}); });
  changes.rename(sum[0].token, "x");
  changes.wrap(both[1], [](const Subtree& own) { return all_of({own, integer(1)}); });
  CHECK(checked(changes.statement()) == R"(SELECT f(+("x"+b), +("x"+b)) FROM t WHERE c AND d AND 1)");
}

TEST_CASE("tree: a pattern takes operands, lists, tables and names") {
  const Subtree either = any_of({integer(1), integer(2)});
  CHECK(checked(lay_out(fill<"_1 * 2 + f(_1)">(either))) == "(1 OR 2) * 2 + f(1 OR 2)");
  CHECK(checked(lay_out(fill<"SELECT _1, 0 FROM _2 AS _3">(Subtrees{either, star()}, subquery(fill<"VALUES (1)">()),
                                                           build::quoted("x\"")))) ==
        R"(SELECT 1 OR 2, *, 0 FROM (VALUES (1)) AS "x""")");
  const uint64_t runs = parse_counts.lexer_runs;
  (void)fill<"_1 * 2 + f(_1)">(null());
  CHECK(parse_counts.lexer_runs == runs);
}

TEST_CASE("tree: an offset in the changed text leads back to the written one") {
  const StatementPtr s = parse_owned("EXPLAIN  SELECT a,  nope FROM t /* end */;");
  const SyntaxNode& select = (*s->tree().root())[0];
  Replacements changes{*s};
  changes.wrap(select[0][0][0], [](const Subtree& own) { return call("a_long_name", {own}); });
  changes.rename(select[1][0][0].token, "stage");
  const std::string text{changes.statement()->text};
  CHECK(text == R"(EXPLAIN SELECT a_long_name(a),  nope FROM "stage" /* end */)");
  CHECK(changes.written_offset(text.find("a_long")) == s->text.find("a,"));
  CHECK(changes.written_offset(text.find("nope")) == s->text.find("nope"));
  CHECK(changes.written_offset(text.find("tage")) == s->text.find("t /*"));
}

TEST_CASE("tree: the parser gives up on a tree that is too high for the passes") {
  std::string sum = "1";
  for (int i = 0; i < 900; ++i) sum += "+1";
  CHECK(parse_owned(sum)->tree().root() != nullptr);
  CHECK(parse_owned(fmt::format("(({0})+{0})+{0}", sum))->tree().root() == nullptr);
}

TEST_CASE("tree: parameters get the numbers that SQLite gives them") {
  CHECK(checked(with_numbered_parameters(parse_owned("SELECT ?, :a, ?5, ?, :a"))) == "SELECT ?1, ?2, ?5, ?6, ?2");
  const StatementPtr numbered = parse_owned("SELECT ?2, ?1");
  CHECK(with_numbered_parameters(numbered) == numbered);
}

}  // namespace ddb::sql::replacement_tests
