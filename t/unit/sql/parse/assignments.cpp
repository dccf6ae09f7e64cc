#include "sql/parse/assignments.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

using namespace ddb::sql;

TEST_CASE("SET has a value for each column, or one query for several") {
  const ParsedStatement s =
      parse_statement("UPDATE t SET a == f(1, 2), ([b], c) = ((3, 4)), (d, e) = ((VALUES (5, 6))), (f, g) = (7), h =");
  std::string found;
  for (const SetTerm& term : set_terms(s, s.head.dml.set)) {
    found += fmt::format("{}:{}", fmt::join(term.columns, ""), s.cut(term.query));
    for (const TokenSpan part : term.parts) found += fmt::format("<{}>", s.cut(part));
  }
  CHECK(found == "a:<f(1, 2)>bc:<3><4>de:(VALUES (5, 6))");
}

TEST_CASE("an upsert has its clauses, also with columns that are named like its keywords") {
  const ParsedStatement s = parse_statement(
      "INSERT INTO t VALUES (1) ON CONFLICT (a) WHERE do DO NOTHING ON CONFLICT DO UPDATE SET conflict = 1 WHERE b RETURNING a");
  std::string found;
  for (const UpsertClause& one : upsert_clauses(s, s.head.dml))
    found += fmt::format("{}|{}|{}|{};", s.cut(one.key), s.at(one.action), s.cut(one.set), s.cut(one.where));
  CHECK(found == "(a) WHERE do|NOTHING||;|UPDATE|conflict = 1|b;");
}
