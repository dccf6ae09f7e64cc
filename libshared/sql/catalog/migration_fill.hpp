// What the schema after a migration needs before it can be read.
//
//   filling: copies are made of all rows that fit, and entries of new indexes; nobody is refused for a row that does not. Then new
//            tables get their rows
//   proving: whoever writes has to fit both schemas, and every row is looked at again
//
// The second look makes good what the first may have missed. Where it finds a row that does not fit, it goes back to filling.
#pragma once

#include <cstdint>

#include "base/result.hpp"
#include "sql/catalog/index_builder.hpp"
#include "sql/catalog/migration_steps.hpp"

namespace ddb::sql {

struct MigrationFillerUses {
  env::Kv& kv_;
  GatewaySchema& gateway_;
  Drafts& drafts_;
  RowIds& row_ids_;
  const CatalogOptions& options_;
  SchemaPublisher& publisher_;
  const WorkWatches& watches_;
  IndexBuilder& builder_;
  MigrationSteps& steps_;
};

/// The caller has the SchemaChanger's turn.
class MigrationFiller : private MigrationFillerUses {
 public:
  explicit MigrationFiller(const MigrationFillerUses& uses) : MigrationFillerUses{uses} {}

  /// Goes on where a gateway that is gone has left off.
  Result<void> fill_migration(const MigrationAttempt& attempt);

 private:
  Result<void> set_copy(const MigrationAttempt& attempt, uint64_t table, IndexState from, IndexState to);
  Result<void> fill_copy(const MigrationAttempt& attempt, uint64_t id);
  Result<void> prove(const MigrationAttempt& attempt);
  Result<void> look_at_rows(const MigrationAttempt& attempt, uint64_t id);
  Result<void> look_at_all(const MigrationAttempt& attempt);
};

}  // namespace ddb::sql
