#include "gateway/other_databases.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "client/kv_client.hpp"
#include "codec/archive.hpp"
#include "codec/crc.hpp"
#include "env/dropped.hpp"
#include "proto/stub_event.hpp"
#include "sql/catalog/database_swap.hpp"
#include "sql/catalog/find_database.hpp"
#include "sql/catalog/schema_store.hpp"

namespace ddb::gateway {

namespace {

constexpr Duration keep_open = std::chrono::seconds{2};
constexpr Duration hand_over_interval = std::chrono::minutes{1};
constexpr Duration drop_patience = std::chrono::seconds{6};  // other gateways close theirs in that time
constexpr Duration drop_retry = std::chrono::milliseconds{100};
/// Between looks for a schema change that a watch has missed. The main database looks more often, and so probes the connection.
constexpr Duration other_refresh_interval = std::chrono::seconds{5};
constexpr size_t unused_part_of_limit = 16;

/// An estimate, from tables of ten columns and two indexes.
size_t memory_of(OpenDatabase& database) {
  constexpr size_t empty_bytes = 32 << 10, table_bytes = 8 << 10, other_bytes = 2 << 10;
  const auto schema = database.catalog().schema();
  return empty_bytes + schema->tables.size() * table_bytes +
         (schema->objects().size() + schema->triggers.size() + schema->policies.size()) * other_bytes;
}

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
  const Instant asked = net::Loop::now();
  const auto found = databases_.find(name, unknown);
  if (!found) return std::unexpected(found.error());
  is_new = found->is_new;
  if (is_new) report_alias(room_, name);
  if (found->record.kind == sql::DatabaseKind::main) return nullptr;
  const uint64_t number = found->record.number;
  if (!opening_) opening_.emplace(room_.options().park);
  std::shared_ptr<OpenDatabase> database;
  bool has_opened = false;
  const auto open_once = [&]() -> Result<void> {
    has_opened = !open_.contains(number);
    auto opened = has_opened ? open(*found) : find_open(number);
    if (!opened) return std::unexpected(opened.error());
    database = *std::move(opened);  // so that it stays open
    return {};
  };
  while (!open_.contains(number))
    if (const auto opened = opening_->run(open_once, number); !opened) return std::unexpected(opened.error());
  // DB6: `handed_over` begins with the opening, so a name that was read later was read while a rename would have seen this
  // gateway. The opening has checked its own name. Any other is read again.
  if (has_opened || open_.at(number).handed_over < asked) {
    open_.at(number).named = asked;
  } else {
    database = find_open(number);
    const auto again = databases_.find(name, sql::UnknownName::borrow);
    if (!again || again->record != found->record) {
      database.reset();
      if (!open_.at(number).is_used()) close(number);  // it may have been opened under a name that it has lost
      if (!again) return std::unexpected(again.error());
      return fail(Code::try_again, "database \"" + name + "\" was replaced meanwhile", "try again");
    }
  }
  open_.at(number).name = name;
  return find_open(number);
}

std::shared_ptr<OpenDatabase> OtherDatabases::find_open(uint64_t number) {
  const auto held = open_.find(number);
  if (held == open_.end()) return nullptr;
  held->second.used = net::Loop::now();
  return held->second.database;
}

Result<std::shared_ptr<OpenDatabase>> OtherDatabases::open(const sql::NamedDatabase& found) {
  const std::string& name = found.name;
  const uint64_t number = found.record.number;
  make_room();
  auto meta = std::make_unique<sql::DatabaseMeta>(room_.meta, number);
  sql::DatabaseMeta* const own = meta.get();
  const Bytes version_key = own->outside(sql::SchemaStore::version_key);
  auto database = std::make_shared<OpenDatabase>(room_.cluster, room_.fibers, std::move(meta), version_key, room_.trouble, name);
  sql::CatalogOptions options = room_.options();
  options.refresh_interval = other_refresh_interval;
  own->begin_opening(found);
  if (auto opened = database->open(room_.kv, std::move(options)); !opened) return std::unexpected(opened.error());
  own->end_opening();
  const Instant now = net::Loop::now();
  const auto [held, is_first] = open_.try_emplace(number, Held{database, own, now, now, name, now - sql::database_name_trust});
  DDB_ASSERT(is_first);
  held->second.memory.resize(memory_of(*database));
  return database;
}

/// Whoever opens a database closes others first, so that closing keeps up with any number of clients.
void OtherDatabases::make_room() {
  const MemoryBudget& budget = MemoryBudget::of_process();
  for (;;) {
    size_t unused_bytes = 0;
    auto oldest = open_.end();
    for (auto at = open_.begin(); at != open_.end(); ++at) {
      if (at->second.is_used()) continue;
      unused_bytes += at->second.memory.bytes();
      if (oldest == open_.end() || at->second.used < oldest->second.used) oldest = at;
    }
    if (unused_bytes <= std::min(budget.limit() / unused_part_of_limit, budget.available())) return;
    close(oldest->first);
  }
}

Result<std::shared_ptr<OpenDatabase>> OtherDatabases::find_listed(const std::string& name) {
  // Nobody can drop a database that is open here, unless this gateway has lost its lease.
  for (auto& [number, held] : open_) {
    if (held.name != name || net::Loop::now() - held.named >= sql::database_name_trust) continue;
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
  const Instant now = net::Loop::now();
  for (auto at = open_.begin(); at != open_.end();) {
    const uint64_t number = at->first;
    if (at->second.is_used()) at->second.used = net::Loop::now();
    else if (now - at->second.used >= for_so_long) close(number);
    at = open_.upper_bound(number);  // others may have run
  }
}

void OtherDatabases::close(uint64_t number) {
  const Held held = std::move(open_.extract(number).mapped());
  // Most databases have dropped nothing, and this question leaves with the requests that close them.
  const Bytes prefix = held.meta->outside(env::dropped_prefix);
  const auto dropped = client::begin_wait<env::MetaRange>(room_.fibers, [&](client::Done<env::MetaRange> done) {
    room_.cluster.oracle().range(prefix, prefix_end(prefix), std::move(done));
  });
  held.database->close();
  if (const auto listed = dropped(); !listed || !listed->entries.empty()) hand_over(number);
}

void OtherDatabases::hand_over(uint64_t number) {
  if (const auto done = sql::DatabaseMeta{room_.meta, number}.hand_over_dropped(); !done && room_.trouble)
    room_.trouble(done.error());
}

void OtherDatabases::look_after() {
  close_unused(keep_open);
  const Instant now = net::Loop::now();
  std::vector<uint64_t> due;
  for (auto& [number, held] : open_) {
    held.memory.resize(memory_of(*held.database));
    if (now - held.handed_over < hand_over_interval) continue;
    held.handed_over = now;
    due.push_back(number);
  }
  for (const uint64_t number : due) hand_over(number);
}

void OtherDatabases::close() { close_unused({}); }

Result<void> OtherDatabases::drop(const std::string& name) {
  const auto sleep = room_.options().sleep;
  const Instant until = net::Loop::now() + drop_patience;
  const auto meant = sql::find_database_number(room_.meta, name);
  if (!meant && meant.error().code != Code::not_found) return std::unexpected(meant.error());
  for (;;) {
    const auto unused =
        std::ranges::find_if(open_, [&](const auto& one) { return one.second.name == name && !one.second.is_used(); });
    if (unused != open_.end()) close(unused->first);
    auto dropped = databases_.drop(name);
    if (dropped || dropped.error().code != Code::try_again || net::Loop::now() >= until) return dropped;
    sleep(drop_retry);
    // The caller's rights were checked for the database that had the name then.
    const auto number = sql::find_database_number(room_.meta, name);
    if (!number && number.error().code != Code::not_found) return std::unexpected(number.error());
    if (!number || !meant || *number != *meant)
      return fail(Code::not_found, "database \"" + name + "\" does not exist", "it was dropped or renamed meanwhile");
  }
}

}  // namespace ddb::gateway
