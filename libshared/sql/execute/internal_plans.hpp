// The plans of statements that the executor writes itself. No privileges are checked for them.
#pragma once

#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "sql/execute/planner.hpp"
#include "sql/read/read_table.hpp"
#include "sql/tree/printed_statement.hpp"

namespace ddb::sql {

/// A bounded cache, for one version of the schema.
class InternalPlans {
 public:
  InternalPlans(sqlite3* db, Planner& planner, ReadTables& tables) : db_{db}, planner_{planner}, tables_{tables} {}

  /// Returns a plan that is not running. `whole`: false if it writes one row of a RowChange. Errors have no position.
  SqlResult<std::shared_ptr<Plan>> of(const std::string& sql, bool whole = false);
  /// As the function above, but it plans from the tree if the statement still has one, and then calls drop_tree().
  SqlResult<std::shared_ptr<Plan>> of(const PrintedStatement& statement, bool whole = false);
  /// Returns the plan of a foreign key's action on the child's stage. `within`: another change is running, so the stage also has rows
  /// that must stay as they are.
  Result<std::shared_ptr<Plan>> of_action(const ForeignKeyChecks::Change& change, bool within);
  size_t size() const { return statements_.size() + actions_.size(); }
  void clear() { statements_.clear(), actions_.clear(); }

 private:
  static constexpr size_t plans_max = 256;  // of each kind

  std::shared_ptr<Plan> find_idle(const std::string& sql) const;
  SqlResult<std::shared_ptr<Plan>> make(const ParsedStatement& s, bool whole);

  sqlite3* const db_;
  Planner& planner_;
  ReadTables& tables_;
  std::unordered_map<std::string, std::vector<std::shared_ptr<Plan>>> statements_;  // by text; one for each run within another
  std::unordered_map<std::string, std::shared_ptr<Plan>> actions_;
};

}  // namespace ddb::sql
