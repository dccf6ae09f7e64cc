#include "sql/catalog/schema_copy.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <utility>

#include "codec/archive.hpp"
#include "codec/database_keys.hpp"
#include "proto/meta_list.hpp"
#include "proto/migration.hpp"
#include "sql/catalog/job_record.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/numbering/given_numbers.hpp"
#include "sql/row/attempts.hpp"
#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

constexpr uint64_t schema_copies = 5;         // of codec::system_table. On disk: never change
constexpr int schema_copy_attempts_max = 20;  // against others that write the same

constexpr BytesView rowid_marks_prefix = "rowid/";
constexpr uint64_t rowids_spare = 1 << 16;  // the largest block that a gateway leases

using Definitions = std::vector<env::MetaEntry>;  // sorted by key

/// The schema comes first: the copy has the revision of the first read.
constexpr std::array<BytesView, 3> copied_prefixes{proto::schema_prefix, proto::migration_prefix, rowid_marks_prefix};

/// Releases before 0.5.0 find the keys of a copy by a list. Once the cluster is upgraded, a long list is replaced by one name that
/// no copy has: so a change does not rewrite the list, and those releases fail rather than recover an empty schema.
constexpr size_t listed_keys_max = 64;
constexpr uint32_t level_of_unlisted_copies = 9;
constexpr const char* unlisted_mark = "a list for releases before 0.5.0";

/// Stored: append fields only.
struct SchemaManifest {
  uint64_t version = 0;
  std::vector<std::pair<Bytes, Revision>> keys{};
  Revision revision{};  // the copy has all changes up to it; zero: an earlier release has written it

  bool is_listed() const { return keys.empty() || keys.front().first != unlisted_mark; }
  static constexpr auto fields() {
    return FieldList<&SchemaManifest::version, &SchemaManifest::keys, &SchemaManifest::revision>{};
  }
};

/// Without a `name`, the key of the manifest.
Bytes schema_copy_key(uint64_t database, BytesView name = {}) {
  Bytes key;
  codec::append_key_prefix(key, codec::system_table, schema_copies);
  codec::append_key_part(key, static_cast<int64_t>(database));
  if (!name.empty()) codec::append_key_part(key, name);
  return key;
}

const Bytes* definition_at(const Definitions& all, BytesView key) {
  const auto found = std::ranges::lower_bound(all, key, {}, &env::MetaEntry::key);
  return found == all.end() || found->key != key ? nullptr : &found->value;
}

Result<SchemaManifest> read_manifest(env::KvTxn& txn, uint64_t database) {
  const Bytes key = schema_copy_key(database);
  const auto values = txn.get({&key, 1});
  if (!values) return std::unexpected(values.error());
  return values->front() ? codec::decode<SchemaManifest>(*values->front()) : SchemaManifest{};
}

/// The entries are sorted by key.
Result<env::MetaRange> read_definitions(env::Meta& meta) {
  env::MetaRange all;
  for (const BytesView prefix : copied_prefixes) {
    auto range = meta.range(prefix, prefix_end(prefix));
    if (!range) return range;
    if (!all.revision) all.revision = range->revision;
    std::ranges::move(range->entries, std::back_inserter(all.entries));
  }
  std::ranges::sort(all.entries, {}, &env::MetaEntry::key);
  return all;
}

/// Returns the stored values by their metadata keys, whether the manifest lists them or not.
Result<std::map<Bytes, Bytes>> scan_schema_copy(env::KvTxn& txn, uint64_t database) {
  const Bytes manifest = schema_copy_key(database);
  std::map<Bytes, Bytes> values;
  for (std::optional rest = SchemaCopy::span(database); rest;) {
    auto page = txn.scan({.span = *rest});
    if (!page) return std::unexpected(page.error());
    for (env::KeyValue& pair : page->rows) {
      if (pair.key == manifest) continue;
      BytesView part = BytesView{pair.key}.substr(manifest.size());
      const auto name = codec::take_key_part(part);
      if (!name || !std::holds_alternative<std::string>(*name)) return fail(Code::bad_data, "the copy has a damaged key");
      values.emplace(std::get<std::string>(*name), std::move(pair.value));
    }
    rest = std::move(page->rest);
  }
  return values;
}

Result<Definitions> read_schema_copy(env::Kv& kv, uint64_t database) {
  const auto txn = kv.begin({.isolation = env::Isolation::snapshot});
  const auto manifest = txn ? read_manifest(**txn, database) : std::unexpected(txn.error());
  auto values = manifest ? scan_schema_copy(**txn, database) : std::unexpected(manifest.error());
  if (!values) return std::unexpected(values.error());
  std::map<Bytes, Revision> listed{manifest->keys.begin(), manifest->keys.end()};
  Definitions all;
  for (auto& [name, value] : *values)
    if (listed.erase(name) > 0 || !manifest->is_listed()) all.push_back({name, std::move(value), {}, {}, 0, {}});
  if (manifest->is_listed() && !listed.empty()) return fail(Code::bad_data, "the copy lacks " + listed.begin()->first);
  return all;
}

/// One attempt to bring the copy up to date, in `txn`.
class SchemaCopyUpdate {
 public:
  SchemaCopyUpdate(env::Meta& meta, env::KvTxn& txn, uint64_t database) : meta_{meta}, txn_{txn}, database_{database} {}

  /// Does nothing if the copy has `version` already.
  Result<void> run(uint64_t version) {
    const auto before = read_manifest(txn_, database_);
    if (!before) return std::unexpected(before.error());
    if (before->version >= version) return {};
    manifest_ = *before;
    auto read = manifest_.revision ? add_changes() : add_differences();
    if (!read && read.error().code == Code::too_old) read = add_differences();
    if (!read) return read;
    if (!before->is_listed() || (may_unlist_ && listed_.size() > listed_keys_max)) listed_ = {{unlisted_mark, {}}};
    manifest_.keys.assign(listed_.begin(), listed_.end());
    writes_.push_back({env::WriteKind::put, schema_copy_key(database_), codec::encode(manifest_)});
    std::ranges::sort(writes_, {}, &env::Write::key);
    const auto done = txn_.commit(std::move(writes_));
    return done ? Result<void>{} : std::unexpected(done.error());
  }

 private:
  Result<void> add_changes() {
    env::MetaChangesQuery query{{}, manifest_.revision};
    std::ranges::transform(copied_prefixes, std::back_inserter(query.spans), env::MetaSpan::of_prefix);
    const auto changes = meta_.changes(std::move(query));
    if (!changes) return std::unexpected(changes.error());
    manifest_.revision = changes->revision;
    may_unlist_ = changes->cluster_level >= level_of_unlisted_copies;
    listed_.insert(manifest_.keys.begin(), manifest_.keys.end());
    for (const auto& [deleted, entry] : changes->events) {
      if (deleted && entry.key == proto::schema_head_key) return fail(Code::not_found, "the database was dropped");
      if (deleted) erase(entry.key);
      else put(entry);
    }
    return {};
  }

  Result<void> add_differences() {
    const auto definitions = read_definitions(meta_);
    auto copied = definitions ? scan_schema_copy(txn_, database_) : std::unexpected(definitions.error());
    if (!copied) return std::unexpected(copied.error());
    manifest_.revision = definitions->revision;
    for (const env::MetaEntry& entry : definitions->entries) {
      const auto known = copied->extract(entry.key);
      if (known && known.mapped() == entry.value) listed_[entry.key] = entry.mod_revision;
      else put(entry);
    }
    for (const auto& [key, value] : *copied) erase(key);
    return {};
  }

  void put(const env::MetaEntry& entry) {
    if (entry.key == proto::schema_head_key)
      manifest_.version = codec::decode<proto::SchemaHead>(entry.value).value_or(proto::SchemaHead{}).version;
    listed_[entry.key] = entry.mod_revision;
    writes_.push_back({env::WriteKind::put, schema_copy_key(database_, entry.key), entry.value});
  }

  void erase(const Bytes& key) {
    listed_.erase(key);
    writes_.push_back({env::WriteKind::erase, schema_copy_key(database_, key), {}});
  }

  env::Meta& meta_;
  env::KvTxn& txn_;
  const uint64_t database_;
  SchemaManifest manifest_;
  std::map<Bytes, Revision> listed_;
  bool may_unlist_ = false;
  std::vector<env::Write> writes_;
};

bool invalidates_table(const Table& was, const Table& is) {
  const auto is_kept = [&](const Column& column) {
    const Column* const now = is.column(column.id);
    return now != nullptr && now->name == column.name;
  };
  const auto is_maintained = [&](const Index& index) {
    const Index* const now = is.index(index.id);
    return now != nullptr && (now->state != IndexState::delete_only || now->state == index.state);
  };
  const bool is_redefined = was.name != is.name || (was.sql != is.sql && was.columns.size() == is.columns.size());
  return is_redefined || was.rows != is.rows || was.second.size() > is.second.size() ||
         !std::ranges::all_of(was.columns, is_kept) || !std::ranges::all_of(was.indexes, is_maintained);
}

/// N5: the lost members may have gone beyond the copy, too.
Schema with_skipped_ids(Schema copy, const Schema& known) {
  copy.version = std::max(known.version + 1, copy.version + proto::schema_head_list.front().skipped);
  copy.next_id = copy.next_id > known.next_id ? copy.next_id + proto::object_ids_spare : known.next_id;
  for (const auto& entry : copy.tables) {
    const uint32_t skipped = known.tables.contains(entry.first) ? known.tables.at(entry.first).next_column_id : 0;
    uint32_t& next = copy.tables.edit(entry.first).next_column_id;
    next = std::max(skipped, next + proto::column_ids_spare);
  }
  return copy;
}

/// The orders to clear these were lost with the changes.
std::vector<env::KeySpan> spans_left_behind(const Schema& before, const Schema& after) {
  std::vector<env::KeySpan> dropped;
  for (const auto& [id, was] : before.tables) {
    const auto is = after.tables.find(id);
    if (is == after.tables.end()) {
      add_spans(was, dropped);
      continue;
    }
    if (is->second.holding(was.rows) == nullptr) dropped.push_back(row_and_index_spans(was).front());
    for (const Index& index : was.indexes)
      if (is->second.holding(index.id) == nullptr) dropped.push_back(index_span(was, index));
  }
  return dropped;
}

/// What goes with a recovered schema. Drafts and jobs have ended since: a sweep would clear the rows of a draft that has committed.
std::vector<env::MetaOp> writes_beside_copy(uint64_t database, const Definitions& known, const Definitions& copy) {
  std::vector<env::MetaOp> ops{{proto::schema_doubt_key, std::nullopt, {}, {}},
                               {"draft/", std::nullopt, prefix_end("draft/"), {}},
                               {change_job_key(database << codec::database_id_bits),
                                std::nullopt,
                                change_job_key((database + 1) << codec::database_id_bits),
                                {}}};
  for (const env::MetaEntry& entry : known)
    if (entry.key.starts_with(proto::migration_prefix) && definition_at(copy, entry.key) == nullptr)
      ops.push_back({entry.key, std::nullopt, {}, {}});
  for (const env::MetaEntry& entry : copy) {
    if (!entry.key.starts_with(proto::migration_prefix)) continue;
    const Bytes* const value = definition_at(known, entry.key);
    if (value == nullptr || *value != entry.value) ops.push_back({entry.key, entry.value, {}, {}});
  }
  return ops;
}

/// Stores report sequences, and rowids that are keys (N5). Other rowids of a table that the oracle has missed would begin at 1 again.
void skip_rowids(uint64_t table, const Definitions& known, const Definitions& copy, AlsoInMeta& also) {
  const Bytes key = Bytes{rowid_marks_prefix} + std::to_string(table);
  const auto next_in = [&](const Definitions& all) {
    const Bytes* const value = definition_at(all, key);
    return value != nullptr ? codec::decode<uint64_t>(*value).value_or(1) : 1;
  };
  const uint64_t next = std::min(std::max(next_in(known), next_in(copy)) + rowids_spare, uint64_t{1} << 63);
  const auto mark = std::ranges::find(known, key, &env::MetaEntry::key);
  also.compares.push_back({key, mark != known.end() ? mark->mod_revision : Revision{}});
  also.ops.push_back({key, codec::encode(next), {}, {}});
}

}  // namespace

bool invalidates_schema(const Schema& before, const Schema& after) {
  const auto step_of = [](const Schema& schema) { return schema.open.empty() ? MigrationStep{} : schema.open.front().step; };
  return step_of(before) != step_of(after) || std::ranges::any_of(before.tables, [&](const auto& was) {
           const auto is = after.tables.find(was.first);
           return is == after.tables.end() || (&is->second != &was.second && invalidates_table(was.second, is->second));
         });
}

env::KeySpan SchemaCopy::span(uint64_t database) { return span_of_prefix(schema_copy_key(database)); }

Result<void> SchemaCopy::update() {
  const auto heads = meta_.range(proto::schema_head_key, prefix_end(proto::schema_doubt_key));
  if (!heads) return std::unexpected(heads.error());
  if (definition_at(heads->entries, proto::schema_doubt_key) != nullptr) return recover();
  const Bytes* const stored = definition_at(heads->entries, proto::schema_head_key);
  if (stored == nullptr) return {};
  const auto head = codec::decode<proto::SchemaHead>(*stored);
  if (!head) return std::unexpected(head.error());
  return with_attempts(schema_copy_attempts_max, [&](int) -> Attempted<> {
    const auto txn = kv_.begin({});
    if (!txn) return std::unexpected(txn.error());
    auto done = SchemaCopyUpdate{meta_, **txn, head->next_id >> codec::database_id_bits}.run(head->version);
    if (done || done.error().code != Code::conflict) return done;
    return TryAgain{done.error()};
  });
}

/// Returns false if another change came first.
Result<bool> SchemaCopy::try_recover() {
  const auto definitions = read_definitions(meta_);
  const auto known = definitions ? decode_schema(definitions->entries) : std::unexpected(definitions.error());
  if (!known) return std::unexpected(known.error());
  if (!known->doubted_since) return true;
  const uint64_t database = known->schema.next_id >> codec::database_id_bits;
  const auto copied = read_schema_copy(kv_, database);
  const auto copy = copied ? decode_schema(*copied) : std::unexpected(copied.error());
  if (!copy) return std::unexpected(copy.error());
  // A gateway of an earlier release may have changed the schema since the recovery: its tables must stay.
  const bool has_diverged =
      std::ranges::any_of(known->schema.tables, [&](const auto& one) { return one.second.version > *known->doubted_since; });
  if (copy->schema.version <= *known->doubted_since) {
    const auto confirmed = meta_.txn({}, {{proto::schema_doubt_key, std::nullopt, {}, {}}});
    return confirmed ? Result<bool>{true} : std::unexpected(confirmed.error());
  }
  if (has_diverged) return fail(SqlState::general_error, "a gateway of an earlier release has changed tables since");
  const Schema after = with_skipped_ids(copy->schema, known->schema);
  AlsoInMeta also{{}, writes_beside_copy(database, definitions->entries, *copied), true};
  for (const auto& [id, table] : after.tables)
    if (!known->schema.tables.contains(id) && !table.autoincrement) skip_rowids(id, definitions->entries, *copied, also);
  const auto saved = SchemaStore{meta_}.save(*known, after, spans_left_behind(known->schema, after), std::move(also));
  return saved ? Result<bool>{static_cast<bool>(*saved)} : std::unexpected(saved.error());
}

Result<void> SchemaCopy::recover() {
  return with_attempts(schema_copy_attempts_max, [&](int) -> Attempted<> {
    const auto done = try_recover();
    if (!done)
      return fail(Code::unavailable,
                  "the oracle was recovered, and cannot take the newest schema from the nodes: " + done.error().message,
                  "see \"After the loss of most members\" in ddb-oracle(1)");
    if (*done) return {};
    return schema_keeps_changing();
  });
}

}  // namespace ddb::sql
