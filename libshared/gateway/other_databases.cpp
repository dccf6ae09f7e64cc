#include "gateway/other_databases.hpp"

#include <algorithm>
#include <utility>

#include "client/kv_client.hpp"
#include "codec/archive.hpp"
#include "codec/crc.hpp"
#include "env/dropped.hpp"
#include "proto/stub_event.hpp"
#include "sql/catalog/schema_store.hpp"

namespace ddb::gateway {

namespace {

constexpr Duration keep_open = std::chrono::seconds{2};
constexpr Duration hand_over_interval = std::chrono::minutes{1};
constexpr Duration drop_patience = std::chrono::seconds{6};  // other gateways close theirs in that time
constexpr Duration drop_retry = std::chrono::milliseconds{100};

/// For the log and `ddb-status events`. An event that cannot be stored must not keep the client out.
void report_alias(const OtherDatabases::Room& room, const std::string& name) {
  const proto::StubEvent event{
      room.kv.now().value_or(Timestamp{}).millis(), "database_alias",
      "database \"" + name + "\" was never created, and is now an alias of the main one: see Databases in ddb-pg(7)"};
  const Bytes key = Bytes{proto::stub_event_prefix} + std::to_string(codec::crc32c(event.text) % proto::stub_event_slots);
  (void)room.meta.txn({}, {{key, codec::encode(event), {}, {}}});
  if (room.cluster.options().warning) room.cluster.options().warning(event.text);
}

}  // namespace

Result<std::shared_ptr<OpenDatabase>> OtherDatabases::find(const std::string& name, bool& is_new, sql::UnknownName unknown) {
  const auto found = databases_.find(name, unknown);
  if (!found) return std::unexpected(found.error());
  is_new = found->is_new;
  if (is_new) report_alias(room_, name);
  if (found->record.kind == sql::DatabaseKind::main) return nullptr;
  const uint64_t number = found->record.number;
  if (const auto held = open_.find(number); held != open_.end()) {
    held->second.used = held->second.named = net::Loop::now();
    return held->second.database;
  }
  auto meta = std::make_unique<sql::DatabaseMeta>(room_.meta, number);
  sql::DatabaseMeta* const own = meta.get();
  const Bytes version_key = own->outside(sql::SchemaStore::version_key);
  auto database = std::make_shared<OpenDatabase>(room_.cluster, room_.fibers, std::move(meta), version_key, room_.trouble, name);
  if (auto opened = database->open(room_.kv, room_.options()); !opened) return std::unexpected(opened.error());
  const auto [held, is_first] =
      open_.try_emplace(number, Held{database, own, net::Loop::now(), net::Loop::now(), name, net::Loop::now()});
  if (!is_first) database->close();  // another client was faster
  return held->second.database;
}

Result<std::shared_ptr<OpenDatabase>> OtherDatabases::find_listed(const std::string& name) {
  // Nobody can drop a database that is open here, unless this gateway has lost its lease.
  for (auto& [number, held] : open_) {
    if (held.name != name || net::Loop::now() - held.named >= keep_open) continue;
    held.used = net::Loop::now();
    return held.database;
  }
  const auto exists = databases_.has(name);
  if (!exists) return std::unexpected(exists.error());
  if (!*exists) return fail(Code::not_found, "there is no database " + name, "leave out the name for the main one");
  bool is_new = false;
  return find(name, is_new);
}

void OtherDatabases::close_unused(Duration for_so_long) {
  std::vector<Held> unused;
  const Instant now = net::Loop::now();
  for (auto at = open_.begin(); at != open_.end();) {
    if (at->second.database.use_count() > 1) at->second.used = now;
    if (at->second.database.use_count() > 1 || now - at->second.used < for_so_long) {
      ++at;
      continue;
    }
    unused.push_back(std::move(at->second));
    at = open_.erase(at);
  }
  for (const Held& held : unused) {
    // Most databases have dropped nothing, and this question leaves with the requests that close them.
    const Bytes prefix = held.meta->outside(env::dropped_prefix);
    const auto dropped = client::begin_wait<env::MetaRange>(room_.fibers, [&](client::Done<env::MetaRange> done) {
      room_.cluster.oracle().range(prefix, prefix_end(prefix), std::move(done));
    });
    held.database->close();
    if (const auto listed = dropped(); !listed || !listed->entries.empty()) hand_over(held);
  }
}

void OtherDatabases::hand_over(const Held& held) {
  if (const auto done = held.meta->hand_over_dropped(); !done && room_.trouble) room_.trouble(done.error());
}

void OtherDatabases::look_after() {
  if (open_.empty()) return;
  close_unused(keep_open);
  const Instant now = net::Loop::now();
  std::vector<Held> due;
  for (auto& [number, held] : open_) {
    if (now - held.handed_over < hand_over_interval) continue;
    held.handed_over = now;
    due.push_back(held);
  }
  for (const Held& held : due) hand_over(held);
}

void OtherDatabases::close() { close_unused({}); }

Result<void> OtherDatabases::drop(const std::string& name) {
  const auto sleep = room_.options().sleep;
  const Instant until = net::Loop::now() + drop_patience;
  for (;;) {
    close_unused({});
    auto dropped = databases_.drop(name);
    if (dropped || dropped.error().code != Code::try_again || net::Loop::now() >= until) return dropped;
    sleep(drop_retry);
  }
}

}  // namespace ddb::gateway
