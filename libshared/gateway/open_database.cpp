#include "gateway/open_database.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "client/row_locks.hpp"
#include "codec/archive.hpp"
#include "proto/meta_keys.hpp"
#include "proto/meta_list.hpp"
#include "sql/catalog/deadlock_detector.hpp"
#include "sql/catalog/open_writers.hpp"
#include "sql/catalog/schema_store.hpp"

namespace ddb::gateway {

namespace {

constexpr Duration close_poll = std::chrono::milliseconds{1};
/// Between two looks at the schema, whose changes a watch reports at once; and between two ticks while no session uses it.
constexpr Duration rest_interval = std::chrono::seconds{1};
constexpr uint32_t awaited_locks_max = 20'000;
constexpr std::string_view sqlite_settings_prefix = "setting/sqlite_";
constexpr std::string_view table_locks_prefix = "table_lock/";  // the entries of sessions have leases
static_assert(writers_key.starts_with(sqlite_settings_prefix) && file_settings_key.starts_with(sqlite_settings_prefix));

/// LOCK TABLE tells of its gates once, so a gateway that comes later has missed that. If any session has such a lock, or that is
/// unknown, the first writer of each table goes to its gate.
void doubt_gates(env::Meta& meta, sql::Catalog& catalog) {
  const auto locks = meta.range(table_locks_prefix, prefix_end(table_locks_prefix));
  if (locks && std::ranges::all_of(locks->entries, [](const env::MetaEntry& entry) { return entry.lease == LeaseId{}; })) return;
  const auto schema = catalog.schema();
  for (const auto& [id, table] : schema->tables) catalog.open_writers().hear(codec::encode(std::vector<uint64_t>{id}));
}

}  // namespace

OpenDatabase::OpenDatabase(client::ClusterClient& cluster, client::Fibers& fibers, std::unique_ptr<env::Meta> meta,
                           Bytes version_key, std::function<void(const Error&)> trouble, std::string name)
    : cluster_{cluster},
      fibers_{fibers},
      meta_{std::move(meta)},
      version_key_{std::move(version_key)},
      trouble_{std::move(trouble)},
      name_{std::move(name)},
      ticker_{cluster.oracle().loop()} {}

OpenDatabase::~OpenDatabase() = default;

Result<void> OpenDatabase::open(const client::KvClient& kv, sql::CatalogOptions options) {
  kv_.emplace(kv).confine_to(proto::database_of_meta_key(version_key_));
  sleep_ = options.sleep;
  const bool serves_clients = !options.address.empty();
  options.is_adopted = [this] { return is_adopted() || !file_settings_.paths.empty(); };  // also while its tables arrive
  options.refresh_interval = std::max(options.refresh_interval, rest_interval);
  // Before the catalog's requests, so that they leave together. The first tick finds what these miss until it is open.
  watch(sql::OpenWriters::question_key, {}, [this](BytesView question) {
    if (catalog_) catalog_->open_writers().hear(question);
    if (catalog_) catalog_->open_writers().look_soon();
    look_now();
  });
  watch_schema();
  const auto await_settings = follow_settings();
  auto catalog = sql::Catalog::open(*meta_, *kv_, std::move(options));
  if (const auto known = catalog ? await_settings() : std::unexpected(catalog.error()); !known) {
    unwatch_all();
    return known;
  }
  catalog_ = *std::move(catalog);
  catalog_->open_writers().wait_context().row_locks = [this](bool awaited) {
    return client::row_locks(cluster_, fibers_, {}, awaited_locks_max, awaited);
  };
  tick_later();
  // It comes last, because the watch reports later locks only to an open catalog. A short process saves the request.
  if (serves_clients) doubt_gates(*meta_, *catalog_);
  return {};
}

/// The watch begins before the read, so no change is missed. The result waits for the read.
std::function<Result<void>()> OpenDatabase::follow_settings() {
  if (name_.empty()) return [] { return Result<void>{}; };
  watch_settings();
  const Bytes prefix = outside(sqlite_settings_prefix);
  const auto ask = [&](client::Done<env::MetaRange> done) {
    cluster_.oracle().range(prefix, prefix_end(prefix), std::move(done));
  };
  return [this, answer = client::begin_wait<env::MetaRange>(fibers_, ask)]() -> Result<void> {
    const auto stored = answer();
    if (!stored) return std::unexpected(stored.error());
    for (const env::MetaEntry& entry : stored->entries) take_setting(entry);
    return {};
  };
}

void OpenDatabase::watch_settings() {
  const Bytes prefix = outside(sqlite_settings_prefix);
  const auto changed = [this](const proto::WatchReply& reply) {
    for (const env::MetaEvent& event : reply.events)
      if (!event.deleted) take_setting(event.entry);
  };
  watches_[prefix] = cluster_.oracle().watch(prefix, prefix_end(prefix), {},
                                             {.changed = changed, .lost = [this](const Error&) { watch_settings(); }});
}

void OpenDatabase::take_setting(const env::MetaEntry& entry) {
  if (entry.key.ends_with(writers_key) && entry.mod_revision > writers_revision_) {
    writers_revision_ = entry.mod_revision;
    writers_ = decode_writers(entry.value);
    if (catalog_ && writers_ == Writers::concurrent) catalog_->row_ids().end_turns();
  } else if (entry.key.ends_with(file_settings_key) && entry.mod_revision > file_settings_revision_) {
    file_settings_revision_ = entry.mod_revision;
    if (auto stored = codec::decode<FileSettings>(entry.value); stored && stored->page_size > 0)
      file_settings_ = *std::move(stored);
  }
}

Result<void> OpenDatabase::change_file_settings(const std::function<void(FileSettings&)>& change) {
  for (const Bytes key{file_settings_key};;) {
    const auto stored = meta_->range(key, {});
    if (!stored) return std::unexpected(stored.error());
    for (const env::MetaEntry& entry : stored->entries) take_setting(entry);
    FileSettings wanted = file_settings_;
    change(wanted);
    if (wanted == file_settings_) return {};
    const Bytes value = codec::encode(wanted);
    const auto put =
        meta_->txn({{key, stored->entries.empty() ? Revision{} : stored->entries.front().mod_revision}}, {{key, value, {}, {}}});
    if (!put) return std::unexpected(put.error());
    if (!put->succeeded) continue;
    take_setting({.key = key, .value = value, .create_revision = {}, .mod_revision = put->revision, .lease = {}});
    return {};
  }
}

/// The same database's keys have the same prefix.
Bytes OpenDatabase::outside(BytesView key) const {
  return version_key_.substr(0, version_key_.size() - BytesView{sql::SchemaStore::version_key}.size()) + Bytes{key};
}

Bytes OpenDatabase::leased_key() const { return outside(proto::gateway_prefix + catalog_->gateway_name()); }

void OpenDatabase::look_now() {
  if (!catalog_) return;
  catalog_->look_soon();
  if (!ticking_) tick_now();
}

void OpenDatabase::unwatch_all() {
  cluster_.oracle().unwatch(schema_watch_);
  for (const auto& [key, id] : watches_) cluster_.oracle().unwatch(id);
}

/// Only so that other gateways' DDL need not wait for the next look: what a watch misses, that finds.
void OpenDatabase::watch_schema() {
  schema_watch_ = cluster_.oracle().watch(version_key_, {}, {},
                                          {.changed =
                                               [this](const proto::WatchReply& reply) {
                                                 if (!reply.events.empty()) look_now();
                                               },
                                           .lost = [this](const Error&) { watch_schema(); }});
}

void OpenDatabase::watch(BytesView key, Revision from, std::function<void(BytesView value)> heard) {
  const Bytes whole = outside(key);
  watches_[whole] = cluster_.oracle().watch(whole, {}, from,
                                            {.changed =
                                                 [heard](const proto::WatchReply& reply) {
                                                   for (const env::MetaEvent& event : reply.events)
                                                     if (!event.deleted) heard(event.entry.value);
                                                 },
                                             .lost = [this, key = Bytes{key}, heard](const Error&) { watch(key, {}, heard); }});
}

void OpenDatabase::close() {
  if (!catalog_) return;
  closes_ = true;
  while (ticking_) sleep_(close_poll);
  unwatch_all();
  ticker_.cancel();
  catalog_->rest({});
  catalog_.reset();
}

void OpenDatabase::tick_later() {
  ticker_.after(sql::CatalogOptions{}.refresh_interval, [this] { tick_now(); });
}

void OpenDatabase::tick_now() {
  ticking_ = true;
  ticker_.cancel();
  fibers_.spawn([this] { tick(); });
}

void OpenDatabase::tick() {
  if (const auto ticked = catalog_->tick(); !ticked) {
    catalog_->look_soon();
    if (trouble_) trouble_(ticked.error());
  }
  ticking_ = false;
  const auto wake = [this] {
    if (!ticking_) tick_later();
  };
  if (catalog_->rest(wake)) ticker_.after(rest_interval, [this] { tick_now(); });
  else tick_later();
}

}  // namespace ddb::gateway
