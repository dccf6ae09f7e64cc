// What all parts of the planner share while they work on one statement.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "sql/parse/node_search.hpp"
#include "sql/report/cardinality.hpp"
#include "sql/report/error_checks.hpp"
#include "sql/report/loops.hpp"
#include "sql/report/scalar_compiler.hpp"

namespace ddb::sql::report {

struct Planning {
  optimize::Rewrite& rewrite;
  Resolver& names = rewrite.names;
  const optimize::QueryFacts& facts = rewrite.facts;
  ScalarCompiler compiler;
  Cardinality cardinality;
  const Loops& loops;
  bool weighs_costs = true;
  bool has_policies = false;
  /// Plans the SELECTs within a closed node as steps of their own. Returns a query that is `head` followed by the node's text,
  /// within the WITH clauses that it needs.
  std::function<std::string(const std::string& head, const SyntaxNode& node)> detach{};
  size_t sources = 0;  // bound so far; a part of WITH counts each time that it is read
  ErrorChecks checks{cardinality};
  std::vector<const Source*> leaves{};  // that SQLite runs for a step
};

}  // namespace ddb::sql::report
