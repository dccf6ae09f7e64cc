// Writes the new definitions that a plan calls for. It has no effects.
#pragma once

#include <string>
#include <vector>

#include "pg/depend/change_planner.hpp"
#include "sql/parse/restatement.hpp"

namespace ddb::pg::depend {

struct Reprint {
  std::vector<sql::Restatement> restatements = {};
  /// The texts of tables while their rows are converted, and afterwards. A row that violates a CHECK cannot be changed.
  std::vector<sql::Restatement> relaxed = {}, tightened = {};
  /// Statements in SQLite's words for what is rebuilt: those that precede the restatements, and those that follow when rows have their
  /// new values.
  struct Rebuild {
    std::string table;
    std::string before;  // may be empty
    std::string after;
  };
  std::vector<Rebuild> rebuilds = {};
};

/// Of the dependents, and of the renamed views, types and routines. reading.schema is the stored one, in which tables and their
/// columns have been changed already. Throws a queries::Refusal that names a dependent which does not fit any more.
Reprint reprint(const ChangePlan& plan, const Reading& reading);

}  // namespace ddb::pg::depend
