// DDL to its end: SQLite's word on the shadow, then published step by step, rows and entries brought along.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "sql/catalog/draft.hpp"
#include "sql/catalog/gateway_schema.hpp"
#include "sql/catalog/migration_attempt.hpp"
#include "sql/change/add_primary_key.hpp"
#include "sql/change/backfill.hpp"
#include "sql/numbering/row_ids.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema/shadow_catalog.hpp"

namespace ddb::sql {

/// One caller at a time; waiting suspends the caller alone.
class Turn {
 public:
  Turn(std::atomic<bool>& busy, const CatalogOptions& options) : busy_{busy} {
    while (busy_.exchange(true)) options.sleep(std::chrono::milliseconds{1});
  }
  ~Turn() { busy_ = false; }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

 private:
  std::atomic<bool>& busy_;
};

/// What a migration makes of a schema. Tables keep their ids; a passage whose copy is not public says that its table is to have rows of
/// its own.
struct MigrationTarget {
  Schema schema;
  std::vector<Passage> passages{};
  std::vector<std::string> seeds{};  // INSERTs for new tables
};

/// A migration that is to be opened.
struct MigrationOrder {
  std::string name;                                                  // of its last file
  std::vector<std::string> files;                                    // names of all
  std::function<Result<MigrationTarget>(const Schema& before)> next;  // may be asked again
  std::vector<env::MetaOp> record{};                            // written when it is opened
  MigrationAttempt::Fence fence{};
  std::function<Result<void>()> join{};  // called instead of `next` if a migration of this name is open; an error refuses it
};

/// try_again: a table whose rows are being copied to another order is changed. It may be dropped.
Result<void> none_is_moving(const Schema& before, const Schema& after);

/// Whether a backfill has failed because of the rows or the definition, so that another attempt would fail as well.
bool is_lasting_failure(const Error& error);

/// Thread-safe: statements take turns.
class SchemaChanger {
 public:
  SchemaChanger(env::Kv& kv, GatewaySchema& gateway, Drafts& drafts, RowIds& row_ids, Statistics& statistics, const CatalogOptions& options)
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
  /// The watch for a `step` that goes through the table's rows `passes` times: it asks `guard`, keeps the job claimed, and tells the progress.
  Result<WorkWatch> watched(std::string step, const Table& table, uint64_t passes, std::function<Result<void>()> guard, const Table* copy = nullptr);
  /// As watched(), for a backfill of `target` that counts while that has this `version`. It goes on from the job's checkpoint (JB6).
  Result<WorkWatch> resumed(std::string step, const Table& table, uint64_t passes, std::function<Result<void>()> guard, uint64_t target,
                            uint64_t version);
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
  struct IndexRef {
    uint64_t table = 0;
    uint64_t index = 0;
    auto operator<=>(const IndexRef&) const = default;
  };
  /// A statement run on the shadow, and what it changed.
  struct Attempt {
    StoredSchema before;
    Schema after;
    std::vector<IndexRef> new_indexes;      // of tables that were there before
    std::vector<IndexRef> dropped_indexes;  // of tables that stay
    std::vector<uint64_t> dropped_tables;
    std::vector<std::string> grown_tables;  // with a new column
    bool changes() const { return after.version != before.schema.version; }
  };

  /// SC14: the place in the queue of a change that has lost `attempts` times; nullptr: it needs none yet. Steps within it share that place.
  using Place = std::shared_ptr<env::KvTxn>;
  Place queue_after(int attempts);

  /// `retired`: the statement does nothing unless this index is delete_only.
  Result<Attempt> run(std::string_view ddl, const DefinitionFields& fields, std::optional<IndexRef> retired = {});
  Result<std::optional<Attempt>> try_run(std::string_view ddl, const DefinitionFields& fields, std::optional<IndexRef> retired);
  Result<std::optional<Attempt>> run_on_shadow(std::string_view ddl, const DefinitionFields& fields, StoredSchema before);
  Result<Attempt> try_on_shadow(std::string_view ddl, const StatedIdentities& stated, StoredSchema before);
  Result<ShadowCatalog*> shadow_at(const Schema& base);
  static void compare(Attempt& attempt);
  static std::vector<IndexRef> still_used(const Attempt& attempt);
  static std::vector<env::KeySpan> dropped_by(const Attempt& attempt);

  Result<void> stamp(const Schema& before, Schema& after);
  /// The index as the newest version has it; nullptr: it is gone. Valid as long as `schema`.
  static const Index* find(const Schema& schema, IndexRef ref);
  /// `version`: of the schema that it makes. False: nothing is to be changed.
  using Edit = std::function<bool(Table&, uint64_t version)>;
  /// Publishes a change of one table that no statement makes. `dropped`: what it leaves behind.
  Result<void> alter(uint64_t table, const Edit& edit, const std::vector<env::KeySpan>& dropped);
  /// What goes with a change of the schema.
  struct Beside {
    std::vector<env::KeySpan> dropped;
    AlsoInMeta also;
  };
  /// Publishes what `edit` makes of a schema. False: nothing is to be changed.
  using EditSchema = std::function<Result<bool>(const Schema& before, Schema& after, Beside& beside)>;
  Result<void> publish(const EditSchema& edit);
  /// Publishes only while the attempt is the schema's open migration (JB8).
  Result<void> publish(const MigrationAttempt& attempt, const EditSchema& edit);
  /// Returns the attempt's migration in `schema`, never nullptr. not_found: the attempt is over.
  static Result<const OpenMigration*> find(const Schema& schema, const MigrationAttempt& attempt);
  /// SC7: once every gateway is at the version that has dropped or added them.
  Result<void> forget_bridges();
  Result<bool> doubt_dropped(const Schema& before, const Schema& after);
  Result<OpenMigration> opened(const MigrationOrder& order, Schema& after);
  /// All that the schema after it needs to be read (migration_fill.cpp).
  Result<void> fill_migration(const MigrationAttempt& attempt);
  Result<void> set_copy(const MigrationAttempt& attempt, uint64_t table, IndexState from, IndexState to);
  Result<void> fill_copy(const MigrationAttempt& attempt, uint64_t table);
  Result<void> prove(const MigrationAttempt& attempt);
  Result<void> look_at_rows(const MigrationAttempt& attempt, uint64_t table);
  Result<void> look_at_all(const MigrationAttempt& attempt);
  /// try_again: the migration is neither at `to` nor at a step in `from`, because another process has moved it.
  Result<void> set_step(const MigrationAttempt& attempt, std::initializer_list<MigrationStep> from, MigrationStep to);
  Result<uint64_t> step(IndexRef ref, IndexState from, IndexState to);
  /// The index that a CREATE INDEX is about, if it is there and not finished yet: its gateway may be gone.
  std::optional<IndexRef> find_unfinished(std::string_view ddl) const;
  Result<void> build(IndexRef ref);
  Result<void> fill(IndexRef ref);
  Result<void> resume_index(IndexRef ref);
  Result<void> open(IndexRef ref, uint64_t filled);
  Result<void> retire(IndexRef ref);
  /// Drops an index whose build has failed with `error`, and returns that. Succeeds if another gateway has finished the index (JB8).
  Result<void> give_up(IndexRef ref, Error error);
  Result<void> alter_table(const AlterTable& wanted);
  /// REINDEX: of an index, a table, a collation, or empty: of all.
  Result<void> reindex(std::string_view name);
  Result<void> mend(IndexRef ref);

  /// What a transaction has made of the schema (draft_commit.cpp).
  Result<bool> try_commit(Draft& draft, const CommitRows& rows, bool placed);
  Result<void> close_dropped(const Draft& draft, std::map<IndexRef, uint64_t>& closed);

  /// ALTER TABLE ... ADD PRIMARY KEY: the rows are written a second time, in their new order; then both change places.
  Result<void> add_primary_key(const AddPrimaryKey& key);
  /// One attempt at a new primary key (JB8).
  struct Rebuild {
    uint64_t table = 0;
    uint64_t rows = 0;  // Table::rows of the new copy
    /// Whether the table's copies are those of this attempt, before or after the exchange.
    bool owns(const Table& now) const;
  };
  Result<Rebuild> add_second(const AddPrimaryKey& key);
  Result<void> set_second(Rebuild rebuild, IndexState state);
  Result<uint64_t> fill_second(Rebuild rebuild);
  Result<void> exchange(Rebuild rebuild, uint64_t filled);
  Result<void> drop_second(Rebuild rebuild);

  env::Kv& kv_;
  GatewaySchema& gateway_;
  Drafts& drafts_;
  RowIds& row_ids_;
  Statistics& statistics_;
  const CatalogOptions& options_;
  std::atomic<bool> changing_ = false;     // guards what follows but shadow_
  std::atomic<bool> shadow_busy_ = false;  // guards shadow_
  std::weak_ptr<env::KvTxn> place_;
  std::unique_ptr<ShadowCatalog> shadow_;
  std::unique_ptr<ShadowCatalog> migrated_shadow_;  // of the schema after an open migration
};

}  // namespace ddb::sql
