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
  /// Completes what begin_locking() has returned, once the query is written. `rows`: its FROM and WHERE.
  void finish_locking(LockingQuery query, const Node& node, const Select& select, const std::string& rows, Scope* outer);
  /// Call it for each table or view in FROM. Locking it takes the right to update it.
  void note_relation(const Node& relation, const std::string& stored);
  /// Call it once, after the whole statement.
  void add_locks_to(Written& statement);

 private:
  const Context& context_;
  ComplexityLimits& limits_;
  SelectWriter& selects_;
  ReturningWriter& returning_;
  ExpressionWriter& expressions_;
  VolatilityGuard& volatility_;
  WithWriter& with_;

  env::LockMode lock_mode_ = env::LockMode::none;
  std::vector<const Node*> locked_sources_;  // names in FROM that a locking clause applies to
  std::vector<std::string> locked_;          // as Written::locked
  bool minds_locks_ = false;
  std::vector<LockingQuery> locking_;
  size_t lock_marks_ = 0;
};

}  // namespace ddb::pg::queries
