#include "sql/catalog/schema_copy.hpp"

#include <algorithm>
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
#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

constexpr uint64_t schema_copies = 5;         // of codec::system_table. On disk: never change
constexpr int schema_copy_attempts_max = 20;  // against others that write the same

constexpr BytesView rowid_marks_prefix = "rowid/";
constexpr uint64_t rowids_spare = 1 << 16;  // the largest block that a gateway leases

using Definitions = std::vector<env::MetaEntry>;

/// Stored: append fields only.
struct SchemaManifest {
  uint64_t version = 0;
  std::vector<std::pair<Bytes, Revision>> keys{};

  static constexpr auto fields() { return FieldList<&SchemaManifest::version, &SchemaManifest::keys>{}; }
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
  const auto found = std::ranges::find(all, key, &env::MetaEntry::key);
  return found == all.end() ? nullptr : &found->value;
}

Result<SchemaManifest> read_manifest(env::KvTxn& txn, uint64_t database) {
  const Bytes key = schema_copy_key(database);
  const auto values = txn.get({&key, 1});
  if (!values) return std::unexpected(values.error());
  return values->front() ? codec::decode<SchemaManifest>(*values->front()) : SchemaManifest{};
}

/// Writes only the keys whose revisions have changed.
Result<void> write_schema_copy(env::Kv& kv, const proto::SchemaHead& head, const Definitions& definitions) {
  const uint64_t database = head.next_id >> codec::database_id_bits;
  const auto txn = kv.begin({});
  const auto before = txn ? read_manifest(**txn, database) : std::unexpected(txn.error());
  if (!before) return std::unexpected(before.error());
  if (before->version >= head.version) return {};
  std::map<Bytes, Revision> copied{before->keys.begin(), before->keys.end()};
  SchemaManifest after{head.version};
  std::vector<env::Write> writes;
  for (const env::MetaEntry& entry : definitions) {
    after.keys.emplace_back(entry.key, entry.mod_revision);
    const auto known = copied.extract(entry.key);
    if (!known || known.mapped() != entry.mod_revision)
      writes.push_back({env::WriteKind::put, schema_copy_key(database, entry.key), entry.value});
  }
  for (const auto& [key, revision] : copied) writes.push_back({env::WriteKind::erase, schema_copy_key(database, key), {}});
  writes.push_back({env::WriteKind::put, schema_copy_key(database), codec::encode(after)});
  std::ranges::sort(writes, {}, &env::Write::key);
  const auto done = (*txn)->commit(std::move(writes));
  return done ? Result<void>{} : std::unexpected(done.error());
}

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

Result<Definitions> SchemaCopy::read_definitions() {
  Definitions all;
  for (const BytesView prefix : {BytesView{proto::schema_prefix}, BytesView{proto::migration_prefix}, rowid_marks_prefix}) {
    auto range = meta_.range(prefix, prefix_end(prefix));
    if (!range) return std::unexpected(range.error());
    std::ranges::move(range->entries, std::back_inserter(all));
  }
  return all;
}

Result<Definitions> SchemaCopy::read_copy(uint64_t database) {
  const auto txn = kv_.begin({.isolation = env::Isolation::snapshot});
  const auto manifest = txn ? read_manifest(**txn, database) : std::unexpected(txn.error());
  if (!manifest) return std::unexpected(manifest.error());
  Definitions all;
  for (const auto& [name, revision] : manifest->keys) {
    const Bytes key = schema_copy_key(database, name);
    auto values = (*txn)->get({&key, 1});
    if (!values) return std::unexpected(values.error());
    if (!values->front()) return fail(Code::bad_data, "the copy lacks " + name);
    all.push_back({name, *std::move(values->front()), {}, revision, 0, {}});
  }
  return all;
}

Result<void> SchemaCopy::update() {
  const auto definitions = read_definitions();
  if (!definitions) return std::unexpected(definitions.error());
  if (definition_at(*definitions, proto::schema_doubt_key) != nullptr) return recover();
  const Bytes* const stored = definition_at(*definitions, proto::schema_head_key);
  if (stored == nullptr) return {};
  const auto head = codec::decode<proto::SchemaHead>(*stored);
  if (!head) return std::unexpected(head.error());
  for (int attempt = 1;; ++attempt) {
    auto done = write_schema_copy(kv_, *head, *definitions);
    if (done || done.error().code != Code::conflict || attempt == schema_copy_attempts_max) return done;
  }
}

/// Returns false if another change came first.
Result<bool> SchemaCopy::try_recover() {
  const auto definitions = read_definitions();
  const auto known = definitions ? decode_schema(*definitions) : std::unexpected(definitions.error());
  if (!known) return std::unexpected(known.error());
  if (!known->doubted_since) return true;
  const uint64_t database = known->schema.next_id >> codec::database_id_bits;
  const auto copied = read_copy(database);
  const auto copy = copied ? decode_schema(*copied) : std::unexpected(copied.error());
  if (!copy) return std::unexpected(copy.error());
  // A gateway of an earlier release may have changed the schema since the recovery: its tables must stay.
  const bool has_diverged =
      std::ranges::any_of(known->schema.tables, [&](const auto& one) { return one.second.version > *known->doubted_since; });
  if (copy->schema.version <= *known->doubted_since) {
    const auto confirmed = meta_.txn({}, {{proto::schema_doubt_key, std::nullopt, {}, {}}});
    return confirmed ? Result<bool>{true} : std::unexpected(confirmed.error());
  }
  if (has_diverged) return fail(Code::failed, "a gateway of an earlier release has changed tables since");
  const Schema after = with_skipped_ids(copy->schema, known->schema);
  AlsoInMeta also{{}, writes_beside_copy(database, *definitions, *copied)};
  for (const auto& [id, table] : after.tables)
    if (!known->schema.tables.contains(id) && !table.autoincrement) skip_rowids(id, *definitions, *copied, also);
  const auto saved = SchemaStore{meta_}.save(*known, after, spans_left_behind(known->schema, after), std::move(also));
  return saved ? Result<bool>{static_cast<bool>(*saved)} : std::unexpected(saved.error());
}

Result<void> SchemaCopy::recover() {
  for (int attempt = 0; attempt < schema_copy_attempts_max; ++attempt) {
    const auto done = try_recover();
    if (!done)
      return fail(Code::unavailable,
                  "the oracle was recovered, and cannot take the newest schema from the nodes: " + done.error().message,
                  "see \"After the loss of most members\" in ddb-oracle(1)");
    if (*done) return {};
  }
  return fail(Code::try_again, "the schema keeps changing", "try again");
}

}  // namespace ddb::sql
