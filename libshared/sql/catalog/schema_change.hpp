// DDL to its end: SQLite's word on the shadow, then published step by step, rows and entries brought along.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "sql/catalog/change_checks.hpp"
#include "sql/catalog/change_shadow.hpp"
#include "sql/catalog/definition_publisher.hpp"
#include "sql/catalog/draft_commit.hpp"
#include "sql/catalog/index_builder.hpp"
#include "sql/catalog/key_rebuilder.hpp"
#include "sql/catalog/migration_fill.hpp"
#include "sql/catalog/migration_steps.hpp"
#include "sql/catalog/schema_publisher.hpp"
#include "sql/catalog/work_watches.hpp"
#include "sql/schema/alter_table.hpp"

namespace ddb::sql {

/// Thread-safe: changes take turns. Each is handed to one of the parts below, none of which refers back to it.
class SchemaChanger {
 public:
  SchemaChanger(env::Kv& kv, GatewaySchema& gateway, Drafts& drafts, RowIds& row_ids, Statistics& statistics,
                const CatalogOptions& options)
      : kv_{kv}, gateway_{gateway}, drafts_{drafts}, row_ids_{row_ids}, statistics_{statistics}, options_{options} {}

  /// As Catalog::execute and Catalog::with_shadow.
  Result<void> execute(std::string_view ddl, const DefinitionFields& fields = {});
  Result<void> with_shadow(const Schema& seen, const std::function<Result<void>(sqlite3*)>& use);
  Result<void> change_access(const std::function<Result<void>(const Schema& now, Access& access)>& edit);
  /// Publishes what `edit` makes of the tables, unless it returns false, and waits for all gateways. `after` has the next version, and
  /// `dropped` takes the spans to be cleared. `edit` may be called again.
  using EditTables = std::function<Result<bool>(Schema& after, std::vector<env::KeySpan>& dropped)>;
  Result<void> change_tables(const EditTables& edit);
  /// As Catalog::finish_change(), for indexes and a new primary key.
  Result<void> resume(uint64_t table);
  /// For long steps that others make between calls of change_tables().
  const WorkWatches& watches() const { return watches_; }
  /// As Catalog's.
  Result<void> commit(Draft& draft, const CommitRows& rows, bool placed);
  Result<void> follow(const Draft& draft);
  Result<void> open_migration(const MigrationOrder& order);
  Result<void> pause_migration(const MigrationAttempt& attempt, bool paused);
  Result<void> forget_seeds(const MigrationAttempt& attempt);
  Result<void> serve_migration(const MigrationAttempt& attempt, const std::vector<std::string>& gateways, bool all);
  Result<void> finish_migration(const MigrationAttempt& attempt, const std::vector<env::MetaOp>& record);
  Result<void> abort_migration(const MigrationAttempt& attempt, const std::vector<env::MetaOp>& record);

 private:
  Result<void> alter_table(const AlterTable& wanted);

  env::Kv& kv_;
  GatewaySchema& gateway_;
  Drafts& drafts_;
  RowIds& row_ids_;
  Statistics& statistics_;
  const CatalogOptions& options_;
  std::atomic<bool> changing_ = false;  // guards all parts but shadow_ and watches_
  ChangeShadow shadow_{{kv_, gateway_, drafts_, options_}};
  const WorkWatches watches_{{kv_, gateway_, options_}};
  SchemaPublisher publisher_{{kv_, gateway_, drafts_, shadow_}};
  DefinitionPublisher definitions_{{gateway_, drafts_, shadow_, publisher_}};
  IndexBuilder builder_{{kv_, gateway_, drafts_, statistics_, options_, publisher_, definitions_, watches_}};
  KeyRebuilder rebuilder_{{kv_, gateway_, options_, publisher_, watches_}};
  DraftCommitter committer_{{kv_, gateway_, drafts_, row_ids_, shadow_, publisher_, builder_}};
  MigrationSteps steps_{{gateway_, row_ids_, publisher_}};
  MigrationFiller filler_{{kv_, gateway_, drafts_, row_ids_, options_, publisher_, watches_, builder_, steps_}};
};

}  // namespace ddb::sql
