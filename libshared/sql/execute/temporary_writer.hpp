// Changes and definitions of temporary objects. They live in the session's SQLite connection, which does all but their foreign keys.
#pragma once

#include <cstdint>

#include "sql/execute/trigger_bodies.hpp"

namespace ddb::sql {

class TemporaryWriter : private TriggerContext {
 public:
  explicit TemporaryWriter(const TriggerContext& context) : TriggerContext{context} {}

  /// Runs the whole statement, with its triggers and foreign keys.
  SqlResult<Outcome> run(const BoundPlan& bound);

 private:
  Result<bool> begin(const Plan& plan);
  SqlResult<int64_t> change(const BoundPlan& bound, OwnedRows& rows);
  SqlResult<void> check_foreign_keys(const Plan& plan);
  Result<void> follow_definition();
};

}  // namespace ddb::sql
