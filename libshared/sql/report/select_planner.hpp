// Plans the step of one SELECT, and decides whether it pays.
#pragma once

#include <string>

#include "sql/report/step_part.hpp"

namespace ddb::sql::report {

struct PlannedSelect {
  Step step{};
  Replacements remainder;  // makes the SELECT read the step's output
};

/// The step returns the SELECT's groups if it can, and otherwise the rows that pass WHERE. `output`: as in Step.
Planned<PlannedSelect> plan_select(Planning& planning, const SyntaxNode& select, const std::string& output);

}  // namespace ddb::sql::report
