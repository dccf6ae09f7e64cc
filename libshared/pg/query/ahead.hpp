// Statements that call a user's function that may write.
//
// The function cannot change the schema while SQLite has a cursor open. So pg_ahead() marks what PostgreSQL is certain to compute, and only
// once, for the session to compute it before the rest: functions in FROM, and the subqueries of a SELECT without FROM.
// Other calls that run once, if at all, are marked so that the statement stops when it comes to them (RT5).
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

class CallPlan {
 public:
  explicit CallPlan(Writers& all);

  /// Returns what goes before the second argument of pg_call(). `is_free`: the call takes no columns.
  std::string mark_of(const Node& call, const Callee& callee, bool is_free) const;
  /// Wraps a call in FROM that reads no other source, so that it does not run for each row of a join.
  std::string once_in_from(const Node& call, const std::string& sql);
  /// Call it before the statement is written.
  void plan_calls(const Node& statement);
  /// Marks a subquery or a condition for which runs_ahead() holds. One with a call stays, so that calls keep their order.
  Value ahead(Value value) const;
  /// Returns what FROM has in place of the name `stored`. A temporary table has no snapshot, so the statement reads a copy
  /// if one of its functions may write there (RT1).
  std::string unchanging(const sql::Table& table, std::string stored) const;
  /// True if the statement may call a user's function that may write.
  bool has_volatile_calls() const { return !volatile_calls_.empty(); }
  /// True if the node is computed before the statement.
  bool runs_ahead(const Node& node) const { return ahead_.contains(&node); }

 private:
  void add_marked_calls(const Node& node, bool runs_once);
  void add_volatile_calls(const Node& node);
  void add_gates(const Node& condition, std::vector<Value>& gates);

  const Context& context_;
  ExpressionWriter& expressions_;
  UserCallWriter& user_calls_;
  VariableResolver& variables_;

  std::vector<Callee> volatile_calls_;     // the users' functions that the statement may call, and that may write
  const Node* where_ = nullptr;            // of the statement itself
  std::set<const Node*> ahead_;            // what is computed before the statement
  std::map<const Node*, int64_t> marked_;  // the calls that it may stop for, with their numbers (RT5)
};

}  // namespace ddb::pg::queries
