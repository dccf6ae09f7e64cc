#include "sql/catalog/journal.hpp"

#include <algorithm>
#include <string>

#include "codec/archive.hpp"
#include "proto/meta_list.hpp"

namespace ddb::sql {

namespace {

constexpr size_t journal_entry_bytes_max = 1 << 20;
constexpr size_t journal_key_overhead = 256;  // bytes that the oracle needs for any key

bool is_counter_key(BytesView key) {
  const proto::MetaKey* const listed = proto::find_meta_key(key);
  return listed != nullptr && listed->gives == proto::Gives::numbers;
}

bool is_definition_op(const env::MetaOp& op) {
  if (!op.end.empty() && op.key.starts_with("database/") && proto::key_in_database(op.key) == op.key) return true;  // all of one
  const proto::MetaKey* const listed = proto::find_meta_key(op.key);
  return listed != nullptr && listed->backup == proto::Backup::saved && listed->gives != proto::Gives::numbers && !op.lease;
}

/// What a read of the past needs of a table that is gone.
bool is_table_or_trigger_key(BytesView key) {
  const BytesView name = proto::key_in_database(key);
  return name.starts_with("schema/table/") || name.starts_with("schema/trigger/");
}

/// Halves the interval while an oracle before 0.5.0 refuses to tell so much at once. Each half is read at a revision of its own.
Result<void> read_journal_between(env::Meta& meta, uint64_t from, uint64_t end, std::vector<JournalRecord>& records) {
  const auto range = meta.range(proto::journal_key(Timestamp{from}), proto::journal_key(Timestamp{end}));
  if (!range && range.error().code == Code::too_long && end - from > 1) {
    const uint64_t middle = from + (end - from) / 2;
    const auto first = read_journal_between(meta, from, middle, records);
    return first ? read_journal_between(meta, middle, end, records) : first;
  }
  if (!range) return std::unexpected(range.error());
  for (const env::MetaEntry& stored : range->entries) {
    if (auto entry = codec::decode<proto::JournalEntry>(stored.value))
      records.push_back({stored.mod_revision, *std::move(entry)});
  }
  return {};
}

}  // namespace

Result<std::vector<JournalRecord>> read_journal(env::Meta& meta, Timestamp from) {
  std::vector<JournalRecord> records;
  if (auto read = read_journal_between(meta, from.value, UINT64_MAX, records); !read) return std::unexpected(read.error());
  std::ranges::stable_sort(records, {}, &JournalRecord::revision);
  return records;
}

Result<env::MetaTxnResult> JournaledMeta::txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) {
  auto entry = describe(compares, ops);
  if (!entry) return std::unexpected(entry.error());
  if (entry->ops.empty() && entry->ended.empty()) return meta_.txn(std::move(compares), std::move(ops));
  const auto now = kv_.now();
  if (!now) return std::unexpected(now.error());
  entry->at = *now;
  Bytes value = codec::encode(*entry);
  if (value.size() > journal_entry_bytes_max) {  // backups do without the descriptors
    std::erase_if(entry->ended, [](const env::KeyValue& pair) { return !is_counter_key(pair.key); });
    value = codec::encode(*entry);
  }
  std::vector<env::MetaOp> with_entry = ops;
  append(proto::journal_key(*now), std::move(value), with_entry);
  auto done = meta_.txn(compares, std::move(with_entry));
  if (done || done.error().code != Code::too_long) return done;
  return meta_.txn(std::move(compares), std::move(ops));
}

Result<env::MetaTxnResult> JournaledMeta::large_txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) {
  if (env::fits_one_txn(compares, ops)) return txn(std::move(compares), std::move(ops));
  return meta_.large_txn(std::move(compares), std::move(ops));
}

Result<void> JournaledMeta::note_emptied(Timestamp at, std::vector<uint64_t> tables) {
  std::erase_if(full_at_ms_, [&](const auto& bucket) { return bucket.second <= at.millis(); });
  if (std::ranges::count_if(tables, [&](uint64_t table) { return take_token(table, at); }) == 0) return {};
  Bytes key = proto::journal_key(at) + "/" + std::to_string(tables.front());
  std::vector<env::MetaOp> ops;
  append(std::move(key), codec::encode(proto::JournalEntry{.at = at, .emptied = std::move(tables)}), ops);
  const auto done = meta_.txn({}, std::move(ops));
  return done ? Result<void>{} : std::unexpected(done.error());
}

bool JournaledMeta::take_token(uint64_t table, Timestamp at) {
  constexpr uint64_t burst = 16, interval_ms = 10'000;
  uint64_t& full_at = full_at_ms_.try_emplace(table, at.millis()).first->second;
  if (full_at > at.millis() + (burst - 1) * interval_ms) return false;
  full_at += interval_ms;
  return true;
}

Result<proto::JournalEntry> JournaledMeta::describe(const std::vector<env::MetaCompare>& compares,
                                                    const std::vector<env::MetaOp>& ops) {
  proto::JournalEntry entry;
  const bool restarts =
      std::ranges::any_of(ops, [](const env::MetaOp& op) { return proto::key_in_database(op.key).starts_with("rowid_floor/"); });
  for (const env::MetaOp& op : ops) {
    const BytesView name = proto::key_in_database(op.key);
    const auto compared = [&] { return std::ranges::find(compares, op.key, &env::MetaCompare::key); };
    const bool defines = is_definition_op(op);
    if (defines) entry.ops.push_back(op);
    if (name == proto::schema_head_key && compared() != compares.end()) entry.follows.push_back(compared()->mod_revision);
    if (name.starts_with("draft/") && !op.value) entry.draft = name;
    // Who leases numbers, or gives back unused ones, compares the counter. So may a restart.
    const bool may_end = is_counter_key(op.key) ? restarts || compared() == compares.end()
                                                : defines && !op.value && (!op.end.empty() || is_table_or_trigger_key(op.key));
    if (auto added = may_end ? add_ended(op, entry) : Result<void>{}; !added) return std::unexpected(added.error());
  }
  return entry;
}

Result<void> JournaledMeta::add_ended(const env::MetaOp& op, proto::JournalEntry& entry) {
  const bool is_database = !op.end.empty() && op.key.starts_with("database/") && proto::key_in_database(op.key) == op.key;
  if (!op.end.empty() && !is_database) return {};
  const Bytes key = is_database ? op.key + "rowid/" : op.key;
  auto range = meta_.range(key, is_database ? prefix_end(key) : Bytes{});
  if (!range) return std::unexpected(range.error());
  const auto number = [](const Bytes& value) { return codec::decode<uint64_t>(value).value_or(0); };
  for (env::MetaEntry& was : range->entries) {
    if (!op.value || number(*op.value) < number(was.value)) entry.ended.push_back({std::move(was.key), std::move(was.value)});
  }
  return {};
}

void JournaledMeta::append(Bytes key, Bytes entry, std::vector<env::MetaOp>& ops) {
  written_bytes_ += written_.emplace_back(key, entry.size() + journal_key_overhead).second;
  if (written_bytes_ > kept_bytes_max) {
    for (; written_bytes_ > kept_bytes_max / 2 && written_.size() > 1; written_.pop_front())
      written_bytes_ -= written_.front().second;
    ops.push_back({proto::journal_prefix, std::nullopt, written_.front().first, {}});
  }
  ops.push_back({std::move(key), std::move(entry), {}, {}});
}

}  // namespace ddb::sql
