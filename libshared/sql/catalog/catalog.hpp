// The schema all gateways share: persisted in the metadata store, changed online, held under leases (after Rae et al., VLDB 2013).
//
//   metadata key             value
//   schema/version           SchemaHead: version, next object id            compare-and-set on it orders all DDL
//   schema/table/<id>        Table, indexes included
//   schema/view/<id>         SchemaObject
//   schema/trigger/<id>      Trigger, or a Policy behind the Trigger that it is printed as
//   schema/migration/<name>  OpenMigration
//   clients/<gateway>        the migrations that its clients have named, under its lease
//   gateway/<name>           the oldest schema version in use there         under the gateway's lease
//   knows/<name>             the highest level that its program knows       the same; not there: 0
//   rowid/<table id>         the first rowid no gateway has leased          (row_ids.hpp)
//   setting/<name>           a number, as of PRAGMA user_version            (database_numbers.hpp)
//   collect/dropped/<key>    what a change left for the stores to clear     (env/dropped.hpp)
//
// SC1. A new version is written only when every living gateway is at the one before: two neighbours at most are in use.
// SC2. A gateway announces a version once nothing there uses an older one. A transaction uses it only for tables that it has touched.
//      So it may commit under the older one, unless the change freezes one of these (SC15 in frozen_tables.hpp).
// SC3. A gateway whose lease may have run out, by its own clock from before it asked, neither begins nor commits until it
//      has registered again and reloaded the schema.
// SC5. What is begun under a lease takes effect under it: a commit takes timestamps that were given while the lease went on, and its
//      ranges go no higher by themselves than the oracle surely does before it ends the lease. Else an INSERT that was held up on its
//      way could arrive when others have filled an index that its gateway has never heard of.
// SC6. A transaction reads at timestamps at which its version was in use: one that has yet to read takes the newest; one that reads
//      at a later timestamp than before (K2) has to find its tables unchanged. Else it would read an index that nobody keeps up.
// SC7. A column that is dropped is hidden first: nobody sees it, and all keep it up, as long as a neighbour may read it. One that is
//      new and generated is not written, as long as a neighbour may change what it is made of.
// SC8. While a migration is open there are two schemas over the same rows (sides.hpp), and whoever writes keeps up what either has.
// SC9. A table that the two cannot share has its rows twice: whoever writes one writes its counterpart in the same transaction. A copy
//      goes up and down as an index does, delete_only, write_only, public, one step a version: so nobody reads a copy that a neighbour
//      does not keep up, and no row is refused for one that is gone. On the other side a change touches only what is made of what it
//      changed, for a client there may have written what cannot be said here. Before a copy can be read whoever writes has to fit
//      both sides, and only then every row is looked at once more (migration_fill.cpp).
// SC10. A foreign key that one schema alone has holds for the clients of both, from when rows have to fit. Who does not know it may
//      take its rows in any order: what a transaction leaves behind counts, and nothing is deleted or changed for it.
// SC11. A gateway whose program does not know all that descriptors say takes no lease, and lets go of the one it has; and no schema is
//      written that a living gateway does not know (schema_level.hpp, oracle/gateways.hpp).
// SC22. One caller at a time renews a lease that may have run out, and the others wait for it. Otherwise each session would load the schema
//      and take a lease, which ends the transactions that have begun under the one before.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "env/clock.hpp"
#include "env/kv.hpp"
#include "env/meta.hpp"
#include "sql/numbering/row_ids.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/single_flight.hpp"

struct sqlite3;

namespace ddb::sql {

/// How far a schema change is with the rows that are there.
struct WorkProgress {
  std::string migration;  // that is open; empty: none
  std::string step;       // "copy person", "index by_name"
  uint64_t done = 0;
  uint64_t total = 0;  // rows when the step began
  Bytes rows;          // prefix of their keys
  Bytes copies{};      // the same of copies that have the rest of the key in common; else empty
};

class FragmentWorkers;
class JournaledMeta;
struct BatchCounts;

struct CatalogOptions {
  std::string gateway;  // unique among gateways; empty: drawn from the lease
  std::string address;  // where it serves clients, which its name begins with then; empty: it serves none
  Duration lease_ttl = std::chrono::seconds{10};
  Duration refresh_interval = std::chrono::milliseconds{100};  // how soon tick() looks for other gateways' changes
  Duration drain_max = std::chrono::seconds{2};                // what old transactions get before they must restart
  Duration change_wait_max = std::chrono::seconds{60};         // for other gateways: then DDL gives up (try_again)
  uint32_t backfill_rows = 500;                                // per transaction
  std::function<Instant()> now;                                // required; counts suspended time
  std::function<void(Duration)> sleep;                         // required; suspends the caller, not the process
  std::function<void(const std::string& line)> warning = {};   // hears what a schema change waits for, when that takes long
  /// Hears of each step, and then after each small transaction of it. May wait; an error ends the change where it is.
  std::function<Result<void>(const WorkProgress& progress)> on_work = {};
  /// Of the cluster (journal.hpp); outlives the catalog. nullptr: dropped tables cannot be read, truncations are not noted, and the
  /// nodes get no copy of the schema (N7).
  JournaledMeta* journal = nullptr;
  /// Runs a job in the background, where it may wait. Empty: only ANALYZE gathers statistics.
  std::function<void(std::function<void()>)> spawn = {};
  /// Outlives the catalog. nullptr: all work stays in this process, as it must if a program has functions of its own.
  FragmentWorkers* workers = nullptr;
  /// Returns the cluster's level (UP1), and may wait. Empty: optional new formats are not used.
  std::function<uint32_t()> cluster_level = {};
  /// Lets sessions wait for the one that takes a lease, loads the schema or leases rowids. They must share a thread then. Empty: each does
  /// that itself.
  Park park = {};
  /// Of a server with several threads. nullptr: this catalog has blocks of its own.
  RowIds::Shared* shared_row_ids = nullptr;
  /// Outlives the catalog, whose sessions must share a thread then. nullptr: nobody counts.
  BatchCounts* batch_counts = nullptr;
  /// Returns whether the database was a SQLite file, so that new tables are stored by rowid (schema/rowid_layout.hpp). Empty: it was not.
  std::function<bool()> is_adopted = {};
};

class Catalog;
class DatabaseNumbers;
class InDoubtSchema;
class Draft;
class JobClaims;
class OpenWriters;
class Regrouper;
class RowidFloors;
class Statistics;
enum class Side : uint8_t;
struct MigrationAttempt;
struct MigrationOrder;
struct StatedIdentity;

/// Commits the rows of a transaction whose definitions are being committed, `marker` among them. Empty: it has none that others could
/// read without its definitions.
using CommitRows = std::function<Result<void>(env::Write marker)>;

/// What a definition has beside its DDL.
struct DefinitionFields {
  const std::vector<StatedIdentity>* identities = nullptr;  // nullptr: it states none
  /// Adds owners and grants to the version that is about to be published. It may be called again.
  std::function<Result<void>(const Schema& before, Schema& after)> complete = {};
};

/// One transaction's hold on a schema version. Released by destruction. Not thread-safe.
class SchemaPin final : public env::Lease {
 public:
  SchemaPin() = default;
  SchemaPin(SchemaPin&&) noexcept;
  SchemaPin& operator=(SchemaPin&&) noexcept;
  ~SchemaPin() override;

  explicit operator bool() const { return schema_ != nullptr; }
  const std::shared_ptr<const Schema>& schema() const { return schema_; }
  /// Must succeed right before KvTxn::commit with writes: from then until release the version stays in use.
  /// conflict: the schema has moved on or the lease has run out (SC3); restart the transaction with a new pin. `under`: the lease that the
  /// client's locks depend on, which the gateway must still have; zero: it has no locks. Waits while a table that it has touched is
  /// frozen (SC15). busy: the caller is to share the lock on the definition whose key is in detail, and to call again (SC16).
  Result<void> enter_commit(LeaseId under = {});
  /// How long the version surely stays in use; zero: it may not be any more.
  Duration left() const override;
  /// A hold on the newest version, of the same side of an open migration. Not after release().
  Result<SchemaPin> again() const;
  /// The transaction has read or written a table: a change of that waits for it. Others do not.
  void touch(uint64_t table);
  void release();

  // SC12:

  /// A transaction with definitions that may have committed before this one's read timestamp; nullptr: there is none.
  std::shared_ptr<const InDoubtSchema> doubt() const;
  /// Whether it has. If so, the gateway has the newest schema afterwards.
  Result<bool> came(const InDoubtSchema& doubt, Timestamp at) const;
  /// A version after this one was committed together with rows.
  bool is_behind_rows(uint64_t version) const;

 private:
  friend class Catalog;
  std::shared_ptr<const Schema> schema_;
  Catalog* catalog_ = nullptr;
  uint64_t id_ = 0;
  Side side_{};
};

/// One gateway's catalog, shared by its sessions. Thread-safe.
class Catalog {
 public:
  static Result<std::unique_ptr<Catalog>> open(env::Meta& meta, env::Kv& kv, CatalogOptions options);
  ~Catalog();  // gives the lease back, and rowids
  Catalog(const Catalog&) = delete;
  Catalog& operator=(const Catalog&) = delete;

  /// For a transaction that begins. Renews the lease first when it is about to run out; errors of env::Meta. `migration`: that the client
  /// was written for; empty: it does not say. While one is open it tells which schema it is (side_for() in sides.hpp).
  Result<SchemaPin> pin(const std::string& migration = {});
  /// The newest version this gateway knows, as such a client sees it.
  std::shared_ptr<const Schema> schema(const std::string& migration = {}) const;

  /// As DroppedTables::add_to().
  Result<std::shared_ptr<const Schema>> with_dropped(const std::shared_ptr<const Schema>& present, Timestamp at,
                                                     const std::function<bool(uint64_t table)>& may_read);
  /// As JournaledMeta::note_emptied(), for `ddb-backup history`. The commit stands whatever comes of it.
  void note_emptied(Timestamp at, std::vector<uint64_t> tables);

  /// Runs one CREATE, DROP or ALTER to its end: backfills, waits for the other gateways.
  /// The caller holds no pin: within a transaction, draft() is for that.
  /// failed: SQLite's message. A UNIQUE violation in a backfill names the values, and leaves no index.
  Result<void> execute(std::string_view ddl, const DefinitionFields& fields = {});
  /// Finishes the table's indexes, move or new primary key for a gateway that has left them (JB3). A change that the rows do not allow is
  /// undone, with the error of execute(); after other errors it stays unfinished.
  Result<void> finish_change(uint64_t table);

  /// Changes who may do what; everywhere, once it returns (SE10). `edit` may be called again.
  Result<void> change_access(const std::function<Result<void>(const Schema& now, Access& access)>& edit);

  /// Who may do what now (SE10), never nullptr: under a lease, so that a REVOKE that was answered is in it. Errors of env::Meta.
  Result<std::shared_ptr<const Access>> access();

  /// All of the newest version that there is, an open migration included.
  Result<std::shared_ptr<const Schema>> newest_schema();
  /// Whoever was committing definitions and is gone has done it after this, or has not.
  Result<void> settle();
  /// SC12. Before a statement is parsed: makes sure that this gateway knows all committed definitions that may concern it.
  Result<void> look_for(std::string_view statement);
  /// As CatalogOptions::on_work. Not while a change is under way.
  void watch_work(std::function<Result<void>(const WorkProgress& progress)> watcher);
  /// By which other gateways know this one.
  std::string gateway_name() const;

  /// For the first CREATE, ALTER or DROP of a transaction that sees `base`.
  std::unique_ptr<Draft> draft(std::shared_ptr<const Schema> base);
  /// Others see what the transaction has defined from now on, and its rows. `placed`: there may be rows of its own tables in the store.
  /// conflict: it has not happened, and may be tried again from its beginning.
  Result<void> commit(Draft& draft, const CommitRows& rows, bool placed);
  /// After commit(), once the transaction holds no pin: all gateways know, and indexes on tables that had rows are filled. An error
  /// names what is missing of that; the transaction is committed all the same.
  Result<void> follow(const Draft& draft);
  /// The transaction has not happened.
  void discard(Draft& draft, bool placed);

  /// Runs `use` on the shadow connection (PRAGMAs about the schema, CREATE TABLE AS column lists); serialized. `seen`: as schema() has
  /// given it.
  Result<void> with_shadow(const Schema& seen, const std::function<Result<void>(sqlite3*)>& use);

  // A migration, phase by phase. Each may be repeated, by any gateway: it goes on where the last one has left off. not_found: this one
  // is not open; try_again: another one is, or has changed the same objects.

  /// Both schemas are kept up from now on, and the new one is filled.
  Result<void> open_migration(const MigrationOrder& order);
  /// Told of every statement while a migration is open, for whoever watches it (schema_use.hpp). `error`: nullptr, if it met none.
  bool counts_statements() const;
  void count_statement(const Schema& seen, Duration took, const Error* error, std::string_view statement);
  /// Rows of new tables come from OpenMigration::seeds, by a session of a gateway that looks ahead: it may name the migration before its
  /// schema can be read. Then they are forgotten.
  void look_ahead(bool ahead);
  Result<void> forget_seeds(const MigrationAttempt& attempt);
  /// Nobody goes on with it: open_migration() is refused with try_again, also while it is under way. Or that is taken back.
  Result<void> pause_migration(const MigrationAttempt& attempt, bool paused);
  /// Clients that ask for the new schema get it, and those that do not say at these gateways, or at `all`.
  Result<void> serve_migration(const MigrationAttempt& attempt, const std::vector<std::string>& gateways, bool all);
  /// The old schema is closed, and dropped. `record`: is written with that. refused: clients still ask for it by name, and it is not
  /// to be closed by `force`.
  Result<void> finish_migration(const MigrationAttempt& attempt, const std::vector<env::MetaOp>& record, bool force);
  /// The new schema has never been. `record`: as above.
  Result<void> abort_migration(const MigrationAttempt& attempt, const std::vector<env::MetaOp>& record);
  /// A client that has named `before` says now that it was written for `now`; empty: it does not say. not_found: nobody knows it; else as
  /// pin().
  Result<void> change_client(const std::string& before, const std::string& now);

  /// Keeps the lease and takes over other gateways' changes. A timer calls it every refresh_interval; it returns
  /// at once when there is nothing to do. Errors are for the log: the next call tries again.
  Result<void> tick();
  /// SchemaStore::version_key has changed, so a watch says: the next tick() looks at once.
  void look_soon();
  /// After a tick(), for a catalog that one thread uses at a time. True: nothing has used it since the last call, so a tick() every second is
  /// enough, until it calls `wake`, once.
  bool rest(std::function<void()> wake);

  /// Of the database; zero: it is the main one, whose meta() is the cluster's.
  uint64_t number() const;
  env::Meta& meta() const;
  JobClaims& job_claims();
  RowIds& row_ids();
  RowidFloors& rowid_floors();
  OpenWriters& open_writers();
  Regrouper& regrouper();
  Statistics& statistics();
  /// As the option.
  FragmentWorkers* workers() const;
  /// Returns CatalogOptions::batch_counts.
  BatchCounts* batch_counts() const;
  /// True if the cluster is known to have reached this level (UP1). Only the first call that `may_wait` asks the oracle. After any
  /// other false, tick() does. Without CatalogOptions::cluster_level there are no older programs, so it is always true.
  bool has_cluster_level(uint32_t level, bool may_wait);
  /// SC11: true if every living gateway knows this schema level. It asks the oracle.
  bool all_gateways_know(uint32_t schema_level);
  DatabaseNumbers numbers();

  struct Impl;

 private:
  friend class SchemaPin;
  Result<void> check_migration(const std::string& name);
  explicit Catalog(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace ddb::sql
