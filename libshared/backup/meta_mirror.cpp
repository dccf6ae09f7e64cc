#include "backup/meta_mirror.hpp"

#include <algorithm>
#include <utility>

#include "backup/gathered_txn.hpp"
#include "backup/replay.hpp"
#include "codec/archive.hpp"
#include "env/dropped.hpp"
#include "proto/meta_list.hpp"
#include "proto/recovery.hpp"
#include "sql/catalog/drafts.hpp"
#include "sql/catalog/named_txn.hpp"
#include "sql/catalog/schema_copy.hpp"

namespace ddb::backup {

namespace {

constexpr int catch_up_attempts_max = 50;

bool is_mirrored(const env::MetaEntry& entry) {
  const proto::MetaKey* const listed = proto::find_meta_key(entry.key);
  if (listed == nullptr || entry.lease) return false;
  return listed->backup == proto::Backup::saved || listed->name == "draft/" || listed->name == "setting_copy/" ||
         listed->name == proto::schema_doubt_key || listed->name == proto::recovered_prefix ||
         entry.key.starts_with(env::dropped_prefix);
}

bool is_schema_head(BytesView key) { return proto::key_in_database(key) == proto::schema_head_key; }

}  // namespace

MetaMirror::MetaMirror(env::Meta& meta, env::Kv& kv, std::optional<uint64_t> database, std::vector<env::MetaSpan> more)
    : meta_{meta}, kv_{kv}, database_{database}, spans_{std::move(more)} {
  spans_.push_back(env::MetaSpan::of_prefix(proto::recovered_prefix));
  for (const BytesView prefix : {"draft/", proto::schema_prefix})
    spans_.push_back(env::MetaSpan::of_prefix(key_in_cluster(database.value_or(0), prefix)));
  if (!database) spans_.push_back(env::MetaSpan::of_prefix("database/"));
}

Result<Moment> MetaMirror::advance() {
  for (auto& [key, entry] : std::exchange(hidden_, {})) set(key, std::move(entry));
  unpublished_.clear();
  auto at = catch_up();
  if (at && !doubted_.empty()) {
    const auto recovered = recover_doubted();
    at = recovered ? catch_up() : std::unexpected(recovered.error());
  }
  if (!at) return std::unexpected(at.error());
  if (const auto head = MetaOfDatabase{*this, database_.value_or(0)}.get().range(proto::schema_head_key, {}); !head)
    return std::unexpected(head.error());
  auto pin = kv_.begin({.read_ts = *at});
  if (!pin) return std::unexpected(pin.error());
  for (const auto& [database, draft] : std::map{committing_})
    if (auto resolved = resolve(database, draft, *at); !resolved) return std::unexpected(resolved.error());
  Moment moment{*at, {}, *std::move(pin), revision_};
  const auto recoveries = range(proto::recovered_prefix, prefix_end(proto::recovered_prefix));
  for (const env::MetaEntry& entry : recoveries->entries) moment.recovered = std::max(moment.recovered, entry.mod_revision);
  return moment;
}

/// Returns a fresh timestamp, and has the entries as they were when it was assigned.
Result<Timestamp> MetaMirror::catch_up() {
  for (int attempt = 0; attempt < catch_up_attempts_max; ++attempt) {
    const auto stamp = meta_.stamp();
    if (!stamp) return std::unexpected(stamp.error());
    if (!stamp->revision) return catch_up_by_reading();
    // After a return to a snapshot, the same revisions would stand for other changes.
    if (std::exchange(leadership_, stamp->leadership) != stamp->leadership || stamp->revision < revision_) revision_ = {};
    if (!revision_) {
      if (const auto read = reload(); !read) return std::unexpected(read.error());
      continue;
    }
    auto changes = meta_.changes({spans_, revision_, stamp->revision});
    if (!changes && changes.error().code != Code::too_old) return std::unexpected(changes.error());
    revision_ = changes ? changes->revision : Revision{};
    if (!changes) continue;
    for (const auto& [deleted, entry] : changes->events)
      set(entry.key, !deleted && is_mirrored(entry) ? std::optional{entry} : std::nullopt);
    return stamp->at;
  }
  return fail(Code::try_again, "the metadata change faster than they can be read", "try again");
}

/// UP4. The timestamp lies between two reads that find the same heads.
Result<Timestamp> MetaMirror::catch_up_by_reading() {
  leadership_ = 0;
  for (int attempt = 0; attempt < catch_up_attempts_max; ++attempt) {
    auto now = kv_.now();
    const auto has_same_heads = now ? reload() : std::unexpected(now.error());
    if (!has_same_heads) return std::unexpected(has_same_heads.error());
    if (*has_same_heads) return now;
  }
  return fail(Code::try_again, "the schema keeps changing", "try again, or start the oracle with this release");
}

/// Reads all spans, each at a revision of its own. Returns false if the head of a schema has changed.
Result<bool> MetaMirror::reload() {
  Entries fresh;
  Revision first;
  for (const env::MetaSpan& span : spans_) {
    auto read = meta_.range(span.key, span.end);
    if (!read && read.error().code == Code::too_long) read.error().hint = "start the oracle with this release";
    if (!read) return std::unexpected(read.error());
    if (!first) first = read->revision;
    for (env::MetaEntry& entry : read->entries)
      if (is_mirrored(entry)) std::swap(fresh[entry.key], entry);
  }
  std::vector<Bytes> different;
  for (const auto& [key, entry] : entries_)
    if (!fresh.contains(key)) different.push_back(key);
  for (const auto& [key, entry] : fresh)
    if (const auto known = entries_.find(key); known == entries_.end() || known->second != entry) different.push_back(key);
  for (const Bytes& key : different) {
    const auto found = fresh.extract(key);
    set(key, found ? std::optional{std::move(found.mapped())} : std::nullopt);
  }
  revision_ = first;
  return std::ranges::none_of(different, is_schema_head);
}

Result<void> MetaMirror::recover_doubted() {
  for (const uint64_t database : doubted_) {
    if (!entries_.contains(key_in_cluster(database, proto::schema_head_key))) continue;  // it is being dropped
    if (auto recovered = sql::SchemaCopy{MetaOfDatabase{meta_, database}.get(), kv_}.recover(); !recovered) return recovered;
  }
  return {};
}

/// SC4. The read waits for a commit that is under way, and keeps a later one above `at`.
Result<void> MetaMirror::resolve(uint64_t database, const Bytes& draft, Timestamp at) {
  const auto stored_draft = entries_.find(key_in_cluster(database, draft));
  if (stored_draft == entries_.end()) return {};  // it was discarded
  const auto marker = sql::find_outcome(kv_, sql::DraftTicket::name_of(draft), at);
  if (!marker) return std::unexpected(marker.error());
  if (!marker->known || marker->known->outcome != sql::TxnOutcome::committed) return {};

  GatheredTxn publication{*this};
  const MetaOfDatabase own{publication, database};
  sql::SchemaStore store{own.get()};
  const auto record = codec::decode<sql::DraftRecord>(stored_draft->second.value);
  const auto before = record ? store.load() : std::unexpected(record.error());
  const auto after = before ? sql::committed_schema(before->schema, *record) : std::unexpected(before.error());
  sql::AlsoInMeta also;
  const auto added = after ? sql::add_defaults_writes(own.get(), record->defaults, also) : std::unexpected(after.error());
  const auto saved = added ? store.save(*before, *after, {}, also) : std::unexpected(added.error());
  if (!saved) return std::unexpected(saved.error());
  // Only the placement rules of dropped objects are deleted by spans, and no restore takes these.
  std::erase_if(publication.ops, [](const env::MetaOp& op) { return !op.end.empty(); });
  for (const env::MetaOp& op : publication.ops) {
    const auto known = entries_.find(op.key);
    hidden_.try_emplace(op.key, known == entries_.end() ? std::nullopt : std::optional{known->second});
    set(op.key, op.value ? std::optional{env::MetaEntry{op.key, *op.value, revision_, revision_, 1, {}}} : std::nullopt);
  }
  unpublished_.push_back({.ops = std::move(publication.ops), .follows = {before->revision}, .draft = draft});
  return {};
}

void MetaMirror::set(const Bytes& key, std::optional<env::MetaEntry> entry) {
  if (!entry && !entries_.contains(key)) return;
  changed_.insert(key);
  if (is_schema_head(key)) {
    // Whoever loads the schema reports a damaged head.
    const auto head = entry ? codec::decode<proto::SchemaHead>(entry->value) : proto::SchemaHead{};
    if (head && !head->committing.empty()) committing_[proto::database_of_meta_key(key)] = head->committing;
    else committing_.erase(proto::database_of_meta_key(key));
  } else if (proto::key_in_database(key) == proto::schema_doubt_key) {
    if (entry) doubted_.insert(proto::database_of_meta_key(key));
    else doubted_.erase(proto::database_of_meta_key(key));
  }
  if (entry) entries_.insert_or_assign(key, *std::move(entry));
  else entries_.erase(key);
}

Result<env::MetaRange> MetaMirror::range(BytesView key, BytesView end) {
  const env::MetaSpan span{Bytes{key}, Bytes{end}};
  env::MetaRange found{revision_, {}};
  for (auto at = entries_.lower_bound(key); at != entries_.end() && span.contains(at->first); ++at)
    found.entries.push_back(at->second);
  return found;
}

}  // namespace ddb::backup
