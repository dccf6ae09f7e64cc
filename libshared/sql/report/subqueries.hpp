// Makes subqueries part of the join graph around them (RP6).
//
//   EXISTS (SELECT ... WHERE i.a = o.a)      a semi join; under NOT an anti join; elsewhere than in WHERE's AND a mark join
//   o.a IN (SELECT i.a ...)                  likewise
//   (SELECT sum(i.b) ... WHERE i.a = o.a)    a left join with the sums by i.a
#pragma once

#include <vector>

#include "sql/report/scope.hpp"

namespace ddb::sql::report {

/// A query whose rows are those of a join graph.
struct Derived {
  JoinGraph graph{};
  std::vector<Compiled> results{};  // one that has failed matters only if it is read
};

/// Fails for a query that has several arms, windows, an order or a limit. `outer`: as for Scope.
Planned<Derived> bind_derived(Planning& planning, const SyntaxNode& query, const Scope* outer);
/// Fails unless the query is a closed UNION ALL of such SELECTs.
Planned<Derived> bind_union_all(Planning& planning, const SyntaxNode& query);

/// Returns the subquery of EXISTS or IN, or the node itself if it is one; otherwise nullptr.
const SyntaxNode* subquery_of(const SyntaxNode& node);
/// Adds the semi or anti join for one operand of WHERE's AND. False: it cannot be one.
bool add_semi_join(Scope& scope, const SyntaxNode& condition);
/// Adds the join for a node that has a subquery_of(), and returns the node's value.
Compiled join_subquery(Scope& scope, const SyntaxNode& node);

}  // namespace ddb::sql::report
