// Identifies one attempt at a migration. Its name does not: an aborted migration can be corrected and started again (JB8).
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "base/result.hpp"

namespace ddb::sql {

struct MigrationAttempt {
  /// Fails for good once the attempt has been finished or aborted. Reads the metadata, so it may wait.
  using Fence = std::function<Result<void>()>;

  /// Without a fence, it means whichever attempt is open under this name.
  MigrationAttempt(std::string migration, Fence its_fence = {}) : name{std::move(migration)}, fence{std::move(its_fence)} {}
  MigrationAttempt(const char* migration) : name{migration} {}

  /// Call it after reading a schema: success proves that this schema has no later attempt.
  Result<void> check() const { return fence ? fence() : Result<void>{}; }

  std::string name;
  Fence fence;
  bool is_starting = false;  // serve_migration() keeps the gateways if another process has served the migration first
};

}  // namespace ddb::sql
