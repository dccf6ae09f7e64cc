#include "backup/moment.hpp"

#include <algorithm>
#include <utility>

#include "codec/archive.hpp"
#include "proto/meta_keys.hpp"
#include "proto/meta_list.hpp"
#include "proto/recovery.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/catalog/find_database.hpp"
#include "sql/catalog/schema_copy.hpp"
#include "sql/catalog/schema_store.hpp"

namespace ddb::backup {

namespace {

constexpr Duration quiet_wait_max = std::chrono::seconds{10};
constexpr Duration quiet_nap = std::chrono::milliseconds{10};

/// The main one, and those that have a schema of their own.
Result<std::vector<sql::NamedDatabase>> list_databases(env::Meta& meta) {
  auto all = sql::Databases{meta}.list();
  if (!all) return all;
  std::erase_if(*all, [](const sql::NamedDatabase& one) { return one.record.kind != sql::DatabaseKind::own; });
  all->insert(all->begin(), sql::NamedDatabase{});
  return all;
}

/// nullopt: somebody is committing rows and definitions, so the rows may be ahead of the schema (SC4).
Result<std::optional<SchemaVersions>> read_versions(Connection& connection, std::optional<uint64_t> only) {
  env::Meta& meta = connection.meta();
  const auto databases = only ? std::vector{sql::NamedDatabase{{}, {sql::DatabaseKind::own, *only}}} : list_databases(meta);
  if (!databases) return std::unexpected(databases.error());
  SchemaVersions versions;
  for (const sql::NamedDatabase& database : *databases) {
    const MetaOfDatabase own{meta, database.record.number};
    auto found = own.get().range(proto::schema_head_key, prefix_end(proto::schema_doubt_key));
    if (found && !found->entries.empty() && found->entries.back().key == proto::schema_doubt_key) {  // N7
      const auto recovered = sql::SchemaCopy{own.get(), connection.kv()}.recover();
      found = recovered ? own.get().range(proto::schema_head_key, {}) : std::unexpected(recovered.error());
    }
    if (!found && found.error().code == Code::not_found && !only) continue;  // it is being dropped
    if (!found) return std::unexpected(found.error());
    const auto head =
        found->entries.empty() ? proto::SchemaHead{} : codec::decode<proto::SchemaHead>(found->entries.front().value);
    if (!head)
      return fail(Code::bad_data, std::string{"metadata key "} + proto::schema_head_key + " does not hold what it should");
    if (!head->committing.empty()) return std::nullopt;
    versions[database.record.number] = head->version;
  }
  return versions;
}

Result<Revision> read_recovered(env::Meta& meta) {
  const auto range = meta.range(proto::recovered_prefix, prefix_end(proto::recovered_prefix));
  if (!range) return std::unexpected(range.error());
  Revision last;
  for (const env::MetaEntry& entry : range->entries) last = std::max(last, entry.mod_revision);
  return last;
}

/// nullopt: a schema was changing.
Result<std::optional<Moment>> try_moment(Connection& connection, std::optional<uint64_t> database,
                                         const std::function<Result<void>(const SchemaVersions&)>& read) {
  const auto recovered = read_recovered(connection.meta());
  if (!recovered) return std::unexpected(recovered.error());
  const auto before = read_versions(connection, database);
  if (!before) return std::unexpected(before.error());
  if (!*before) return std::nullopt;
  const auto now = connection.kv().now();
  if (!now) return std::unexpected(now.error());
  if (auto done = read(**before); !done) return std::unexpected(done.error());
  const auto after = read_versions(connection, database);
  if (!after) return std::unexpected(after.error());
  if (*after != *before) return std::nullopt;
  auto pin = connection.pin(*now);
  if (!pin) return std::unexpected(pin.error());
  return Moment{*now, *recovered, *std::move(pin)};
}

}  // namespace

MetaOfDatabase::MetaOfDatabase(env::Meta& meta, uint64_t number)
    : meta_{meta}, own_{number == 0 ? nullptr : std::make_unique<sql::DatabaseMeta>(meta, number)} {}

Result<uint64_t> database_number(env::Meta& meta, const std::string& name) {
  auto number = sql::find_database_number(meta, name);
  if (!number && number.error().code == Code::not_found) number.error().hint = "leave --database out for the main one";
  return number;
}

Bytes key_in_cluster(uint64_t database, BytesView key) {
  return (database == 0 ? Bytes{} : "database/" + proto::meta_id(database) + "/").append(key);
}

Result<Moment> take_moment(Connection& connection, std::optional<uint64_t> database,
                           const std::function<Result<void>(const SchemaVersions& versions)>& read) {
  return connection.persist([&]() -> Result<Moment> {
    for (const Instant until = net::Loop::now() + quiet_wait_max; net::Loop::now() < until; connection.sleep(quiet_nap)) {
      auto moment = try_moment(connection, database, read);
      if (!moment) return std::unexpected(moment.error());
      if (*moment) return **std::move(moment);
    }
    return fail(Code::try_again, "the schema keeps changing, or a transaction that changes it has not ended",
                "try again; if its gateway is gone, start one");
  });
}

Result<SavedMetadata> read_saved_metadata(env::Meta& meta) {
  std::map<Bytes, env::MetaEntry> all;
  SavedMetadata saved;
  for (const proto::MetaKey& listed : proto::meta_list) {
    if (listed.backup != proto::Backup::saved) continue;
    auto range = meta.range(listed.name, listed.name.ends_with('/') ? prefix_end(listed.name) : Bytes{});
    if (!range) return std::unexpected(range.error());
    for (env::MetaEntry& entry : range->entries) all[entry.key] = entry;
    if (!saved.revision) saved.revision = range->revision;
  }
  for (auto& [key, entry] : all) {
    const proto::MetaKey* const listed = proto::find_meta_key(key);
    if (listed == nullptr || listed->backup != proto::Backup::saved || entry.lease) continue;
    const bool is_number = listed->gives == proto::Gives::numbers;
    (is_number ? saved.numbers : saved.definitions).push_back({key, std::move(entry.value)});
    if (!is_number) saved.written.push_back(entry.mod_revision);
  }
  return saved;
}

Result<env::MetaRange> MetadataView::range(BytesView key, BytesView end) {
  env::MetaRange range;
  const auto is_below = [&](const env::KeyValue& pair) { return pair.key < key; };
  for (auto pair = std::ranges::partition_point(metadata_, is_below); pair != metadata_.end(); ++pair) {
    if (end.empty() ? pair->key != key : pair->key >= end) break;
    env::MetaEntry& entry = range.entries.emplace_back();
    entry.key = pair->key;
    entry.value = pair->value;
  }
  return range;
}

Result<std::vector<DatabaseSchema>> read_schemas(env::Meta& meta) {
  const auto databases = list_databases(meta);
  if (!databases) return std::unexpected(databases.error());
  std::vector<DatabaseSchema> schemas;
  for (const sql::NamedDatabase& database : *databases) {
    const MetaOfDatabase own{meta, database.record.number};
    auto stored = sql::SchemaStore{own.get()}.load();
    if (!stored && stored.error().code == Code::not_found) continue;  // it is being dropped
    if (!stored) return std::unexpected(stored.error());
    schemas.push_back({database.name, database.record.number, std::move(stored->schema)});
  }
  return schemas;
}

}  // namespace ddb::backup
