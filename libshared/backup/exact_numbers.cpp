#include "backup/exact_numbers.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "backup/scan.hpp"
#include "codec/archive.hpp"
#include "proto/meta_list.hpp"

namespace ddb::backup {

namespace {

using sql::DatabaseNumbers;

Bytes setting_key(uint64_t database, std::string_view name) {
  return (database == 0 ? Bytes{} : "database/" + proto::meta_id(database) + "/").append("setting/").append(name);
}

/// A restore writes its numbers together with a schema.
bool is_copy_of_number(const sql::JournalRecord& record) {
  return record.entry.ops.size() == 1 && proto::key_in_database(record.entry.ops.front().key).starts_with("setting/");
}

}  // namespace

Result<void> ExactNumbers::read_bases(env::Meta& meta, env::Kv& kv, const SchemaVersions& databases,
                                      const Metadata& definitions) {
  bases_.clear();
  for (const auto& [database, version] : databases) {
    const MetaOfDatabase own{meta, database};
    for (const std::string_view name : DatabaseNumbers::names) {
      const Bytes key = setting_key(database, name);
      const bool is_set = std::ranges::binary_search(definitions, key, {}, &env::KeyValue::key);
      const auto base = is_set ? DatabaseNumbers{own.get(), kv, database}.base(name) : DatabaseNumbers::Based{};
      if (base) bases_[key] = *base;
      else if (base.error().code != Code::not_found) return std::unexpected(base.error());  // it is being dropped
    }
  }
  return {};
}

Result<bool> ExactNumbers::correct_journal(Connection& connection, Head& head) {
  // No revision tells whether the backup before has a commit, and replaying it again does no harm.
  constexpr Revision always{UINT64_MAX};
  std::vector<sql::JournalRecord> commits;
  const auto scanned =
      scan_changes(connection, DatabaseNumbers::span(), head.from, head.to, [&](const Change& change) -> Result<void> {
        if (!change.after) return {};
        const auto set = DatabaseNumbers::decode(change.key, *change.after);
        if (!set) return std::unexpected(set.error());
        const env::MetaOp put{setting_key(set->database, set->name), codec::encode(set->value.number), {}, {}};
        commits.push_back({always, {.at = change.ts, .ops = {put}}, true});
        return {};
      });
  if (!scanned) return std::unexpected(scanned.error());
  std::ranges::sort(commits, {}, [](const sql::JournalRecord& record) { return record.entry.at; });
  auto next = commits.begin();
  for (sql::JournalRecord& record : std::exchange(head.journal, {})) {
    for (; next != commits.end() && next->entry.at < record.entry.at; ++next) head.journal.push_back(*next);
    if (!is_copy_of_number(record)) head.journal.push_back(std::move(record));
  }
  std::copy(next, commits.end(), std::back_inserter(head.journal));
  return !commits.empty();
}

Result<void> ExactNumbers::correct(Connection& connection, Timestamp at, Metadata& definitions) const {
  std::map<Bytes, int64_t> numbers;
  for (const auto& [key, direct] : bases_)
    if (direct.base) numbers[key] = direct.number;
  auto scanned = scan_keys(connection, DatabaseNumbers::span(), at, [&](env::KeyValue& pair) -> Result<void> {
    const auto set = DatabaseNumbers::decode(pair.key, pair.value);
    if (!set) return std::unexpected(set.error());
    const auto direct = bases_.find(setting_key(set->database, set->name));
    if (direct != bases_.end() && direct->second.base == set->value.base) numbers[direct->first] = set->value.number;
    return {};
  });
  if (!scanned) return scanned;
  std::erase_if(definitions, [&](const env::KeyValue& pair) { return bases_.contains(pair.key); });
  for (const auto& [key, number] : numbers) definitions.push_back({key, codec::encode(number)});
  std::ranges::sort(definitions, {}, &env::KeyValue::key);
  return {};
}

}  // namespace ddb::backup
