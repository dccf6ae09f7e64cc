#include "sql/catalog/gateway_schema.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/rule.hpp"
#include "sql/catalog/definition_locks.hpp"
#include "sql/catalog/frozen_tables.hpp"
#include "sql/catalog/index_ref.hpp"
#include "sql/catalog/journal.hpp"
#include "sql/catalog/schema_copy.hpp"
#include "sql/catalog/schema_level.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/attempts.hpp"
#include "sql/schema/index_kinds.hpp"
#include "sql/schema/rowid_layout.hpp"
#include "sql/schema/schema_merge.hpp"
#include "sql/schema_text/typed_table.hpp"

namespace ddb::sql {

namespace {

constexpr int entry_attempts_max = 20;                      // to enter, against other gateways' changes
constexpr Duration nap_min = std::chrono::milliseconds{1};  // between looks at the others; doubled
constexpr Duration nap_max = std::chrono::milliseconds{16};
/// What a transaction gets that has not touched what has changed: most that are about to have done so by then.
constexpr Duration bystander_grace = std::chrono::milliseconds{100};
constexpr Duration quiet_wait = std::chrono::seconds{3};    // longer than what gateways that live take (drain_max)
constexpr Duration retry_window = std::chrono::minutes{1};  // SC16

std::unexpected<Error> moved_on() {
  return fail(Code::conflict, "the schema has changed since the transaction began", "restart the transaction");
}

}  // namespace

GatewaySchema::GatewaySchema(env::Meta& meta, const CatalogOptions& options, std::function<void()> entered)
    : options_{options},
      entered_{std::move(entered)},
      meta_{meta},
      store_{meta},
      lease_{meta, options.gateway, options.address, options.lease_ttl, options.now} {}

std::shared_ptr<const Schema> GatewaySchema::schema() const {
  const std::lock_guard lock{mutex_};
  return schema_;
}

StoredSchema GatewaySchema::current() const {
  const std::lock_guard lock{mutex_};
  StoredSchema stored{*schema_, revision_, committing_, level_, {}, has_split_access_};
  stored.schema.next_id = next_id_;
  return stored;
}

/// SC15. A commit under way keeps this gateway from the announcement; it gives up rather than wait for the announced transaction's rows.
void GatewaySchema::freeze(const std::set<uint64_t>& tables, uint64_t version) {
  for (const uint64_t table : tables) frozen_[table] = {.version = version};
  for (auto& [id, pin] : pins_)
    if (pin.committing && std::ranges::any_of(pin.touched, [&](uint64_t table) { return tables.contains(table); }))
      pin.overtaken = true;
}

/// The announced transaction is over. A table that is as it was is remembered until a commit has passed it (SC16).
void GatewaySchema::thaw(Instant now) {
  for (auto& [table, last] : frozen_)
    if (last.ended == Instant{}) last.ended = now;
  std::erase_if(frozen_, [&](const auto& one) {
    return now - one.second.ended > retry_window && has_changed(one.first, one.second.version);
  });
}

void GatewaySchema::take_over(StoredSchema stored, const std::set<uint64_t>& frozen) {
  const Instant now = options_.now();
  const std::lock_guard lock{mutex_};
  if (stored.schema.version < schema_->version || (stored.schema.version == schema_->version && stored.revision < revision_))
    return;
  if (!committing_.empty() && stored.schema.version > schema_->version) with_rows_ = stored.schema.version;
  if (stored.committing != committing_) {
    thaw(now);
    freeze(frozen, stored.schema.version);
  }
  // SC12: an announced transaction has a version with the same objects, so transactions on the one before need not end for it.
  const bool is_same =
      !stored.committing.empty() && stored.schema.version == schema_->version + 1 && same_objects(stored.schema, *schema_);
  for (auto& [id, pin] : pins_) {
    if (is_same && pin.version == schema_->version && !pin.overtaken) pin.version = stored.schema.version;
    if (pin.since == Instant{} && pin.version < stored.schema.version) pin.since = now;
  }
  revision_ = stored.revision;
  next_id_ = stored.schema.next_id;
  committing_ = std::move(stored.committing);
  in_doubt_ = !committing_.empty();
  level_ = std::move(stored.level);
  has_split_access_ = stored.has_split_access;
  // Sessions make everything anew for another schema: not for the same objects.
  if (stored.schema.version == schema_->version) return;
  schema_ = sealed(std::move(stored.schema));
  const Sides before = std::exchange(sides_, sides_of(schema_));
  for (const Side side : {Side::before, Side::after})
    for (const uint64_t table : changed_for_users(*before.of(side), *sides_.of(side))) changed_[table] = schema_->version;
}

Result<StoredSchema> GatewaySchema::load() {
  auto stored = store_.load();
  if (!stored || !stored->doubted_since || options_.journal == nullptr) return stored;
  const auto recovered = SchemaCopy{meta_, options_.journal->kv()}.recover();
  return recovered ? store_.load() : std::unexpected(recovered.error());
}

/// N7. The change stands even if this fails, and upkeep copies it later.
void GatewaySchema::copy_to_nodes() {
  if (options_.journal == nullptr) return;
  const auto copied = SchemaCopy{meta_, options_.journal->kv()}.update();
  if (!copied && options_.warning) options_.warning("the nodes have no copy of the new schema yet: " + copied.error().message);
}

Result<void> GatewaySchema::enter() {
  store_.forget();
  return with_attempts(entry_attempts_max, [&](int) -> Attempted<> {
    auto stored = load();
    if (!stored) return std::unexpected(stored.error());
    const auto frozen = frozen_tables(meta_, *stored);
    if (!frozen) return std::unexpected(frozen.error());
    const auto entered = lease_.enter(std::min(stored->schema.version, oldest_committing()), stored->revision);
    if (!entered) return std::unexpected(entered.error());
    if (!*entered) return schema_keeps_changing();
    if (entered_) entered_();
    with_rows_ = stored->schema.version;  // commits did not wait for this gateway
    take_over(std::move(*stored), *frozen);
    return {};
  });
}

/// What is on its way under an earlier lease may arrive as long as that would have lasted (SC5).
uint64_t GatewaySchema::oldest_committing() const {
  const std::lock_guard lock{mutex_};
  uint64_t oldest = UINT64_MAX;
  for (const auto& [id, pin] : pins_)
    if (pin.committing) oldest = std::min(oldest, pin.version);
  return oldest;
}

Result<void> GatewaySchema::ensure_lease() {
  if (surpassed_)
    if (auto done = refresh(); !done) return done;
  return lease_.valid() ? Result<void>{} : renew();
}

Result<void> GatewaySchema::renew() {
  const auto job = [this]() -> Result<void> {
    if (lease_.valid()) return {};
    const auto kept = lease_.keep();
    if (kept && *kept && lease_.valid()) return {};
    if (!kept && kept.error().code != Code::unknown_outcome) return std::unexpected(kept.error());
    return enter();
  };
  return DDB_KEEPS("SC22") ? renewal_.run(job) : job();
}

Result<void> GatewaySchema::refresh() {
  const auto stored = store_.revision();
  if (!stored) return std::unexpected(stored.error());
  {
    const std::lock_guard lock{mutex_};
    if (*stored == revision_) return {};
  }
  return loading_.run([this] { return reload(); });
}

Result<void> GatewaySchema::reload() {
  auto loaded = load();
  surpassed_ = !loaded && loaded.error().code == Code::refused;
  if (!loaded) return std::unexpected(loaded.error());
  const auto frozen = frozen_tables(meta_, *loaded);
  if (!frozen) return std::unexpected(frozen.error());
  take_over(std::move(*loaded), *frozen);
  return {};
}

bool GatewaySchema::has_changed(uint64_t table, uint64_t since_version) const {
  const auto at = changed_.find(table);
  return at != changed_.end() && at->second > since_version;
}

/// It has touched a table that is another now.
bool GatewaySchema::needs_version(const Pin& pin) const {
  return std::ranges::any_of(pin.touched, [&](uint64_t table) { return has_changed(table, pin.version); });
}

/// The oldest version in use here. Transactions on a superseded one have had their time after drain_max, or sooner, save those that are
/// committing (SC2). They go on under the newest one if they can (SC6).
uint64_t GatewaySchema::version_in_use() {
  const Instant now = options_.now();
  const std::lock_guard lock{mutex_};
  uint64_t oldest = schema_->version;
  for (auto at = pins_.begin(); at != pins_.end();) {
    const Pin& pin = at->second;
    const Duration grace = needs_version(pin) ? options_.drain_max : std::min(options_.drain_max, bystander_grace);
    const bool had_time = now - pin.since >= grace || !pin.shared.empty();  // SC16: it may wait for whoever waits for this
    const bool over = pin.since != Instant{} && had_time && !pin.committing;
    if (!over) oldest = std::min(oldest, pin.version);
    at = over ? pins_.erase(at) : std::next(at);
  }
  return oldest;
}

Result<void> GatewaySchema::announce() {
  const auto announced = lease_.announce(version_in_use());
  if (!announced) return std::unexpected(announced.error());
  return *announced ? Result<void>{} : renew();
}

Result<void> GatewaySchema::tick() {
  if (surpassed_) return refresh();  // its lease runs out
  if (lease_.due()) {
    const auto kept = lease_.keep();
    if (!kept) return std::unexpected(kept.error());
    if (!*kept)
      if (auto done = renew(); !done) return done;
  }
  const bool told = told_of_change_.exchange(false);
  if (told || options_.now() - refreshed_ >= options_.refresh_interval) {
    refreshed_ = options_.now();
    if (auto done = refresh(); !done) return done;
  }
  return announce();
}

std::shared_ptr<const Schema> GatewaySchema::seen_by(const std::string& named) const {
  const std::lock_guard lock{mutex_};
  if (schema_->open.empty()) return sides_.of(Side::before);  // every statement asks several times
  return sides_.of(side_for(*schema_, named, lease_.name(), ahead_).value_or(Side::before));
}

GatewaySchema::Pinned GatewaySchema::hold(Side side) {
  const uint64_t id = next_pin_++;
  Pin& pin = pins_.try_emplace(pins_.end(), id)->second;
  pin.version = schema_->version;
  pin.epoch = lease_.epoch();
  pin.touched.swap(spare_touched_);
  return {id, side, sides_.of(side)};
}

Result<GatewaySchema::Pinned> GatewaySchema::pin(const std::string& named) {
  if (auto held = ensure_lease(); !held) return std::unexpected(held.error());
  const std::lock_guard lock{mutex_};
  if (schema_->open.empty()) return hold(Side::before);
  const auto side = side_for(*schema_, named, lease_.name(), ahead_);
  return side ? Result<Pinned>{hold(*side)} : std::unexpected(side.error());
}

Result<GatewaySchema::Pinned> GatewaySchema::pin(Side side) {
  if (auto held = ensure_lease(); !held) return std::unexpected(held.error());
  const std::lock_guard lock{mutex_};
  if (!can_read(*schema_, side, ahead_)) return moved_on();  // the next attempt chooses its side again
  return hold(side);
}

/// SC15, SC16.
Result<bool> GatewaySchema::passes_frozen(Pin& pin) {
  bool passes = true;
  for (const uint64_t table : pin.touched) {
    const auto found = frozen_.find(table);
    if (found == frozen_.end()) continue;
    const Freeze last = found->second;
    if (pin.version < schema_->version && pin.version <= last.version) return moved_on();
    if (has_changed(table, last.version)) continue;  // no attempt will follow
    if (std::ranges::find(pin.shared, table) == pin.shared.end()) {
      pin.shared.push_back(table);
      return fail(Code::busy, "another transaction changes the table", {}, definition_key(table));
    }
    if (last.ended == Instant{}) passes = false;
    else if (options_.now() - last.ended > retry_window) frozen_.erase(found);
  }
  return passes;
}

Result<bool> GatewaySchema::enter_commit(uint64_t pin, LeaseId under) {
  if (auto held = ensure_lease(); !held) return std::unexpected(held.error());
  const std::lock_guard lock{mutex_};
  if (under != LeaseId{} && under != lease_.id())
    return fail(Code::conflict, "the session has lost its locks: the gateway was out of touch for too long",
                "others may have them: run it again");
  const auto at = pins_.find(pin);
  if (at == pins_.end() || at->second.epoch != lease_.epoch()) return moved_on();
  const auto passes = frozen_.empty() || !DDB_KEEPS("SC16") ? Result<bool>{true} : passes_frozen(at->second);
  if (passes.value_or(false)) at->second.committing = true;
  return passes;
}

Duration GatewaySchema::left(uint64_t pin) const {
  const std::lock_guard lock{mutex_};
  const auto at = pins_.find(pin);
  return at == pins_.end() || at->second.epoch != lease_.epoch() || at->second.overtaken ? Duration{} : lease_.left();
}

Bytes GatewaySchema::committing() const {
  if (!in_doubt_) return {};
  const std::lock_guard lock{mutex_};
  return committing_;
}

void GatewaySchema::touch(uint64_t pin, uint64_t table) {
  const std::lock_guard lock{mutex_};
  if (const auto at = pins_.find(pin); at != pins_.end()) at->second.touched.push_back(table);
}

void GatewaySchema::release(uint64_t pin) {
  const std::lock_guard lock{mutex_};
  const auto at = pins_.find(pin);
  if (at == pins_.end()) return;
  spare_touched_.swap(at->second.touched);
  spare_touched_.clear();
  pins_.erase(at);
}

bool GatewaySchema::has_pins() const {
  const std::lock_guard lock{mutex_};
  return !pins_.empty();
}

Result<StoredSchema> GatewaySchema::newest() {
  if (auto done = refresh(); !done) return std::unexpected(done.error());
  return current();
}

Result<StoredSchema> GatewaySchema::settled() {
  auto newest = this->newest();
  if (!newest) return newest;
  StoredSchema now = *std::move(newest);
  if (auto done = wait_for(now.schema.version); !done) return std::unexpected(done.error());
  return now;
}

Result<Revision> GatewaySchema::save_head(const StoredSchema& before, StoredSchema after, AlsoInMeta also,
                                          const std::set<uint64_t>& frozen) {
  const auto saved = store_.save_head(before, after, std::move(also));
  if (!saved || !*saved) return saved;
  after.revision = *saved;
  take_over(std::move(after), frozen);
  return saved;
}

/// While an earlier release may run, a large list of roles stays whole, so that changing it never fails for that reason.
bool GatewaySchema::may_split_access(const StoredSchema& before, const Schema& after) {
  return !before.has_split_access && options_.cluster_level && should_split_access(before.schema, after) &&
         options_.cluster_level() >= split_access_cluster_level && lease_.all_know(split_access_level().number);
}

/// The new indexes that take level 15, with their tables.
static std::vector<IndexRef> new_indexes_of_level_15(const Schema& before, const Schema& after) {
  std::vector<IndexRef> found;
  for (const auto& [id, table] : after.tables) {
    const auto was = before.tables.find(id);
    if (was != before.tables.end() && &was->second == &table) continue;
    for (const Index& index : table.indexes)
      if ((was == before.tables.end() || was->second.index(index.id) == nullptr) && is_of_level_15(table, index))
        found.push_back({id, index.id});
  }
  return found;
}

/// A typed table is one of PostgreSQL's clients, which know no rowids.
bool GatewaySchema::lay_out_new_tables(const Schema& before, Schema& after) {
  constexpr uint32_t cluster_level = 9, schema_level = 14;
  std::vector<IndexRef> lowered = new_indexes_of_level_15(before, after);
  if (!lowered.empty() && (level_of(before).number >= level_of_new_indexes || all_know(level_of_new_indexes))) lowered.clear();
  for (const IndexRef& ref : lowered) keep_below_level_15(after.tables.edit(ref.table), ref.index);
  if (!options_.is_adopted || !options_.is_adopted()) return !lowered.empty();
  std::vector<uint64_t> ids;
  for (const auto& [id, table] : after.tables)
    if (can_store_by_rowid(table) && !before.tables.contains(id) && !is_typed(table) && !rowid_name(table).empty())
      ids.push_back(id);
  if (ids.empty()) return !lowered.empty();
  if (std::ranges::none_of(before.tables, [](const auto& one) { return one.second.has_key_beside_rowid(); })) {
    if ((options_.cluster_level && options_.cluster_level() < cluster_level) || !all_know(schema_level)) return !lowered.empty();
  }
  for (const uint64_t id : ids) {
    Table& table = after.tables.edit(id);
    store_by_rowid(table, table.primary_key_index);
  }
  return true;
}

/// SC11. Who does not know `after` is kept out first, and then looked for: else he could come in between.
Result<std::optional<StoredSchema>> GatewaySchema::make_way(StoredSchema before, const Schema& after) {
  const SchemaLevel now = store_.level_of(before.schema, before.has_split_access);
  const SchemaLevel wanted = store_.level_of(after, may_split_access(before, after));
  if (wanted.number <= now.number) return before;
  if (before.level.number < wanted.number) {
    const auto raised = store_.raise_level(before, wanted);
    if (!raised && raised.error().code != Code::unknown_outcome) return std::unexpected(raised.error());
    if (!raised || !*raised) return std::nullopt;
    before.revision = *raised;
    before.level = wanted;
  }
  if (auto known = lease_.all_know(wanted.number); !known && DDB_KEEPS("SC11")) {
    (void)store_.raise_level(before, now);  // else the next change does it
    return std::unexpected(known.error());
  }
  return before;
}

Result<bool> GatewaySchema::save(const StoredSchema& before, const Schema& after, const std::vector<env::KeySpan>& dropped,
                                 AlsoInMeta also) {
  DDB_ASSERT(after.version == before.schema.version + 1);
  const auto open = make_way(before, after);
  if (!open) return std::unexpected(open.error());
  if (!*open) return false;
  job_claims_.add_writes(before.schema, after, also.ops);
  const auto saved = store_.save(**open, after, dropped, std::move(also));
  if (!saved) return std::unexpected(saved.error());
  if (!*saved) return false;
  const bool is_split = saves_split_access(**open, after);
  StoredSchema stored{after, *saved, {}, store_.level_of(after, is_split), {}, is_split};
  if (is_split && after.access != before.schema.access) stored.schema.access = in_split_order(*after.access);
  store_.note_saved(stored);
  take_over(std::move(stored));
  if (invalidates_schema(before.schema, after)) copy_to_nodes();
  return true;
}

Result<void> GatewaySchema::await_commits(uint64_t version) {
  std::vector<uint64_t> committing;
  {
    const std::lock_guard lock{mutex_};
    for (const auto& [id, pin] : pins_)
      if (pin.committing) committing.push_back(id);
  }
  const auto have_ended = [&] {
    const std::lock_guard lock{mutex_};
    return std::ranges::none_of(committing, [&](uint64_t id) { return pins_.contains(id); });
  };
  const Instant until = options_.now() + options_.lease_ttl + quiet_wait;
  for (Duration nap = nap_min; options_.now() < until; nap = std::min(2 * nap, nap_max)) {
    const auto others = version == 0 ? version : lease_.lowest_of_others(version);
    if (!others) return std::unexpected(others.error());
    if (*others >= version && have_ended()) return {};
    options_.sleep(nap);
  }
  return fail(Code::deadlock, "an explicit rowid waits for a commit that does not end", "restart the transaction");
}

Result<void> GatewaySchema::wait_for(uint64_t version) {
  const Instant start = options_.now();
  bool told = false;
  for (Duration nap = nap_min;; nap = std::min(2 * nap, nap_max)) {
    if (auto done = ensure_lease(); !done) return done;
    // What this gateway uses, it knows better than its announcement, which tick() writes, for the others' sake.
    const auto others = lease_.lowest_of_others(version);
    if (!others) return std::unexpected(others.error());
    const uint64_t lowest = std::min(*others, version_in_use());
    if (lowest >= version) return {};
    if (!told && options_.warning && options_.now() - start > quiet_wait) {
      told = true;
      options_.warning("still waiting: a gateway has not taken schema version " + std::to_string(version) +
                       "; if it is gone, its lease runs out within " +
                       std::to_string(std::chrono::ceil<std::chrono::seconds>(options_.lease_ttl).count()) + " s");
    }
    if (options_.now() - start > options_.change_wait_max)
      return fail(Code::try_again, "a gateway stays at schema version " + std::to_string(lowest),
                  "end its transactions, or stop it and wait for its lease to run out");
    options_.sleep(nap);
  }
}

}  // namespace ddb::sql
