#include "backup/replay.hpp"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <utility>

#include "backup/moment.hpp"
#include "base/rule.hpp"
#include "proto/meta_list.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/catalog/schema_store.hpp"

namespace ddb::backup {

namespace {

constexpr BytesView own_keys_prefix = "database/";

/// Operators' tools write the cluster's settings and placement rules without the journal, and no row depends on them.
bool is_of_database(BytesView key) {
  const proto::MetaKey* const listed = proto::find_meta_key(key);
  return listed != nullptr && listed->whose == proto::Whose::database;
}

void assign(std::map<Bytes, Bytes>& keys, const Metadata& all) {
  keys.clear();
  for (const env::KeyValue& pair : all) keys.emplace_hint(keys.end(), pair.key, pair.value);
}

void patch(std::map<Bytes, Bytes>& keys, const KeyChanges& changes) {
  if (changes.unchanged)
    std::erase_if(keys, [&](const auto& pair) { return !std::ranges::binary_search(*changes.unchanged, pair.first); });
  for (const Bytes& key : changes.deleted) keys.erase(key);
  for (const env::KeyValue& pair : changes.written) keys[pair.key] = pair.value;
}

}  // namespace

void Replay::pass(const Head& head) {
  revision_ = head.revision;
  for (auto& [key, value] : std::exchange(replaced_, {})) {
    if (value) keys_[key] = *std::move(value);
    else keys_.erase(key);
  }
  if (head.delta) {
    patch(keys_, head.delta->definitions);
    patch(numbers_, head.delta->numbers);
    return;
  }
  if (head.definitions) assign(keys_, *head.definitions);
  assign(numbers_, head.numbers);
}

std::vector<const sql::JournalRecord*> Replay::pending(const Head& next) const {
  std::vector<const sql::JournalRecord*> records;
  for (const sql::JournalRecord& record : next.journal) {
    if (record.revision > revision_) records.push_back(&record);
  }
  return records;
}

std::set<uint64_t> Replay::unexplained(const Head& next) const {
  std::set<uint64_t> databases;
  if (!next.changes_definitions()) return databases;
  Replay replayed = *this, end = *this;
  end.pass(next);
  std::set<Revision> told;
  for (const sql::JournalRecord* record : pending(next)) {
    const proto::JournalEntry& entry = record->entry;
    if (std::ranges::any_of(entry.follows, [&](Revision head) { return head > revision_ && !told.contains(head); })) {
      for (const env::MetaOp& op : entry.ops) databases.insert(proto::database_of_meta_key(op.key));
    }
    told.insert(record->revision);
    replayed.apply(entry);
    // The definitions are read in several requests, and the journal after them. So they may lack what was written meanwhile.
    if (next.revision && record->revision > next.revision && !record->with_rows) end.apply(entry);
  }
  std::vector<std::pair<Bytes, Bytes>> different;
  std::ranges::set_symmetric_difference(replayed.keys_, end.keys_, std::back_inserter(different));
  for (const auto& [key, value] : different) {
    if (is_of_database(key) && DDB_KEEPS("J14")) databases.insert(proto::database_of_meta_key(key));
  }
  std::vector<std::pair<uint64_t, std::string>> renamed;
  std::ranges::set_symmetric_difference(replayed.database_names(), end.database_names(), std::back_inserter(renamed));
  for (const auto& [number, name] : renamed) databases.insert(number);
  return databases;
}

void Replay::apply(const proto::JournalEntry& entry) {
  for (const env::MetaOp& op : entry.ops) {
    if (op.value || op.end.empty()) {
      set(op.key, op.value);
      continue;
    }
    for (auto at = keys_.lower_bound(op.key); at != keys_.end() && at->first < op.end;) set(Bytes{(at++)->first}, std::nullopt);
  }
}

void Replay::set(const Bytes& key, std::optional<Bytes> value) {
  auto old = keys_.extract(key);
  replaced_.try_emplace(key, old ? std::optional{std::move(old.mapped())} : std::nullopt);
  if (value) keys_.emplace(key, *std::move(value));
}

Metadata Replay::with_prefix(const Bytes& prefix) const {
  Metadata found;
  for (auto at = keys_.lower_bound(prefix); at != keys_.end() && at->first.starts_with(prefix); ++at)
    found.push_back({at->first, at->second});
  return found;
}

Metadata Replay::definitions() const { return with_prefix({}); }

Metadata Replay::numbers() const {
  Metadata all;
  for (const auto& [key, value] : numbers_) all.push_back({key, value});
  return all;
}

const Bytes* Replay::find(const Bytes& key) const {
  const auto found = keys_.find(key);
  return found == keys_.end() ? nullptr : &found->second;
}

Result<sql::Schema> Replay::schema(uint64_t database) const {
  const Bytes own = database == 0 ? Bytes{} : Bytes{own_keys_prefix} + proto::meta_id(database) + "/";
  const Metadata keys = with_prefix(own + proto::schema_prefix);
  MetadataView view{keys};
  auto stored = sql::SchemaStore{MetaOfDatabase{view, database}.get()}.load();
  return stored ? Result<sql::Schema>{std::move(stored->schema)} : std::unexpected(stored.error());
}

std::map<uint64_t, std::string> Replay::database_names() const {
  const Metadata keys = with_prefix("databases/name/");
  MetadataView view{keys};
  std::map<uint64_t, std::string> names;
  for (const sql::NamedDatabase& one : sql::Databases{view}.list().value_or(std::vector<sql::NamedDatabase>{})) {
    if (one.record.kind == sql::DatabaseKind::own) names[one.record.number] = one.name;
  }
  return names;
}

}  // namespace ddb::backup
