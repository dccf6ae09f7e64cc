#include "sql/catalog/dropped_tables.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "codec/archive.hpp"
#include "proto/held_ids.hpp"
#include "proto/meta_list.hpp"
#include "sql/catalog/journal.hpp"
#include "sql/schema_text/policy_text.hpp"

namespace ddb::sql {

namespace {

template <class Object>
std::vector<Object> ended_objects(const proto::JournalEntry& entry, BytesView prefix) {
  std::vector<Object> objects;
  for (const env::KeyValue& pair : entry.ended) {
    if (!proto::key_in_database(pair.key).starts_with(prefix)) continue;
    if (auto object = codec::decode<Object>(pair.value)) objects.push_back(*std::move(object));
  }
  return objects;
}

}  // namespace

Result<void> DroppedTables::load(env::Meta& cluster, const Schema& present, Timestamp from) {
  const auto journal = read_journal(cluster, from);
  if (!journal) return std::unexpected(journal.error());
  dropped_.clear();
  for (const JournalRecord& record : *journal) {
    const auto triggers = ended_objects<Trigger>(record.entry, "schema/trigger/");
    for (Table& table : ended_objects<Table>(record.entry, "schema/table/")) {
      if (table.id >> proto::object_ids_log2 != present.next_id >> proto::object_ids_log2) continue;  // of another database
      Dropped& one = dropped_.emplace_back(record.entry.at, std::move(table), std::vector<Trigger>{});
      std::ranges::copy_if(triggers, std::back_inserter(one.triggers),
                           [&](const Trigger& trigger) { return same_name(trigger.table, one.table.name); });
    }
  }
  version_ = present.version;
  from_ = from;
  return {};
}

Result<std::shared_ptr<const Schema>> DroppedTables::add_to(env::Meta& cluster, const std::shared_ptr<const Schema>& present,
                                                            Timestamp at, const std::function<bool(uint64_t table)>& may_read) {
  if (auto loaded = present->version == version_ && from_ <= at ? Result<void>{} : load(cluster, *present, at); !loaded)
    return std::unexpected(loaded.error());
  const auto is_readable = [&](const Table* table) { return table != nullptr && table->readable_since(table->rows) <= at; };
  std::vector<const Dropped*> chosen;
  std::vector<uint64_t> ids;
  for (const Dropped& one : dropped_) {
    const std::string& name = one.table.name;
    if (one.at <= at || !is_readable(&one.table) || !may_read(one.table.id)) continue;
    const bool is_taken = is_readable(present->find_table(name)) || present->find_object(name) != nullptr ||
                          std::ranges::any_of(chosen, [&](const Dropped* other) { return same_name(other->table.name, name); });
    if (is_taken) continue;
    chosen.push_back(&one);
    ids.push_back(one.table.id);
  }
  if (chosen.empty()) return present;
  if (base_ == present && added_ == ids) return made_;
  Schema schema = *present;
  for (const Dropped* one : chosen) {
    const uint64_t namesake = schema.relation_id(one->table.name);
    std::erase_if(schema.policies, [&](const auto& entry) { return entry.second.table == namesake; });
    schema.tables.erase_if([&](const auto& entry) { return same_name(entry.second.name, one->table.name); });
    std::erase_if(schema.triggers, [&](const auto& entry) { return same_name(entry.second.table, one->table.name); });
    schema.tables.emplace(one->table.id, one->table);
    for (const Trigger& trigger : one->triggers) put_trigger(schema, trigger);
  }
  base_ = present;
  added_ = std::move(ids);
  return made_ = sealed(std::move(schema));
}

}  // namespace ddb::sql
