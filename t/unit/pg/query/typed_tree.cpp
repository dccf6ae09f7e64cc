#include <doctest/doctest.h>
#include <sqlite3.h>

#include <array>
#include <memory>
#include <random>

#include "pg/query/print/printer.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/correlation.hpp"
#include "pg/query/tree/walk.hpp"
#include "sql/row/query.hpp"

namespace ddb::pg::queries {

namespace {

/// Expressions over small integers and NULL, with SQLite's meaning.
class RandomTrees {
 public:
  explicit RandomTrees(uint32_t seed) : random_{seed} {}

  Value next(int depth) {
    if (depth == 0) return below(12) == 0 ? null_value() : integer_constant(below(7) - 3);
    const Value a = next(depth - 1), b = next(below(depth)), c = next(0);
    switch (below(16)) {
      case 0: return negated(a);
      case 1: return prefixed(below(2) == 0 ? Operator::minus : Operator::bit_not, a);
      case 2: return between(b, a, c);
      case 3: return in_list(a, {b, c}, below(2) == 0);
      case 4: return case_of({}, {c, a, b});
      case 5: return collated(a, "nocase");
      case 6: return scalar_query(select_of({a}), {});
      case 7: return call("coalesce", dynamic, {a, 0, call(below(2) == 0 ? "random" : "changes", dynamic)});
      default: break;
    }
    constexpr std::array symbols{
        "OR", "AND", "=", "<>", "IS", "IS NOT", "LIKE", "NOT GLOB", "<", ">=", "&", "|", "<<", "+", "-", "*", "/", "%", "||"};
    const Operator symbol = operator_named(symbols.at(random_() % symbols.size()));
    return below(2) == 0 ? infix(a, symbol, b) : infix(b, symbol, a);
  }

 private:
  int below(int bound) { return static_cast<int>(random_() % static_cast<uint32_t>(bound)); }

  std::mt19937 random_;
};

Value fully_parenthesized(const Value& value) { return parenthesized(mapped(value, {.value = fully_parenthesized})); }

/// (SELECT read.a FROM t AS id)
Value subquery_under(const SourceId& id, const SourceId& read) {
  Select select = select_of({column_value(read, "a")});
  select.from.push_back({.id = id, .name = "t"});
  return scalar_query(select, {});
}

}  // namespace

TEST_CASE("typed tree: SQLite reads a printed expression as the tree has it") {
  sqlite3* db = nullptr;
  REQUIRE(sqlite3_open(":memory:", &db) == SQLITE_OK);
  const std::unique_ptr<sqlite3, int (*)(sqlite3*)> owner{db, sqlite3_close};
  for (uint32_t seed = 0; seed < 1000; ++seed) {
    const Value tree = RandomTrees{seed}.next(4);
    const std::string text =
        print(select_of({call("quote", oid::text, {tree}), call("quote", oid::text, {fully_parenthesized(tree)})})).sql;
    INFO(text);
    const auto query = sql::Query::prepare(db, text);
    REQUIRE((query && query->step() == SQLITE_ROW));
    CHECK(query->text(0) == query->text(1));
  }
}

TEST_CASE("typed tree: effects and equality agree with a walk, and survive a copy") {
  for (uint32_t seed = 0; seed < 500; ++seed) {
    const Value tree = RandomTrees{seed}.next(4), copy = mapped(tree, {});
    INFO(print(tree));
    CHECK(tree.varies() == any_node(tree, [](const Value& one) { return one.name == "random"; }));
    CHECK(tree.has(Trait::subquery) == any_node(tree, [](const Value& one) { return one.query != nullptr; }));
    CHECK((same(tree, copy) && copy.effects.traits == tree.effects.traits));
    Mapper renumber;
    renumber.value = [&](const Value& one) {
      return same(one, integer_constant(3)) ? integer_constant(4) : mapped(one, renumber);
    };
    const Value other = mapped(tree, renumber);
    CHECK(same(tree, other) == (print(tree) == print(other)));
  }
}

TEST_CASE("typed tree: a literal that looks like a call has no effects") {
  CHECK_FALSE(call("lower", oid::text, {"nextval('s') pg_call("}).varies());
  CHECK(exists(select_of({call("nextval", oid::int8, {"s"})})).has(Trait::write));
  CHECK_FALSE(exists(select_of({with_clauses(call("count", oid::int8))})).has(Trait::aggregate));
}

TEST_CASE("typed tree: subqueries are equal up to their own aliases") {
  CHECK(same(subquery_under("t", "t"), subquery_under("t_2", "t_2")));
  CHECK_FALSE(same(subquery_under("t", "t"), subquery_under("t_2", "u")));
  CHECK_FALSE(is_correlated(subquery_under("t", "t")));
  CHECK(is_correlated(subquery_under("t", "u")));
}

TEST_CASE("typed tree: the size of a shared subtree counts each time, and saturates") {
  Value tree = integer_constant(1);
  for (int i = 0; i < 64; ++i) tree = infix(tree, Operator::plus, tree);
  CHECK(tree.effects.size == UINT32_MAX);
}

TEST_CASE("typed tree: slots are filled when it is printed") {
  Select select = select_of({column_value("order", "a`b")});
  select.where = completed({.op = Op::slot, .number = 1});
  CHECK(print(select).sql == "SELECT `order`.`a``b`");
  select.where = conjunction({parameter_value(1), *select.where});
  const Printed filled = print(select, {{1, disjunction({parameter_value(3), 0})}});
  CHECK(filled.sql == "SELECT `order`.`a``b` WHERE ?1 AND (?3 OR 0)");
  CHECK(filled.parameters == 3);
}

}  // namespace ddb::pg::queries
