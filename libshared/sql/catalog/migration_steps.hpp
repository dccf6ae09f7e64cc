// Two schemas over the same rows, from the first step to the last. Each step is one version of the schema.
#pragma once

#include <functional>
#include <initializer_list>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "sql/catalog/migration_attempt.hpp"
#include "sql/catalog/schema_publisher.hpp"
#include "sql/numbering/row_ids.hpp"

namespace ddb::sql {

/// What a migration makes of a schema. Tables keep their ids; a passage whose copy is not public says that its table is to have rows of
/// its own.
struct MigrationTarget {
  Schema schema;
  std::vector<Passage> passages{};
  std::vector<std::string> seeds{};  // INSERTs for new tables
};

/// A migration that is to be opened.
struct MigrationOrder {
  std::string name;                                                   // of its last file
  std::vector<std::string> files;                                     // names of all
  std::function<Result<MigrationTarget>(const Schema& before)> next;  // may be asked again
  std::vector<env::MetaOp> record{};                                  // written when it is opened
  MigrationAttempt::Fence fence{};
  std::function<Result<void>()> join{};  // called instead of `next` if a migration of this name is open; an error refuses it
};

/// Returns the attempt's migration in `schema`, never nullptr. not_found: the attempt is over.
Result<const OpenMigration*> find_migration(const Schema& schema, const MigrationAttempt& attempt);

struct MigrationStepsUses {
  GatewaySchema& gateway_;
  RowIds& row_ids_;
  SchemaPublisher& publisher_;
};

/// The caller has the SchemaChanger's turn.
class MigrationSteps : private MigrationStepsUses {
 public:
  explicit MigrationSteps(const MigrationStepsUses& uses) : MigrationStepsUses{uses} {}

  /// Opens the migration, or joins it. MigrationFiller goes on from there.
  Result<void> open_migration(const MigrationOrder& order);
  /// As Catalog's.
  Result<void> pause_migration(const MigrationAttempt& attempt, bool paused);
  Result<void> forget_seeds(const MigrationAttempt& attempt);
  Result<void> serve_migration(const MigrationAttempt& attempt, const std::vector<std::string>& gateways, bool all);
  Result<void> finish_migration(const MigrationAttempt& attempt, const std::vector<env::MetaOp>& record);
  Result<void> abort_migration(const MigrationAttempt& attempt, const std::vector<env::MetaOp>& record);

  /// Publishes only while the attempt is the schema's open migration (JB8).
  Result<void> publish(const MigrationAttempt& attempt, const SchemaPublisher::EditSchema& edit);
  /// try_again: the migration is neither at `to` nor at a step in `from`, because another process has moved it.
  Result<void> set_step(const MigrationAttempt& attempt, std::initializer_list<MigrationStep> from, MigrationStep to);
};

}  // namespace ddb::sql
