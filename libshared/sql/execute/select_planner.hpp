// Plans a SELECT, with the ways in which nodes can do a part of its work, and its calls of stored functions.
#pragma once

#include <cstdint>

#include "sql/execute/planning_context.hpp"

namespace ddb::sql {

class SelectPlanner : private PlanningContext {
 public:
  /// `next_totals` numbers the connection's tables of totals.
  SelectPlanner(const PlanningContext& context, uint64_t& next_totals) : PlanningContext{context}, next_totals_{next_totals} {}

  SqlResult<Plan> plan(const ParsedStatement& s);

 private:
  RoutineUse calls_of(const ParsedStatement& s, size_t parameters) const;
  SelectPlan ways_of(const ParsedStatement& s, const Plan& plan);

  uint64_t& next_totals_;
};

}  // namespace ddb::sql
