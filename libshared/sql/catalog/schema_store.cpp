#include "sql/catalog/schema_store.hpp"

#include <algorithm>
#include <cstdlib>
#include <ranges>
#include <string>
#include <utility>

#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "env/dropped.hpp"
#include "policy/place_rules.hpp"
#include "sql/catalog/inherited_places.hpp"
#include "sql/schema/group_layout.hpp"
#include "proto/migration.hpp"
#include "sql/catalog/rowid_floors.hpp"
#include "sql/numbering/row_ids.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/schema_text/identities.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/record_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/statistics/stored_statistics.hpp"

namespace ddb::sql {

namespace {

using proto::SchemaHead;

constexpr std::string_view schema_prefix = "schema/";
constexpr std::string_view table_prefix = "schema/table/";
constexpr std::string_view view_prefix = "schema/view/";  // of every SchemaObject: earlier releases look there
constexpr std::string_view trigger_prefix = "schema/trigger/";
constexpr std::string_view migration_prefix = "schema/migration/";

Bytes object_key(std::string_view prefix, uint64_t id) { return Bytes{prefix} + std::to_string(id); }
Bytes dropped_key(const env::KeySpan& span) { return Bytes{env::dropped_prefix} + to_hex(span.start); }

env::MetaOp put(Bytes key, Bytes value) { return {.key = std::move(key), .value = std::move(value), .end = {}, .lease = {}}; }
env::MetaOp erase(Bytes key) { return {.key = std::move(key), .value = std::nullopt, .end = {}, .lease = {}}; }

std::unexpected<Error> damaged(const Bytes& key) {
  return fail(Code::bad_data, "metadata key " + key + " does not hold what it should");
}

/// What is stored under trigger_prefix: a text, and either the policy or the record that it was printed from. Release 0.5.0 skips these, and
/// leaves them out if it writes the key again, so they cannot outlast their text.
struct TriggerEntry : Trigger {
  std::optional<Policy> policy{};

  static constexpr auto fields() {
    return FieldList<&Trigger::id, &Trigger::name, &Trigger::table, &Trigger::sql, &Trigger::oldest_sqlite, &Trigger::identity,
                     &TriggerEntry::policy, &Trigger::record>{};
  }
};
static_assert(decltype(TriggerEntry::fields())::size == decltype(Trigger::fields())::size + 2,
              "a new field of Trigger has to follow the policy and the record");

bool is_sound(const Policy& policy) { return policy.kind <= Policy::Kind::forced && (policy.is_switch() || !policy.roles.empty()); }

bool is_sound(const TriggerRecord& record) {
  const auto is_state = [](TriggerState state) { return state <= TriggerState::always; };
  return is_state(record.marks.state) && std::ranges::all_of(std::views::values(record.marks.states), is_state);
}

bool is_sound(const ObjectRecord& record) {
  const auto* const query = std::get_if<MaterializedQuery>(&record.definition);
  return query == nullptr || query->text.is_sound();
}

Result<void> read_trigger(const env::MetaEntry& entry, Schema& schema) {
  const auto stored = codec::decode<TriggerEntry>(entry.value);
  if (!stored) return damaged(entry.key);
  const std::optional<Policy>& policy = stored->policy;
  if ((policy && !is_sound(*policy)) || (stored->record && (policy || !is_sound(*stored->record)))) return damaged(entry.key);
  put_trigger(schema, static_cast<const Trigger&>(*stored), policy ? &*policy : nullptr);
  if (schema.triggers.contains(stored->id)) descriptor_of(schema.triggers.at(stored->id));  // as in read_object()
  return {};
}

template <class Object>
Result<void> read_object(const env::MetaEntry& entry, Schema& schema) {
  auto object = codec::decode<Object>(entry.value);
  if (!object) return damaged(entry.key);
  if constexpr (std::is_same_v<Object, SchemaObject>) {
    if (object->record && object->kind() != ObjectKind::unstated && object->kind() != object->record->kind()) return damaged(entry.key);
    if (object->record && !is_sound(*object->record)) return damaged(entry.key);
    read_record(*object);
  }
  descriptor_of(*object);  // now, so that all copies of the schema share it
  if constexpr (std::is_same_v<Object, Table>) schema.tables.insert_or_assign(object->id, std::move(*object));
  else schema.put(std::move(*object));
  return {};
}

void take_head(const SchemaHead& head, Revision revision, StoredSchema& stored) {
  stored.schema.version = head.version;
  stored.schema.next_id = head.next_id;
  stored.revision = revision;
  stored.committing = head.committing;
  stored.level = head.level;
}

Result<void> read_entry(const env::MetaEntry& entry, StoredSchema& stored) {
  if (entry.key == SchemaStore::version_key) {
    const auto head = codec::decode<SchemaHead>(entry.value);
    if (!head) return damaged(entry.key);
    if (auto may = can_use(head->level); !may) return may;
    take_head(*head, entry.mod_revision, stored);
    return {};
  }
  if (entry.key == proto::schema_doubt_key) {
    const auto version = codec::decode<uint64_t>(entry.value);
    if (!version) return damaged(entry.key);
    stored.doubted_since = *version;
  }
  if (entry.key.starts_with(table_prefix)) return read_object<Table>(entry, stored.schema);
  if (entry.key.starts_with(view_prefix)) return read_object<SchemaObject>(entry, stored.schema);
  if (entry.key.starts_with(migration_prefix)) {
    auto open = codec::decode<OpenMigration>(entry.value);
    if (!open) return damaged(entry.key);
    std::erase_if(stored.schema.open, [&](const OpenMigration& was) { return was.name == open->name; });
    stored.schema.open.push_back(*std::move(open));
  }
  return {};  // else a newer program's
}

void write_tables(const SharedMap<Table>& before, const SharedMap<Table>& after, std::vector<env::MetaOp>& ops) {
  for (const auto& [id, table] : after) {
    const auto old = before.find(id);
    if (old == before.end() || !shared_or_equal(old->second, table)) ops.push_back(put(object_key(table_prefix, id), codec::encode(table)));
  }
  for (const auto& [id, table] : before)
    if (!after.contains(id)) ops.push_back(erase(object_key(table_prefix, id)));
}

/// A text implies its record, so a transaction that would be too large with both stores only the texts.
enum class Form : uint8_t { text_and_fields, text };

/// `Entry` is the stored form of the objects in these maps, which have records.
template <class Entry, class Map>
void write_records(std::string_view prefix, const Map& before, const Map& after, Form form, std::vector<env::MetaOp>& ops) {
  for (const auto& [id, object] : after) {
    if (const auto old = before.find(id); old != before.end() && old->second == object) continue;
    Entry entry{object};
    if (form == Form::text) entry.record.reset();
    ops.push_back(put(object_key(prefix, id), codec::encode(entry)));
  }
  for (const auto& [id, object] : before)
    if (!after.contains(id)) ops.push_back(erase(object_key(prefix, id)));
}

Bytes migration_key(const OpenMigration& open) { return Bytes{migration_prefix} + open.name; }

void write_policies(const Schema& before, const Schema& after, Form form, std::vector<env::MetaOp>& ops) {
  for (const Policy* const policy : reprinted_policies(before, after)) {
    const TriggerEntry entry{as_trigger(*policy, after), form == Form::text ? std::nullopt : std::optional{*policy}};
    ops.push_back(put(object_key(trigger_prefix, policy->id), codec::encode(entry)));
  }
  for (const auto& [id, policy] : before.policies)
    if (!after.policies.contains(id) && !after.triggers.contains(id)) ops.push_back(erase(object_key(trigger_prefix, id)));
}

/// Adds the objects, triggers and policies to `ops`, which has all else of the transaction. A draft has committed its rows once its
/// ticket was stored, and that may lack the fields, so they must never be what makes this transaction fail.
void write_definitions(const Schema& before, const Schema& after, std::vector<env::MetaOp>& ops) {
  const size_t others = ops.size();
  for (const Form form : {Form::text_and_fields, Form::text}) {
    ops.resize(others);
    write_records<SchemaObject>(view_prefix, before.objects(), after.objects(), form, ops);
    write_records<TriggerEntry>(trigger_prefix, before.triggers, after.triggers, form, ops);
    write_policies(before, after, form, ops);
    size_t bytes = 0;
    for (const env::MetaOp& op : ops) bytes += txn_bytes(op);
    if (bytes <= env::meta_txn_bytes_max / 2) return;  // the rest is for compares, and for the prefix of a database's keys
  }
}

/// `gone` gets the id, if the key is that of an object.
void drop_entry(const Bytes& key, StoredSchema& stored, std::vector<uint64_t>& gone) {
  for (const std::string_view prefix : {table_prefix, view_prefix, trigger_prefix})
    if (key.starts_with(prefix)) gone.push_back(std::strtoull(key.c_str() + prefix.size(), nullptr, 10));
  std::erase_if(stored.schema.open, [&](const OpenMigration& open) { return migration_key(open) == key; });
  if (key == proto::schema_doubt_key) stored.doubted_since.reset();
}

Result<StoredSchema> with_changes(StoredSchema stored, const std::vector<env::MetaEntry>& written, const std::vector<Bytes>& deleted) {
  const auto head = std::ranges::find(written, SchemaStore::version_key, &env::MetaEntry::key);
  if (head != written.end())  // what else there is may be beyond this program
    if (auto done = read_entry(*head, stored); !done) return std::unexpected(done.error());
  const ObjectMap namespaces_before = stored.schema.namespaces;
  std::vector<env::MetaOp> access_keys;
  std::vector<uint64_t> gone;
  for (const Bytes& key : deleted) {
    if (is_access_key(key)) access_keys.push_back(erase(key));
    else drop_entry(key, stored, gone);
  }
  std::vector<uint64_t> touched = gone;
  for (const auto& entry : written)
    for (const std::string_view prefix : {table_prefix, view_prefix})
      if (entry.key.starts_with(prefix)) touched.push_back(std::strtoull(entry.key.c_str() + prefix.size(), nullptr, 10));
  const std::vector<Trigger> policies = printed_policies_of(stored.schema, touched);
  for (const uint64_t id : gone) stored.schema.erase(id);
  for (const auto& entry : written) {
    if (is_access_key(entry.key)) access_keys.push_back(put(entry.key, entry.value));
    else if (auto done = read_entry(entry, stored); !done) return std::unexpected(done.error());
  }
  follow_table_names(stored.schema, policies);
  for (const auto& entry : written) {  // last, because a policy needs its table
    if (!entry.key.starts_with(trigger_prefix)) continue;
    if (auto done = read_trigger(entry, stored.schema); !done) return std::unexpected(done.error());
  }
  identify_objects(stored.schema, namespaces_before);
  const auto access = changed_access({stored.schema.access, stored.has_split_access}, access_keys);
  if (!access) return std::unexpected(access.error());
  stored.schema.access = access->access;
  stored.has_split_access = access->is_split;
  return stored;
}

void write_open(const Schema& before, const Schema& after, std::vector<env::MetaOp>& ops) {
  if (before.open == after.open) return;
  for (const OpenMigration& open : before.open) ops.push_back(erase(migration_key(open)));
  for (const OpenMigration& open : after.open) ops.push_back(put(migration_key(open), codec::encode(open)));
}

}  // namespace

bool saves_split_access(const StoredSchema& before, const Schema& after) {
  if (before.has_split_access) return after.access != nullptr;
  return before.level.number >= split_access_level().number && should_split_access(before.schema, after);
}

SchemaLevel SchemaStore::level_of(const Schema& schema, bool has_split_access) {
  return std::ranges::max(level_of(schema), has_split_access ? split_access_level() : SchemaLevel{}, {}, &SchemaLevel::number);
}

bool same_objects(const Schema& a, const Schema& b) {
  return a.tables == b.tables && a.objects() == b.objects() && a.triggers == b.triggers && a.policies == b.policies &&
         a.open == b.open && same_access(a, b);
}

Result<StoredSchema> decode_schema(const std::vector<env::MetaEntry>& entries) { return with_changes({}, entries, {}); }

Result<std::shared_ptr<const Access>> load_access(env::Meta& meta) {
  const auto range = meta.range(SchemaStore::access_key, prefix_end(SchemaStore::access_key));
  const auto stored = range ? decode_schema(range->entries) : std::unexpected(range.error());
  if (!stored) return std::unexpected(stored.error());
  return stored->schema.access;
}

SchemaStore::Known SchemaStore::known() const {
  const std::lock_guard lock{mutex_};
  return known_;
}

/// Concurrent calls may leave the older of two, which is as valid a base.
void SchemaStore::remember(Known last) {
  const std::lock_guard lock{mutex_};
  std::swap(known_, last);
}

Result<StoredSchema> SchemaStore::load() {
  const Known last = known();
  const auto next = last.stored ? load_changes(last) : load_all();
  if (!next) return std::unexpected(next.error());
  remember(*next);
  return *next->stored;
}

Result<SchemaStore::Known> SchemaStore::load_all() {
  const auto range = meta_.range(schema_prefix, prefix_end(schema_prefix));
  auto stored = range ? decode_schema(range->entries) : std::unexpected(range.error());
  if (!stored) return std::unexpected(stored.error());
  return Known{std::make_shared<const StoredSchema>(*std::move(stored)), range->revision};
}

Result<SchemaStore::Known> SchemaStore::load_changes(const Known& last) {
  auto changes = meta_.changes({{env::MetaSpan::of_prefix(schema_prefix)}, last.at});
  if (!changes) return changes.error().code == Code::too_old ? load_all() : std::unexpected(changes.error());
  std::vector<env::MetaEntry> written;
  std::vector<Bytes> deleted;
  for (env::MetaEvent& event : changes->events) {
    if (event.deleted && event.entry.key == version_key) return load_all();  // which tells that the database was dropped
    if (event.deleted) deleted.push_back(std::move(event.entry.key));
    else written.push_back(std::move(event.entry));
  }
  auto stored = with_changes(*last.stored, written, deleted);
  if (!stored) return std::unexpected(stored.error());
  return Known{std::make_shared<const StoredSchema>(*std::move(stored)), changes->revision};
}

Result<Revision> SchemaStore::revision() {
  const Known last = known();
  const auto range = meta_.range(version_key, {});
  if (!range) return std::unexpected(range.error());
  const Revision head = range->entries.empty() ? Revision{} : range->entries.front().mod_revision;
  const std::lock_guard lock{mutex_};
  // Every change writes the head, but for the end of a doubt. So a schema that stands still keeps up with the history.
  if (range->revision < last.at) known_ = {};
  else if (known_.stored && known_.stored->revision == head && !known_.stored->doubted_since) known_.at = range->revision;
  return head;
}

env::MetaOp SchemaStore::drop_span(const env::KeySpan& span, uint64_t version) {
  return put(dropped_key(span), codec::encode(env::Dropped{.spans = {codec::stored_span(span)}, .schema_version = version}));
}

namespace {

/// The shortest that all keys of the span, and no others, begin with.
Bytes prefix_of(const env::KeySpan& span) {
  Bytes prefix = span.start, end = span.end;
  while (end.ends_with('\0')) end.pop_back();  // no key lies between
  while (prefix.ends_with('\0') && prefix_end(BytesView{prefix}.substr(0, prefix.size() - 1)) == end) prefix.pop_back();
  return prefix;
}

}  // namespace

Result<Revision> SchemaStore::save(const StoredSchema& before, const Schema& after, const std::vector<env::KeySpan>& dropped, AlsoInMeta also) {
  for (const auto& [id, policy] : after.policies)
    if (!after.has_relation(policy.table)) return fail(Code::internal, policy.trigger + " has lost its table");
  auto places = inherited_places(meta_, before.schema, after);
  if (!places) return std::unexpected(places.error());
  std::vector<env::MetaOp> ops = std::move(also.ops);
  std::ranges::move(*places, std::back_inserter(ops));
  const bool splits = saves_split_access(before, after);
  ops.push_back(put(version_key, codec::encode(SchemaHead{after.version, after.next_id, {}, level_of(after, splits)})));
  write_tables(before.schema.tables, after.tables, ops);
  write_open(before.schema, after, ops);
  std::ranges::move(access_changes({before.schema.access, before.has_split_access}, {after.access, splits}), std::back_inserter(ops));
  for (const auto& span : dropped) {
    ops.push_back(drop_span(span, after.version));
    const Bytes rules = policy::place_key(prefix_of(span));  // and of all keys that begin so
    ops.push_back({.key = rules, .value = std::nullopt, .end = prefix_end(rules), .lease = {}});
  }
  for (const uint64_t group : ended_groups(before.schema, after)) {
    const Bytes rules = policy::place_key(codec::group_prefix(group));
    ops.push_back({.key = rules, .value = std::nullopt, .end = prefix_end(rules), .lease = {}});
  }
  write_definitions(before.schema, after, ops);
  also.compares.push_back({version_key, before.revision});
  const auto done = also.may_be_large ? meta_.large_txn(std::move(also.compares), std::move(ops))
                                      : meta_.txn(std::move(also.compares), std::move(ops));
  if (done) return done->succeeded ? done->revision : Revision{};
  if (done.error().code != Code::unknown_outcome) return std::unexpected(done.error());
  return settle(after);
}

Result<Revision> SchemaStore::save_head(const StoredSchema& before, const StoredSchema& after, AlsoInMeta also) {
  SchemaLevel level = level_of(after.schema, before.has_split_access);
  // What is being committed may take more than what is there.
  if (!after.committing.empty() && before.level.number > level.number) level = before.level;
  return write_head(before, {after.schema.version, after.schema.next_id, after.committing, std::move(level)}, std::move(also));
}

Result<Revision> SchemaStore::raise_level(const StoredSchema& before, const SchemaLevel& level) {
  return write_head(before, {before.schema.version, before.schema.next_id, before.committing, level}, {});
}

Result<Revision> SchemaStore::write_head(const StoredSchema& before, const SchemaHead& head, AlsoInMeta also) {
  also.compares.push_back({version_key, before.revision});
  also.ops.push_back(put(version_key, codec::encode(head)));
  const auto done = meta_.txn(std::move(also.compares), std::move(also.ops));
  if (!done) return std::unexpected(done.error());
  if (const Known last = known(); done->succeeded && last.stored && last.stored->revision == before.revision && !last.stored->doubted_since) {
    StoredSchema saved = *last.stored;
    take_head(head, done->revision, saved);
    note_saved(saved);
  }
  return done->succeeded ? done->revision : Revision{};
}

/// After an unknown outcome: the change is there, or it lost.
Result<Revision> SchemaStore::settle(const Schema& after) {
  const auto now = load();
  if (!now) return std::unexpected(now.error());
  const bool is_there = now->schema.version == after.version && now->schema.next_id == after.next_id && same_objects(now->schema, after);
  return is_there ? now->revision : Revision{};
}

Result<void> SchemaStore::forget_row_ids(uint64_t table) {
  const auto done = meta_.txn({}, {erase("rowid/" + std::to_string(table)), erase(RowidFloors::key(table)), erase(RowIds::restart_key(table)),
                                   StoredStatistics::erasure(table)});
  if (!done) return std::unexpected(done.error());
  return {};
}

Result<bool> SchemaStore::has_migration(std::string_view name) {
  const auto range = meta_.range(proto::migration_prefix, prefix_end(proto::migration_prefix));
  if (!range) return std::unexpected(range.error());
  for (const auto& entry : range->entries) {
    const auto record = codec::decode<proto::MigrationRecord>(entry.value);
    if (!record) return damaged(entry.key);
    if (std::ranges::find(record->files, name, &proto::MigrationFile::name) != record->files.end()) return true;
  }
  return false;
}

}  // namespace ddb::sql
