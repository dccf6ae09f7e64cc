#include "sql/catalog/databases.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "codec/archive.hpp"
#include "codec/database_keys.hpp"
#include "codec/key.hpp"
#include "env/dropped.hpp"
#include "policy/place_rules.hpp"
#include "proto/collect.hpp"
#include "proto/meta_keys.hpp"
#include "proto/strict.hpp"
#include "sql/catalog/database_defaults.hpp"
#include "sql/catalog/database_swap.hpp"
#include "sql/catalog/find_database.hpp"
#include "sql/catalog/job_record.hpp"
#include "sql/catalog/rename_database.hpp"
#include "sql/catalog/schema_copy.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/numbering/database_numbers.hpp"
#include "sql/numbering/given_numbers.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view name_prefix = "databases/name/";
constexpr std::string_view next_key = "databases/next";
constexpr unsigned ids_log2 = codec::database_id_bits;

/// A DatabaseRecord with what only logins read. Stored: append fields only.
struct GuardedRecord {
  DatabaseKind kind = DatabaseKind::main;
  uint64_t number = 0;
  bool may_be_dropping = false;  // DB5

  static constexpr auto fields() {
    return FieldList<&GuardedRecord::kind, &GuardedRecord::number, &GuardedRecord::may_be_dropping>{};
  }
};

Bytes dropping_key(uint64_t number) { return "dropping/" + proto::meta_id(number); }
Bytes name_key(std::string_view name) { return Bytes{name_prefix} + Bytes{name}; }
Bytes prefix_of(uint64_t number) { return "database/" + proto::meta_id(number) + "/"; }
Bytes opened_key(uint64_t number) { return "activity/opened/" + proto::meta_id(number); }

env::MetaOp meta_put(Bytes key, Bytes value) {
  return {.key = std::move(key), .value = std::move(value), .end = {}, .lease = {}};
}
env::MetaOp meta_erase(Bytes key, Bytes end = {}) {
  return {.key = std::move(key), .value = std::nullopt, .end = std::move(end), .lease = {}};
}

/// Clients count on the first two being there, and ddb-up and ddb-setup print the third.
bool is_standard_name(std::string_view name) { return name == "postgres" || name == "template1" || name == "ddb"; }

Result<DatabaseRecord> read_record(const env::MetaEntry& entry) {
  auto record = codec::decode<DatabaseRecord>(entry.value);
  if (!record) return fail(Code::bad_data, "metadata key " + entry.key + " does not hold what it should");
  return record;
}

std::unexpected<Error> is_gone(std::string_view name) {
  return fail(Code::not_found, fmt::format("database \"{}\" does not exist", name), "CREATE DATABASE makes one");
}
std::unexpected<Error> changed_meanwhile() {
  return fail(Code::try_again, "databases were created or dropped meanwhile", "try again");
}

/// All rows of all its tables.
env::KeySpan rows_of(uint64_t number) { return {codec::database_start(number), codec::database_start(number + 1)}; }

/// Placement rules and jobs of all databases are kept together, by the keys and tables that they apply to.
bool is_cluster_wide(BytesView key) { return key.starts_with(policy::place_prefix) || key.starts_with(job_prefix); }

env::MetaOp erase_place_rules(const env::KeySpan& rows) {
  return meta_erase(policy::place_key(rows.start), policy::place_key(rows.end));
}

Result<env::MetaEntry> read_name(env::Meta& meta, std::string_view name) {
  const auto found = meta.range(name_key(name), {});
  if (!found) return std::unexpected(found.error());
  return found->entries.empty() ? env::MetaEntry{} : found->entries.front();
}

/// try_again: gateways have it open.
Result<void> check_unused(env::Meta& meta, uint64_t number, std::string_view name) {
  const Bytes gateways = DatabaseMeta{meta, number}.outside(proto::gateway_prefix);
  const auto open = meta.range(gateways, prefix_end(gateways));
  if (!open) return std::unexpected(open.error());
  if (open->entries.empty()) return {};
  return fail(Code::try_again, fmt::format("database \"{}\" is being accessed by other users", name),
              "end their connections, and try again");
}

/// DB5. try_again: a forced DROP is running.
Result<void> check_admits_clients(env::Meta& meta, const env::MetaEntry& entry, std::string_view name) {
  const GuardedRecord record = codec::decode<GuardedRecord>(entry.value).value_or(GuardedRecord{});
  if (!record.may_be_dropping) return {};
  const auto dropping = meta.range(dropping_key(record.number), {});
  if (!dropping) return std::unexpected(dropping.error());
  if (dropping->entries.empty()) return {};
  return fail(Code::try_again, fmt::format("database \"{}\" is being dropped", name), "connect to another one, or try again");
}

struct OwnName {
  uint64_t number = 0;
  Revision revision;  // of the name's key
};

/// not_found; refused: it is the main database, which cannot be `treated` so.
Result<OwnName> read_own_name(env::Meta& meta, std::string_view name, std::string_view treated, std::string hint) {
  const auto entry = read_name(meta, name);
  if (!entry) return std::unexpected(entry.error());
  if (!entry->mod_revision) return is_gone(name);
  const auto record = read_record(*entry);
  if (!record) return std::unexpected(record.error());
  if (record->kind == DatabaseKind::dropped) return is_gone(name);
  if (record->kind == DatabaseKind::main)
    return fail(Code::refused, fmt::format("\"{}\" is the main database, which cannot be {}", name, treated), std::move(hint));
  return OwnName{record->number, entry->mod_revision};
}

Result<OwnName> read_name_to_drop(env::Meta& meta, std::string_view name) {
  return read_own_name(meta, name, "dropped", "drop its tables");
}

/// Renames in one write with `also`, and returns the database's number. Errors: as rename_database().
Result<uint64_t> move_name(env::Meta& meta, std::string_view name, std::string_view new_name, AlsoInMeta also) {
  const auto from = read_own_name(meta, name, "renamed", {});
  if (!from) return std::unexpected(from.error());
  const auto to = read_name(meta, new_name);
  if (!to) return std::unexpected(to.error());
  const auto taken = to->mod_revision ? read_record(*to) : Result<DatabaseRecord>{{DatabaseKind::dropped, 0}};
  if (!taken) return std::unexpected(taken.error());
  if (taken->kind != DatabaseKind::dropped) return fail(Code::exists, fmt::format("database \"{}\" already exists", new_name));
  // DB6: a gateway that opens it after the check changes this key.
  const auto opened = meta.range(opened_key(from->number), {});
  if (!opened) return std::unexpected(opened.error());
  also.compares.push_back(
      {opened_key(from->number), opened->entries.empty() ? Revision{} : opened->entries.front().mod_revision});
  if (auto unused = check_unused(meta, from->number, name); !unused) return std::unexpected(unused.error());
  // A DROP that has erased the head must still find the database under its name.
  const Bytes head = DatabaseMeta{meta, from->number}.outside(SchemaStore::version_key);
  const auto schema = meta.range(head, {});
  if (!schema) return std::unexpected(schema.error());
  if (schema->entries.empty())
    return fail(Code::try_again, fmt::format("database \"{}\" is being dropped", name), "if that DROP has failed, repeat it");
  also.compares.push_back({head, schema->entries.front().mod_revision});
  also.compares.push_back({name_key(name), from->revision});
  also.compares.push_back({name_key(new_name), to->mod_revision});
  also.ops.push_back(meta_put(name_key(name), codec::encode(DatabaseRecord{DatabaseKind::dropped, from->number})));
  also.ops.push_back(meta_put(name_key(new_name), codec::encode(DatabaseRecord{DatabaseKind::own, from->number})));
  const auto renamed = meta.txn(std::move(also.compares), std::move(also.ops));
  if (!renamed) return std::unexpected(renamed.error());
  if (!renamed->succeeded) return changed_meanwhile();
  return from->number;
}

/// Writes `ops` unless the name has changed since it was `seen`. Its settings go in the same write, because another database may
/// have the name right afterwards.
Result<void> write_and_forget_settings(env::Meta& meta, const std::string& name, Revision seen,
                                       const std::vector<env::MetaOp>& ops) {
  constexpr int attempts_max = 20;  // any change of the cluster's settings fails one
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    AlsoInMeta write{{{name_key(name), seen}}, ops};
    // A rename first erases the settings of the new name, so one to the same name leaves none.
    if (auto added = add_renamed_defaults(meta, name, name, write); !added) return added;
    const auto written = meta.txn(std::move(write.compares), std::move(write.ops));
    if (!written) return std::unexpected(written.error());
    if (written->succeeded) return {};
    const auto entry = read_name(meta, name);
    if (!entry) return std::unexpected(entry.error());
    if (entry->mod_revision != seen) break;
  }
  return changed_meanwhile();
}

}  // namespace

Result<env::MetaEntry> Databases::read(std::string_view name) { return read_name(meta_, name); }

Result<std::vector<NamedDatabase>> Databases::list() {
  const auto range = meta_.range(name_prefix, prefix_end(name_prefix));
  if (!range) return std::unexpected(range.error());
  std::vector<NamedDatabase> all;
  for (const auto& entry : range->entries) {
    const auto record = read_record(entry);
    if (!record) return std::unexpected(record.error());
    if (record->kind != DatabaseKind::dropped) all.push_back({entry.key.substr(name_prefix.size()), *record});
  }
  return all;
}

Result<bool> Databases::has(std::string_view name) {
  const auto entry = read(name);
  if (!entry) return std::unexpected(entry.error());
  if (!entry->mod_revision) return false;
  const auto record = read_record(*entry);
  if (!record) return std::unexpected(record.error());
  return record->kind != DatabaseKind::dropped;
}

Result<NamedDatabase> Databases::find(std::string_view name, UnknownName unknown) {
  const auto entry = read(name);
  if (!entry) return std::unexpected(entry.error());
  if (entry->mod_revision) {
    const auto record = read_record(*entry);
    if (!record) return std::unexpected(record.error());
    if (record->kind == DatabaseKind::dropped) return is_gone(name);
    if (auto admits = check_admits_clients(meta_, *entry, name); !admits) return std::unexpected(admits.error());
    return NamedDatabase{.name = std::string{name}, .record = *record, .revision = entry->mod_revision};
  }
  const DatabaseRecord is_main;
  const auto is_closed = is_standard_name(name) ? Result<bool>{false} : proto::is_strict_cluster(meta_);
  if (!is_closed) return std::unexpected(is_closed.error());
  if (*is_closed) return is_gone(name);
  if (unknown == UnknownName::borrow) return NamedDatabase{std::string{name}, is_main};
  const auto others = is_standard_name(name) ? std::vector<NamedDatabase>{} : list();
  if (!others) return std::unexpected(others.error());
  if (unknown == UnknownName::refuse && std::ranges::count(*others, is_main, &NamedDatabase::record) > 0) return is_gone(name);
  const auto noted = meta_.txn({{name_key(name), {}}}, {meta_put(name_key(name), codec::encode(is_main))});
  if (!noted) return std::unexpected(noted.error());
  if (!noted->succeeded) return find(name);  // somebody else was first
  return NamedDatabase{std::string{name}, is_main, !others->empty()};
}

Result<uint64_t> Databases::take_number() {
  for (;;) {
    const auto next = meta_.range(next_key, {});
    if (!next) return std::unexpected(next.error());
    const auto number = next->entries.empty() ? Result<uint64_t>{1} : codec::decode<uint64_t>(next->entries.front().value);
    if (!number) return fail(Code::bad_data, fmt::format("metadata key {} does not hold what it should", next_key));
    const Revision seen = next->entries.empty() ? Revision{} : next->entries.front().mod_revision;
    const auto taken = meta_.txn({{Bytes{next_key}, seen}}, {meta_put(Bytes{next_key}, codec::encode(*number + 1))});
    if (!taken) return std::unexpected(taken.error());
    if (taken->succeeded) return *number;
  }
}

/// Its schema is there before its name.
Result<void> Databases::create(std::string_view name) {
  const auto entry = read(name);
  if (!entry) return std::unexpected(entry.error());
  const auto record = entry->mod_revision ? read_record(*entry) : Result<DatabaseRecord>{{DatabaseKind::dropped, 0}};
  if (!record) return std::unexpected(record.error());
  if (record->kind != DatabaseKind::dropped) return fail(Code::exists, fmt::format("database \"{}\" already exists", name));
  const auto number = take_number();
  if (!number) return std::unexpected(number.error());
  DatabaseMeta own{meta_, *number};
  Schema schema;
  schema.version = 1;
  schema.next_id = (*number << ids_log2) + 1;
  const auto made = SchemaStore{own}.save({}, schema, {});
  if (!made) return std::unexpected(made.error());
  const auto named = meta_.txn({{name_key(name), entry->mod_revision}},
                               {meta_put(name_key(name), codec::encode(DatabaseRecord{DatabaseKind::own, *number}))});
  if (!named) return std::unexpected(named.error());
  return named->succeeded ? Result<void>{} : changed_meanwhile();
}

Result<void> Databases::drop(std::string_view name) {
  const auto record = read_name_to_drop(meta_, name);
  if (!record) return std::unexpected(record.error());
  const DatabaseMeta own{meta_, record->number};
  const Bytes head = own.outside(SchemaStore::version_key);
  const auto in_use = [&] { return check_unused(meta_, record->number, name); };
  if (auto free = in_use(); !free) return free;
  const auto schema = meta_.range(head, {});
  if (!schema) return std::unexpected(schema.error());
  if (!schema->entries.empty()) {
    // Without its head no gateway opens it any more; one that was faster is seen now.
    // The name is compared too, because a database that was renamed meanwhile must keep its head.
    const auto closed =
        meta_.txn({{head, schema->entries.front().mod_revision}, {name_key(name), record->revision}}, {meta_erase(head)});
    if (!closed) return std::unexpected(closed.error());
    if (!closed->succeeded) return changed_meanwhile();
    if (auto free = in_use(); !free) {
      (void)meta_.txn({{head, {}}}, {meta_put(head, schema->entries.front().value)});
      return free;
    }
  }
  const Bytes all = own.outside({});
  const env::KeySpan numbers = GivenNumbers::span(record->number << ids_log2, (record->number + 1) << ids_log2);
  return write_and_forget_settings(
      meta_, std::string{name}, record->revision,
      {meta_put(name_key(name), codec::encode(DatabaseRecord{DatabaseKind::dropped, record->number})),
       meta_erase(all, prefix_end(all)), meta_erase(opened_key(record->number)), erase_place_rules(rows_of(record->number)),
       meta_erase(size_refused_prefix + proto::meta_id(record->number)), SchemaStore::drop_span(rows_of(record->number), 0),
       SchemaStore::drop_span(numbers, 0), SchemaStore::drop_span(DatabaseNumbers::span(record->number), 0),
       SchemaStore::drop_span(SchemaCopy::span(record->number), 0)});
}

Result<uint64_t> find_database_number(env::Meta& meta, std::string_view name) {
  if (name.empty()) return 0;
  const auto entry = read_name(meta, name);
  if (!entry) return std::unexpected(entry.error());
  const auto record = entry->mod_revision ? read_record(*entry) : Result<DatabaseRecord>{{DatabaseKind::dropped, 0}};
  if (!record) return std::unexpected(record.error());
  if (record->kind == DatabaseKind::dropped)
    return fail(Code::not_found, fmt::format("there is no database {}", name), "leave out --database for the main one");
  return record->number;
}

Result<void> rename_database(env::Meta& meta, std::string_view name, std::string_view new_name) {
  const auto number = move_name(meta, name, new_name, {});
  return number ? Result<void>{} : std::unexpected(number.error());
}

Result<void> rename_with_settings(env::Meta& meta, const std::string& name, const std::string& new_name,
                                  const std::function<Result<void>(Duration)>& sleep) {
  constexpr Duration pause = std::chrono::milliseconds{100};
  constexpr int attempts_max = 60;  // gateways close a database three seconds after its last client has gone
  for (int attempt = 1;; ++attempt) {
    AlsoInMeta settings;
    if (auto added = add_renamed_defaults(meta, name, new_name, settings); !added) return added;
    const auto number = move_name(meta, name, new_name, std::move(settings));
    // DB6: a gateway of 0.5.0 may have opened it between the check and the write. The rename stands, so this wait cannot fail it.
    if (number && !check_unused(meta, *number, new_name)) (void)sleep(database_name_trust);
    if (number) return {};
    if (number.error().code != Code::try_again || attempt == attempts_max) return std::unexpected(number.error());
    if (auto slept = sleep(pause); !slept) return slept;
  }
}

Result<LeaseId> refuse_new_clients(env::Meta& meta, const std::string& name) {
  constexpr uint64_t ttl_ms = 20'000;
  const auto own = read_name_to_drop(meta, name);
  auto lease = own ? meta.grant(ttl_ms) : std::unexpected(own.error());
  if (!lease) return lease;
  const auto marked = meta.txn({{name_key(name), own->revision}},
                               {meta_put(name_key(name), codec::encode(GuardedRecord{DatabaseKind::own, own->number, true})),
                                {.key = dropping_key(own->number), .value = Bytes{}, .end = {}, .lease = *lease}});
  if (marked && marked->succeeded) return lease;
  (void)meta.revoke(*lease);
  return marked ? changed_meanwhile() : std::unexpected(marked.error());
}

DatabaseMeta::DatabaseMeta(env::Meta& meta, uint64_t number) : meta_{meta}, prefix_{prefix_of(number)} {}

/// An empty schema would begin with the main database's table ids.
Result<env::MetaRange> DatabaseMeta::range(BytesView key, BytesView end) {
  if (is_cluster_wide(key)) return meta_.range(key, end);
  auto range = meta_.range(outside(key), end.empty() ? Bytes{} : outside(end));
  if (!range) return range;
  for (auto& entry : range->entries) entry.key.erase(0, prefix_.size());
  const bool wants_head = key == SchemaStore::version_key || key == proto::schema_prefix;
  const bool is_there =
      !wants_head || std::ranges::find(range->entries, SchemaStore::version_key, &env::MetaEntry::key) != range->entries.end();
  if (!is_there) return fail(Code::not_found, "the database was dropped", "connect to another one");
  return range;
}

Result<env::MetaChanges> DatabaseMeta::changes(env::MetaChangesQuery query) {
  for (env::MetaSpan& span : query.spans) span = {outside(span.key), span.end.empty() ? Bytes{} : outside(span.end)};
  auto found = meta_.changes(std::move(query));
  if (!found) return found;
  for (env::MetaEvent& event : found->events) event.entry.key.erase(0, prefix_.size());
  return found;
}

void DatabaseMeta::add_prefix(std::vector<env::MetaCompare>& compares, std::vector<env::MetaOp>& ops) const {
  for (auto& compare : compares)
    if (!is_cluster_wide(compare.key)) compare.key.insert(0, prefix_);
  for (auto& op : ops) {
    if (is_cluster_wide(op.key)) continue;
    op.key.insert(0, prefix_);
    if (!op.end.empty()) op.end.insert(0, prefix_);
  }
}

Result<env::MetaTxnResult> DatabaseMeta::txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) {
  add_prefix(compares, ops);
  if (!opening_) return meta_.txn(std::move(compares), std::move(ops));
  const NamedDatabase found = *opening_;
  compares.push_back({name_key(found.name), found.revision});
  ops.push_back(meta_put(opened_key(found.record.number), {}));
  auto written = meta_.txn(std::move(compares), std::move(ops));
  if (!written || written->succeeded) return written;
  const auto entry = read_name(meta_, found.name);
  if (!entry) return std::unexpected(entry.error());
  if (entry->mod_revision == found.revision) return written;
  return fail(Code::try_again, fmt::format("database \"{}\" was renamed or dropped meanwhile", found.name), "try again");
}

Result<env::MetaTxnResult> DatabaseMeta::large_txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) {
  add_prefix(compares, ops);
  return meta_.large_txn(std::move(compares), std::move(ops));
}

Result<void> DatabaseMeta::hand_over_dropped() {
  const Bytes dropped = outside(env::dropped_prefix), gateways = outside(proto::gateway_prefix);
  const auto range = meta_.range(dropped, prefix_end(dropped));
  if (!range) return std::unexpected(range.error());
  if (range->entries.empty()) return {};
  const auto open = meta_.range(gateways, prefix_end(gateways));
  if (!open) return std::unexpected(open.error());
  const uint64_t lowest = proto::lowest_gateway(*open, std::numeric_limits<uint64_t>::max());
  for (const auto& entry : range->entries) {
    auto what = codec::decode<env::Dropped>(entry.value);
    if (!what || what->schema_version > lowest) continue;
    what->schema_version = 0;  // of the main database's: all are beyond
    const auto moved = meta_.txn({{entry.key, entry.mod_revision}},
                                 {meta_erase(entry.key), meta_put(entry.key.substr(prefix_.size()), codec::encode(*what))});
    if (!moved) return std::unexpected(moved.error());
  }
  return {};
}

}  // namespace ddb::sql
