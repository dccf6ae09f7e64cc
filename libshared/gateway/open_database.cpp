#include "gateway/open_database.hpp"

#include <algorithm>
#include <utility>

#include "client/row_locks.hpp"
#include "sql/catalog/deadlock_detector.hpp"
#include "sql/catalog/open_writers.hpp"
#include "sql/catalog/schema_store.hpp"

namespace ddb::gateway {

namespace {

constexpr Duration close_poll = std::chrono::milliseconds{1};
/// Between two looks at the schema, whose changes a watch reports at once; and between two ticks while no session uses it.
constexpr Duration rest_interval = std::chrono::seconds{1};
constexpr uint32_t awaited_locks_max = 20'000;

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

Result<void> OpenDatabase::open(env::Kv& kv, sql::CatalogOptions options) {
  sleep_ = options.sleep;
  options.refresh_interval = std::max(options.refresh_interval, rest_interval);
  // Before the catalog's requests, so that they leave together. The first tick finds what these miss until it is open.
  watch(sql::OpenWriters::question_key, {}, [this](BytesView question) {
    if (catalog_) catalog_->open_writers().hear(question);
    if (catalog_) catalog_->open_writers().look_soon();
    look_now();
  });
  watch_schema();
  const auto await_writers = follow_writers();
  auto catalog = sql::Catalog::open(*meta_, kv, std::move(options));
  if (const auto known = catalog ? await_writers() : std::unexpected(catalog.error()); !known) {
    unwatch_all();
    return known;
  }
  catalog_ = *std::move(catalog);
  catalog_->open_writers().wait_context().row_locks = [this](bool awaited) {
    return client::row_locks(cluster_, fibers_, {}, awaited_locks_max, awaited);
  };
  tick_later();
  return {};
}

/// The watch begins before the read, so what it has reported is at least as new. The result waits for the read.
std::function<Result<void>()> OpenDatabase::follow_writers() {
  if (name_.empty()) return [] { return Result<void>{}; };
  watch(writers_key, {}, [this](BytesView value) {
    writers_ = decode_writers(value);
    if (catalog_ && writers_ == Writers::concurrent) catalog_->row_ids().end_turns();
  });
  const auto ask = [&](client::Done<env::MetaRange> done) { cluster_.oracle().range(outside(writers_key), {}, std::move(done)); };
  return [this, answer = client::begin_wait<env::MetaRange>(fibers_, ask)]() -> Result<void> {
    const auto stored = answer();
    if (!stored) return std::unexpected(stored.error());
    if (!writers_ && !stored->entries.empty()) writers_ = decode_writers(stored->entries.front().value);
    return {};
  };
}

/// The same database's keys have the same prefix.
Bytes OpenDatabase::outside(BytesView key) const {
  return version_key_.substr(0, version_key_.size() - BytesView{sql::SchemaStore::version_key}.size()) + Bytes{key};
}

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
