#include "backup/number_mirror.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "backup/replay.hpp"
#include "backup/scan.hpp"
#include "codec/archive.hpp"
#include "proto/meta_list.hpp"

namespace ddb::backup {

namespace {

constexpr BytesView number_keys_prefix = "setting/";

Bytes key_of_number(uint64_t database, std::string_view name) {
  return key_in_cluster(database, number_keys_prefix).append(name);
}

/// A restore writes its numbers together with a schema.
bool copies_number(const sql::JournalRecord& record) {
  return record.entry.ops.size() == 1 && NumberMirror::has_key(record.entry.ops.front().key);
}

}  // namespace

NumberMirror::NumberMirror(Connection& connection, std::optional<uint64_t> database)
    : connection_{connection}, span_{database ? sql::DatabaseNumbers::span(*database) : sql::DatabaseNumbers::span()} {}

bool NumberMirror::has_key(BytesView key) {
  const BytesView name = proto::key_in_database(key);
  return name.starts_with(number_keys_prefix) &&
         std::ranges::count(sql::DatabaseNumbers::names, name.substr(number_keys_prefix.size())) > 0;
}

Result<void> NumberMirror::advance(Timestamp at, env::Meta& view, std::set<Bytes>& changed) {
  auto read = read_commits(at, changed);
  if (!read && read.error().code == Code::too_old) read = read_commits(at, changed);
  if (!read) return read;
  std::set<uint64_t> databases;
  for (const Bytes& key : changed) databases.insert(proto::database_of_meta_key(key));
  for (const uint64_t database : databases) {
    for (const std::string_view name : sql::DatabaseNumbers::names)
      if (auto updated = update(database, name, view, changed); !updated) return updated;
  }
  return {};
}

/// After an error the next call reads all numbers.
Result<void> NumberMirror::read_commits(Timestamp at, std::set<Bytes>& changed) {
  const Timestamp from = std::exchange(at_, {});
  std::map<Bytes, sql::DatabaseNumbers::Based> newest;
  const auto take = [&](BytesView key, BytesView value) -> Result<void> {
    const auto set = sql::DatabaseNumbers::decode(key, value);
    if (!set) return std::unexpected(set.error());
    newest.try_emplace(key_of_number(set->database, set->name), set->value);  // a key's newest change comes first
    return {};
  };
  const auto take_change = [&](const Change& change) { return change.after ? take(change.key, *change.after) : Result<void>{}; };
  const auto take_pair = [&](env::KeyValue& pair) { return take(pair.key, pair.value); };
  auto scanned = from ? scan_changes(connection_, span_, from, at, take_change) : scan_keys(connection_, span_, at, take_pair);
  if (!scanned) return scanned;
  if (!from)
    for (const auto& [key, number] : std::exchange(committed_, {})) changed.insert(key);
  for (const auto& [key, number] : newest) {
    committed_[key] = number;
    changed.insert(key);
  }
  at_ = at;
  return {};
}

Result<void> NumberMirror::update(uint64_t database, std::string_view name, env::Meta& view, std::set<Bytes>& changed) {
  const Bytes key = key_of_number(database, name);
  const MetaOfDatabase own{view, database};
  const auto direct = sql::DatabaseNumbers{own.get(), connection_.kv(), database}.base(name);
  if (!direct) return std::unexpected(direct.error());
  const auto set = committed_.find(key);
  const bool exists = own.get().range(proto::schema_head_key, {}).has_value();
  const bool counts = exists && set != committed_.end() && set->second.base == direct->base;
  if (counts || direct->base) {
    const Bytes value = codec::encode(counts ? set->second.number : direct->number);
    if (std::exchange(values_[key], value) != value) changed.insert(key);
  } else if (values_.erase(key) > 0) {
    changed.insert(key);
  }
  return {};
}

Result<void> NumberMirror::correct_journal(Head& head) {
  std::vector<sql::JournalRecord> commits;
  const auto scanned = scan_changes(connection_, span_, head.from, head.to, [&](const Change& change) -> Result<void> {
    if (!change.after) return {};
    const auto set = sql::DatabaseNumbers::decode(change.key, *change.after);
    if (!set) return std::unexpected(set.error());
    const env::MetaOp put{key_of_number(set->database, set->name), codec::encode(set->value.number), {}, {}};
    commits.push_back({always_replayed, {.at = change.ts, .ops = {put}}, true});
    return {};
  });
  if (!scanned) return std::unexpected(scanned.error());
  std::ranges::sort(commits, {}, [](const sql::JournalRecord& record) { return record.entry.at; });
  auto next = commits.begin();
  for (sql::JournalRecord& record : std::exchange(head.journal, {})) {
    for (; next != commits.end() && next->entry.at < record.entry.at; ++next) head.journal.push_back(*next);
    if (!copies_number(record)) head.journal.push_back(std::move(record));
  }
  std::copy(next, commits.end(), std::back_inserter(head.journal));
  return {};
}

}  // namespace ddb::backup
