#include "sql/catalog/catalog.hpp"

#include <algorithm>
#include <atomic>
#include <utility>

#include "base/assert.hpp"
#include "base/cause.hpp"
#include "proto/held_ids.hpp"
#include "sql/catalog/dropped_tables.hpp"
#include "sql/catalog/gateway_schema.hpp"
#include "sql/catalog/journal.hpp"
#include "sql/catalog/migration_clients.hpp"
#include "sql/catalog/open_writers.hpp"
#include "sql/catalog/regrouper.hpp"
#include "sql/catalog/rowid_floors.hpp"
#include "sql/catalog/schema_change.hpp"
#include "sql/catalog/schema_use.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/numbering/database_numbers.hpp"
#include "sql/statistics/statistics.hpp"

namespace ddb::sql {

namespace {

constexpr Duration sweep_interval = std::chrono::seconds{30};       // for what gateways that are gone have left
constexpr Duration doubt_sweep_interval = std::chrono::seconds{2};  // while a transaction is in doubt

}  // namespace

struct Catalog::Impl {
  Impl(env::Meta& meta, env::Kv& kv, CatalogOptions with)
      : metadata{meta},
        key_space{kv},
        options{std::move(with)},
        gateway{meta, options, [this] { row_ids.doubt_blocks(); }},
        drafts{meta, kv, gateway, options.sleep},
        clients{meta},
        use{meta},
        row_ids{meta, kv, static_cast<uint64_t>(options.now().time_since_epoch().count()), options.park,
                [this] { return open_writers.reach_all(); }},
        changer{kv, gateway, drafts, row_ids, statistics, options} {}

  static Result<SchemaPin> hold(Catalog& catalog, Result<GatewaySchema::Pinned> pinned) {
    if (!pinned) return std::unexpected(pinned.error());
    catalog.impl_->note_use();
    SchemaPin pin;
    pin.schema_ = std::move(pinned->schema);
    pin.catalog_ = &catalog;
    pin.id_ = pinned->id;
    pin.side_ = pinned->side;
    return pin;
  }

  void note_use() {
    used.store(true, std::memory_order_relaxed);
    if (wake) std::exchange(wake, nullptr)();
  }

  void ask_cluster_level() {
    if (const uint32_t level = options.cluster_level(); level > cluster_level) cluster_level = level;
    has_asked_level = true;
  }

  env::Meta& metadata;
  env::Kv& key_space;
  CatalogOptions options;
  std::atomic<bool> ahead = false;
  std::atomic<bool> is_migrating = false;  // as of the last tick
  GatewaySchema gateway;
  Drafts drafts;
  MigrationClients clients;
  SchemaUseCounter use;
  RowIds row_ids;
  RowidFloors rowid_floors{metadata, gateway, drafts, row_ids};
  OpenWriters open_writers{metadata, gateway, row_ids, options};
  Statistics statistics{{metadata, key_space, [this] { return gateway.schema(); }, options.now, options.sleep, options.spawn}};
  SchemaChanger changer;
  Regrouper regrouper{{key_space, options.journal != nullptr ? *options.journal : metadata, gateway, changer, rowid_floors,
                       options.backfill_rows}};
  DroppedTables dropped;
  std::atomic<uint32_t> cluster_level = 0;  // as last heard
  std::atomic<bool> has_asked_level = false;
  std::atomic<bool> wants_level = false;
  std::atomic<bool> ticking = false;
  std::atomic<bool> used = true;  // since the last rest()
  std::function<void()> wake;     // while it rests
  Instant swept{};                // tick() alone
  int64_t ticks = 0;              // the same
};

SchemaPin::SchemaPin(SchemaPin&& other) noexcept
    : schema_{std::move(other.schema_)}, catalog_{std::exchange(other.catalog_, nullptr)}, id_{other.id_}, side_{other.side_} {}
SchemaPin& SchemaPin::operator=(SchemaPin&& other) noexcept {
  std::swap(schema_, other.schema_);
  std::swap(catalog_, other.catalog_);
  std::swap(id_, other.id_);
  std::swap(side_, other.side_);
  return *this;
}
SchemaPin::~SchemaPin() { release(); }

Result<void> SchemaPin::enter_commit(LeaseId under) {
  DDB_ASSERT(catalog_ != nullptr);
  for (;;) {
    const auto entered = catalog_->impl_->gateway.enter_commit(id_, under);
    if (!entered) return std::unexpected(entered.error());
    if (*entered) return {};
    if (auto known = catalog_->impl_->drafts.await_outcome(); !known) return known;  // SC15
  }
}

Duration SchemaPin::left() const { return catalog_ == nullptr ? Duration{} : catalog_->impl_->gateway.left(id_); }

Result<SchemaPin> SchemaPin::again() const {
  DDB_ASSERT(catalog_ != nullptr);
  return catalog_->impl_->hold(*catalog_, catalog_->impl_->gateway.pin(side_));
}

void SchemaPin::touch(uint64_t table) {
  if (catalog_ != nullptr) catalog_->impl_->gateway.touch(id_, table);
}

void SchemaPin::release() {
  if (catalog_ != nullptr) catalog_->impl_->gateway.release(id_);
  catalog_ = nullptr;
  schema_.reset();
}

std::shared_ptr<const InDoubtSchema> SchemaPin::doubt() const {
  return catalog_ == nullptr ? nullptr : catalog_->impl_->drafts.doubt();
}
Result<bool> SchemaPin::came(const InDoubtSchema& doubt, Timestamp at) const { return catalog_->impl_->drafts.came(doubt, at); }
bool SchemaPin::is_behind_rows(uint64_t version) const {
  return catalog_ != nullptr && catalog_->impl_->gateway.is_behind_rows(version);
}

Catalog::Catalog(std::unique_ptr<Impl> impl) : impl_{std::move(impl)} {}
Catalog::~Catalog() {
  impl_->statistics.close();
  impl_->row_ids.give_back();
  impl_->gateway.leave();
}

Result<std::unique_ptr<Catalog>> Catalog::open(env::Meta& meta, env::Kv& kv, CatalogOptions options) {
  DDB_ASSERT(options.now && options.sleep);
  auto impl = std::make_unique<Impl>(meta, kv, std::move(options));
  if (auto done = impl->gateway.ensure_lease(); !done) return std::unexpected(done.error());
  if (RowIds::Shared* const shared = impl->options.shared_row_ids)
    impl->row_ids.share(*shared, impl->gateway.schema()->next_id >> proto::object_ids_log2);
  return std::unique_ptr<Catalog>{new Catalog{std::move(impl)}};
}

Result<SchemaPin> Catalog::pin(const std::string& migration) { return impl_->hold(*this, impl_->gateway.pin(migration)); }

std::shared_ptr<const Schema> Catalog::schema(const std::string& migration) const { return impl_->gateway.seen_by(migration); }
Result<void> Catalog::open_migration(const MigrationOrder& order) { return impl_->changer.open_migration(order); }
Result<void> Catalog::pause_migration(const MigrationAttempt& attempt, bool paused) {
  return impl_->changer.pause_migration(attempt, paused);
}
Result<void> Catalog::serve_migration(const MigrationAttempt& attempt, const std::vector<std::string>& gateways, bool all) {
  return impl_->changer.serve_migration(attempt, gateways, all);
}
Result<void> Catalog::finish_migration(const MigrationAttempt& attempt, const std::vector<env::MetaOp>& record, bool force) {
  if (const auto schema = impl_->gateway.schema(); !force) {
    if (auto none = impl_->clients.none_before(*schema); !none) return none;
  }
  return impl_->changer.finish_migration(attempt, record);
}
Result<void> Catalog::change_client(const std::string& before, const std::string& now) {
  if (!now.empty()) {
    if (auto known = check_migration(now); !known) return known;
  }
  impl_->clients.change(before, now);
  impl_->note_use();
  return {};
}
Result<void> Catalog::check_migration(const std::string& name) {
  const auto schema = impl_->gateway.newest();
  if (!schema) return std::unexpected(schema.error());
  const auto& open = schema->schema.open;
  const bool is_open = !open.empty() && std::ranges::find(open.front().files, name) != open.front().files.end();
  const auto done = is_open ? Result<bool>{true} : impl_->gateway.store().has_migration(name);
  if (!done) return std::unexpected(done.error());
  if (!*done)
    return std::unexpected(
        Error{Code::not_found, "no such migration: " + name, "ddb-migrate list shows those that there are"}.with(
            Cause::no_such_object));
  const auto side = side_for(schema->schema, name, {}, impl_->ahead);
  return side ? Result<void>{} : std::unexpected(side.error());
}
void Catalog::watch_work(std::function<Result<void>(const WorkProgress& progress)> watcher) {
  impl_->options.on_work = std::move(watcher);
}

bool Catalog::counts_statements() const { return impl_->is_migrating; }
void Catalog::count_statement(const Schema& seen, Duration took, const Error* error, std::string_view statement) {
  impl_->use.count(seen.migrated ? Side::after : Side::before, took, error, statement);
}
void Catalog::look_ahead(bool ahead) { impl_->gateway.look_ahead(impl_->ahead = ahead); }
Result<void> Catalog::forget_seeds(const MigrationAttempt& attempt) { return impl_->changer.forget_seeds(attempt); }

Result<void> Catalog::abort_migration(const MigrationAttempt& attempt, const std::vector<env::MetaOp>& record) {
  return impl_->changer.abort_migration(attempt, record);
}

Result<std::shared_ptr<const Schema>> Catalog::newest_schema() {
  auto newest = impl_->gateway.newest();
  if (newest && !newest->committing.empty()) newest = impl_->drafts.settled();  // its rows may be there
  if (!newest) return std::unexpected(newest.error());
  return impl_->gateway.schema();
}

Result<std::shared_ptr<const Schema>> Catalog::with_dropped(const std::shared_ptr<const Schema>& present, Timestamp at,
                                                            const std::function<bool(uint64_t table)>& may_read) {
  return impl_->options.journal == nullptr ? present : impl_->dropped.add_to(*impl_->options.journal, present, at, may_read);
}

FragmentWorkers* Catalog::workers() const { return impl_->options.workers; }
BatchCounts* Catalog::batch_counts() const { return impl_->options.batch_counts; }

bool Catalog::all_gateways_know(uint32_t schema_level) { return impl_->gateway.all_know(schema_level).has_value(); }

bool Catalog::has_cluster_level(uint32_t level, bool may_wait) {
  if (impl_->cluster_level >= level || !impl_->options.cluster_level) return true;
  if (may_wait && !impl_->has_asked_level) impl_->ask_cluster_level();
  else impl_->wants_level = true;
  return impl_->cluster_level >= level;
}

void Catalog::note_emptied(Timestamp at, std::vector<uint64_t> tables) {
  if (impl_->options.journal != nullptr) (void)impl_->options.journal->note_emptied(at, std::move(tables));
}

Result<void> Catalog::settle() {
  const auto settled = impl_->drafts.settled();
  return settled ? Result<void>{} : std::unexpected(settled.error());
}

Result<void> Catalog::look_for(std::string_view statement) {
  if (!impl_->gateway.has_committing()) return {};
  const auto doubt = impl_->drafts.doubt();
  if (!doubt || !doubt->concerns(statement)) return {};
  const auto came = impl_->drafts.came(*doubt, {});
  return came ? Result<void>{} : std::unexpected(came.error());
}

std::string Catalog::gateway_name() const { return impl_->gateway.name(); }
Result<void> Catalog::execute(std::string_view ddl, const DefinitionFields& fields) {
  const JobClaims::Scope scope{job_claims()};
  return impl_->changer.execute(ddl, fields);
}
Result<void> Catalog::finish_change(uint64_t table) {
  const JobClaims::Scope scope{job_claims()};
  const auto moved = impl_->regrouper.resume(table);
  return moved ? impl_->changer.resume(table) : moved;
}
JobClaims& Catalog::job_claims() { return impl_->gateway.job_claims(); }
Result<void> Catalog::change_access(const std::function<Result<void>(const Schema& now, Access& access)>& edit) {
  return impl_->changer.change_access(edit);
}
Result<std::shared_ptr<const Access>> Catalog::access() {
  if (auto held = impl_->gateway.ensure_lease(); !held) return std::unexpected(held.error());
  return access_of(*impl_->gateway.schema());
}
RowIds& Catalog::row_ids() { return impl_->row_ids; }
Statistics& Catalog::statistics() { return impl_->statistics; }

std::unique_ptr<Draft> Catalog::draft(std::shared_ptr<const Schema> base) {
  return std::make_unique<Draft>(impl_->drafts, std::move(base));
}
Result<void> Catalog::commit(Draft& draft, const CommitRows& rows, bool placed) {
  const JobClaims::Scope scope{job_claims()};
  return impl_->changer.commit(draft, rows, placed);
}
Result<void> Catalog::follow(const Draft& draft) {
  const JobClaims::Scope scope{job_claims()};
  const auto followed = impl_->changer.follow(draft);
  const auto rejoined = impl_->regrouper.rejoin(draft.base(), *draft.schema());
  return followed ? rejoined : followed;
}
Regrouper& Catalog::regrouper() { return impl_->regrouper; }

/// What this leaves behind, sweep() finds once the gateway is gone.
void Catalog::discard(Draft& draft, bool placed) {
  for (const auto& [id, table] : draft.schema()->tables) {
    if (draft.owns(id)) impl_->row_ids.forget(id);
  }
  (void)impl_->drafts.discard(draft.ticket(), draft.next_id(), placed);
}

RowidFloors& Catalog::rowid_floors() { return impl_->rowid_floors; }
OpenWriters& Catalog::open_writers() { return impl_->open_writers; }

uint64_t Catalog::number() const { return impl_->gateway.schema()->next_id >> proto::object_ids_log2; }
env::Meta& Catalog::meta() const { return impl_->metadata; }
DatabaseNumbers Catalog::numbers() { return {impl_->metadata, impl_->key_space, number()}; }

Result<void> Catalog::with_shadow(const Schema& seen, const std::function<Result<void>(sqlite3*)>& use) {
  return impl_->changer.with_shadow(seen, use);
}

void Catalog::look_soon() {
  impl_->gateway.look_soon();
  impl_->note_use();
}

bool Catalog::rest(std::function<void()> wake) {
  const bool rests = !impl_->used.exchange(false) && !impl_->is_migrating && !impl_->gateway.has_pins();
  impl_->wake = rests ? std::move(wake) : nullptr;
  return rests;
}

Result<void> Catalog::tick() {
  if (impl_->ticking.exchange(true)) return {};
  auto done = impl_->gateway.tick();
  if (done) done = impl_->clients.tell(impl_->gateway.name(), impl_->gateway.lease());
  // While transactions are open it does not rely on the watch, and looks for a question as often as for a new schema.
  const auto ticks_per_look = std::max<int64_t>(impl_->options.refresh_interval / CatalogOptions{}.refresh_interval, 1);
  if (++impl_->ticks % ticks_per_look == 0 && impl_->gateway.has_pins()) impl_->open_writers.look_soon();
  if (done) done = impl_->open_writers.tick();
  impl_->is_migrating = !impl_->gateway.schema()->open.empty();
  if (done && impl_->is_migrating) done = impl_->use.tell(impl_->gateway.name(), impl_->gateway.lease(), impl_->options.now());
  const Duration interval = impl_->gateway.committing().empty() ? sweep_interval : doubt_sweep_interval;
  if (const Instant now = impl_->options.now(); done && now - impl_->swept >= interval) {
    impl_->swept = now;
    done = impl_->drafts.sweep();
  }
  if (done) done = job_claims().release_unused();
  if (done && impl_->wants_level.exchange(false)) impl_->ask_cluster_level();
  if (done) impl_->statistics.tick();
  impl_->ticking = false;
  return done;
}

}  // namespace ddb::sql
