#include "backup/moment.hpp"

#include <algorithm>
#include <utility>

#include "proto/meta_keys.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/catalog/find_database.hpp"
#include "sql/catalog/schema_store.hpp"

namespace ddb::backup {

namespace {

/// The main one, and those that have a schema of their own.
Result<std::vector<sql::NamedDatabase>> list_databases(env::Meta& meta) {
  auto all = sql::Databases{meta}.list();
  if (!all) return all;
  std::erase_if(*all, [](const sql::NamedDatabase& one) { return one.record.kind != sql::DatabaseKind::own; });
  all->insert(all->begin(), sql::NamedDatabase{});
  return all;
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

Result<env::MetaRange> MetadataView::range(BytesView key, BytesView end) {
  env::MetaRange range;
  const auto is_below = [&](const env::KeyValue& pair) { return pair.key < key; };
  for (auto pair = std::ranges::partition_point(metadata_, is_below); pair != metadata_.end(); ++pair) {
    if (end.empty() ? pair->key != key : pair->key >= end) break;
    env::MetaEntry& entry = range.entries.emplace_back();
    entry.key = pair->key;
    entry.value = pair->value;
    entry.mod_revision = Revision{1};  // zero would mean that the key does not exist
  }
  return range;
}

Result<std::vector<DatabaseSchema>> read_schemas(env::Meta& meta, const std::function<void(DatabaseSchema&)>& reduce) {
  const auto databases = list_databases(meta);
  if (!databases) return std::unexpected(databases.error());
  std::vector<DatabaseSchema> schemas;
  for (const sql::NamedDatabase& database : *databases) {
    const MetaOfDatabase own{meta, database.record.number};
    auto stored = sql::SchemaStore{own.get()}.load();
    if (!stored && stored.error().code == Code::not_found) continue;  // it is being dropped
    if (!stored) return std::unexpected(stored.error());
    schemas.push_back({database.name, database.record.number, std::move(stored->schema)});
    if (reduce) reduce(schemas.back());
  }
  return schemas;
}

}  // namespace ddb::backup
