// SELECT ... FOR UPDATE and its weaker forms: see LockingQuery.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

class LockWriter {
 public:
  explicit LockWriter(Writers& all);

  /// Records the locking clauses of a query. Call it before its FROM is read.
  void note_locks(const Node& select);
  /// Writes the WHERE of a query that never waits, and so runs several times. `mark` becomes LockingQuery::volatile_mark.
  Value marked_condition(const Node& node, Scope& scope, std::string& mark);
  /// Call it after FROM. nullopt: the session locks the rows as it reads them, which may be more than the query returns.
  std::optional<LockingQuery> begin_locking(const Node& select, Scope& scope);
  /// Completes what begin_locking() has returned, once the query lacks only its LIMIT. `rows`: its FROM and WHERE.
  void finish_locking(LockingQuery query, const Node& node, Select& select, const std::string& rows, Scope* outer);
  /// How many correlated subqueries wait for a query around them that can run by itself.
  size_t unenclosed() const { return unenclosed_.size(); }
  /// Call it after each query, with that number from before it, and while its WITH is visible.
  void enclose(size_t before, const Select& select, const Scope* outer);
  /// Call it for each table or view in FROM. Locking it takes the right to update it.
  void note_relation(const Node& relation, const std::string& stored);
  /// Call it once, after the whole statement.
  void add_locks_to(Written& statement);

 private:
  void lock_correlated(LockingQuery query, const Node& node, Select& select, Scope* outer);

  const Context& context_;
  ComplexityLimits& limits_;
  SelectWriter& selects_;
  SourceWriter& sources_;
  ReturningWriter& returning_;
  ExpressionWriter& expressions_;
  VolatilityGuard& volatility_;
  WithWriter& with_;

  env::LockMode lock_mode_ = env::LockMode::none;
  std::vector<const Node*> locked_sources_;  // names in FROM that a locking clause applies to
  std::vector<std::string> locked_;          // as Written::locked
  bool minds_locks_ = false;
  std::vector<LockingQuery> locking_;
  std::vector<LockingQuery> unenclosed_;
  size_t uncorrelated_clauses_ = 0;
  size_t lock_marks_ = 0;
};

}  // namespace ddb::pg::queries
