// Changes cause other changes, by triggers and foreign keys. This is how the parts of ChangeWriter call it back.
#pragma once

#include <cstdint>

#include "sql/execute/preparer.hpp"

namespace ddb::sql {

class InnerChanges {
 public:
  /// Changes stored rows, and returns their number. The enclosing statement checks the constraints.
  virtual SqlResult<int64_t> change_rows(const BoundPlan& bound, OwnedRows& returned) = 0;
  /// Runs a whole change or definition of temporary objects.
  virtual SqlResult<Outcome> change_temporary(const BoundPlan& bound) = 0;
  /// Runs the action of a foreign key while no run is open on the stage. Pass an error to StatementErrors::of_action().
  virtual Result<void> run_action(const ForeignKeyChecks::Change& change) = 0;

 protected:
  ~InnerChanges() = default;
};

}  // namespace ddb::sql
