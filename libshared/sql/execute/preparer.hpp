// From a client's statement to a plan that the role may run, with the values of its parameters.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "sql/execute/call_stack.hpp"
#include "sql/execute/change_counters.hpp"
#include "sql/execute/privileges.hpp"

namespace ddb::sql {

/// A plan with the values of its parameters, for one run or several.
struct BoundPlan {
  std::shared_ptr<Plan> plan;
  std::vector<ValueView> values = {};  // of all runs, one after the other
  size_t runs = 1;
  std::vector<Value> owned = {};  // what `values` refer to, unless the caller keeps that
};

/// Needs an open transaction. Plans are cached by the workspace's Planner, until the schema or the role's rights change.
class Preparer {
 public:
  Preparer(const SessionSettings& settings, Workspace& work, const CurrentTransaction& txn, CallStack& stack,
           const ChangeCounters& counters, Privileges& privileges)
      : settings_{settings}, work_{work}, txn_{txn}, stack_{stack}, counters_{counters}, privileges_{privileges} {}

  /// Finds or makes the plan of a query or change. `parsed`: as in a Request. Errors: SQLite's, and 42501.
  SqlResult<std::shared_ptr<Plan>> plan(std::string_view sql, const ParsedStatement* parsed = nullptr);
  /// Plans the request, and binds it.
  SqlResult<BoundPlan> bind(const Request& request);
  /// Borrows the parameters, and has the optimizer choose for them. 07001: they do not fit the statement.
  SqlResult<BoundPlan> bind(std::shared_ptr<Plan> plan, std::span<const Parameter> parameters) const;
  /// Checks the role's privileges for a statement that gets an internal plan.
  SqlResult<void> authorize(const ParsedStatement& s, const ViewPaths* paths = nullptr);
  /// True if a change is running, and `s` changes a shadow table of a virtual table's module.
  bool changes_shadow_table(const ParsedStatement& s) const;

 private:
  SqlResult<BoundPlan> bind_fragment(const Request& request);
  SqlResult<std::shared_ptr<Plan>> make_checked(const ParsedStatement& s);
  SqlResult<Plan> make_unchecked(const ParsedStatement& s);
  SqlResult<Plan> make_with_policies(const ParsedStatement& s, SqlError refusal);
  SqlResult<BoundPlan> bind_new(const ParsedStatement& s, std::span<const Parameter> parameters);
  std::optional<BoundPlan> bind_literals(const ParsedStatement& s);
  void limit_trees(const std::shared_ptr<Plan>& made);

  const SessionSettings& settings_;
  Workspace& work_;
  const CurrentTransaction& txn_;
  CallStack& stack_;
  const ChangeCounters& counters_;
  Privileges& privileges_;
  Query to_real_;                              // reads a literal as SQLite does
  std::array<std::weak_ptr<Plan>, 8> latest_;  // earlier ones have dropped their trees
};

}  // namespace ddb::sql
