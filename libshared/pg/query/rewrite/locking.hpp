// SELECT ... FOR UPDATE and its weaker forms: see LockingQuery.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "pg/query/rewrite/rewriter.hpp"
#include "pg/query/tree/steps.hpp"

namespace ddb::pg::queries {

/// Collects the locking queries of one statement. 0A000 for a SKIP LOCKED or NOWAIT whose rows cannot be chosen first.
class LockPlan {
 public:
  /// Call it before each query. Returns what enclose() takes.
  size_t enter(const Select& bound);
  /// Call it after FROM, with the rewritten WHERE, which gets the slots. nullopt: the session locks the rows as it reads them, which may be
  /// more than the query returns.
  std::optional<LockingQuery> begin(const Rewriter& rewriter, const Select& bound, std::optional<Value>& where);
  /// Completes that, once the query lacks only its LIMIT. True: now it has that, too.
  bool finish(Rewriter& rewriter, LockingQuery query, const Select& bound, Select& select);
  /// Call it after each query, while its WITH is visible.
  void enclose(const Rewriter& rewriter, size_t entered, const Select& select);

  /// The strongest of all clauses.
  env::LockMode mode() const { return mode_; }
  /// True if one says SKIP LOCKED or NOWAIT.
  bool minds_locks() const { return minds_locks_; }
  /// False if only the chosen rows are to be locked.
  bool locks_what_it_reads() const { return unchosen_clauses_ > 0; }
  /// Returns the queries of the whole statement, inner ones before outer ones. Call it once.
  std::vector<LockingQuery> take(const Select& statement);

 private:
  void lock_correlated(Rewriter& rewriter, LockingQuery query, const Select& bound, Select& select);

  std::vector<LockingQuery> queries_;
  std::vector<LockingQuery> unenclosed_;  // correlated ones, which wait for a query around them that can run by itself
  env::LockMode mode_ = env::LockMode::none;
  bool minds_locks_ = false;
  bool reads_one_table_ = false;  // the statement is a query with a locking clause, and has no other source
  bool has_entered_ = false;
  size_t unchosen_clauses_ = 0;  // whose rows are not chosen first
  int32_t slots_ = 0;
};

/// Sets From::checks_policies in a bound statement, and appends the stored tables and views that it locks to `locked`.
Select with_locked_relations(const Select& statement, const sql::Schema& schema, std::vector<std::string>& locked);

}  // namespace ddb::pg::queries
