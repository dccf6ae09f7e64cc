#include "backup/selection.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "backup/objects.hpp"
#include "backup/replay.hpp"
#include "backup/times.hpp"
#include "cli/progress.hpp"
#include "codec/archive.hpp"
#include "proto/meta_list.hpp"
#include "sql/catalog/schema_store.hpp"

namespace ddb::backup {

namespace {

/// What the rows of one database depend on. Of the schema's head only its version: ids that were merely reserved do not count.
Metadata keys_of_database(const Metadata& definitions, uint64_t number) {
  Metadata kept;
  for (const env::KeyValue& pair : definitions) {
    const proto::MetaKey* const listed = proto::find_meta_key(pair.key);
    if ((listed != nullptr && listed->whose != proto::Whose::database) || proto::database_of_meta_key(pair.key) != number)
      continue;
    kept.push_back(pair);
    if (proto::key_in_database(pair.key) != proto::schema_head_key) continue;
    if (const auto head = codec::decode<proto::SchemaHead>(pair.value)) kept.back().value = std::to_string(head->version);
  }
  return kept;
}

/// The main database has no name but those that clients have used, so it can always be called as in ddb-up's DDB_PG.
Result<uint64_t> saved_number(MetadataView& view, const std::string& name) {
  const bool is_main = name == "ddb" && view.range("databases/name/ddb", {})->entries.empty();
  return is_main ? 0 : database_number(view, name);
}

/// Those of ALTER DATABASE, and of ALTER ROLE ... IN DATABASE.
Result<std::vector<sql::SessionDefaults>> settings_in(env::Meta& saved, const std::string& database) {
  auto all = sql::read_defaults(saved);
  if (all) std::erase_if(*all, [&](const sql::SessionDefaults& one) { return one.database != database; });
  return all;
}

/// Fills in `selected.databases` and the fields after it.
Result<void> choose(Selected& selected, const Wanted& wanted) {
  MetadataView view{selected.definitions};
  const auto number = saved_number(view, wanted.database);
  if (!number && number.error().code != Code::not_found) return std::unexpected(number.error());
  auto all = read_schemas(view, [&](DatabaseSchema& one) {
    if (wanted.scope() != Scope::everything && (!number || one.number != *number)) one.schema = {};
  });
  if (!all) return std::unexpected(all.error());
  selected.databases = *std::move(all);
  if (wanted.scope() == Scope::everything) return {};
  std::erase_if(selected.databases, [&](const DatabaseSchema& one) { return !number || one.number != *number; });
  if (selected.databases.empty())
    return fail(Code::not_found, fmt::format("the backup has no database {} at {}", wanted.database, shown(selected.at)),
                "name a moment at which it existed, with --to; ddb-backup history shows when it was dropped");
  DatabaseSchema& database = selected.databases.front();
  if (wanted.scope() == Scope::database) {
    if (!wanted.as.empty()) database.name = wanted.as;
    auto settings = settings_in(view, wanted.database);
    if (!settings) return std::unexpected(settings.error());
    selected.settings = *std::move(settings);
    return {};
  }
  // The first copy of a table that was being moved has all rows (GR9).
  for (const auto& [id, table] : database.schema.tables)
    if (!table.second.empty()) database.schema.tables.edit(id).second.clear();
  auto chosen = choose_objects(database.schema, wanted.tables, wanted.as, shown(selected.at), wanted.rename_policy);
  if (!chosen) return std::unexpected(chosen.error());
  selected.whole = std::exchange(database.schema, std::move(chosen->schema));
  if (!wanted.into.empty()) database.name = wanted.into;
  selected.needed = std::move(chosen->needed);
  return {};
}

/// Whether the wanted definitions are known all through the segment: the journal tells their changes, or they had none. Versions of
/// tables and schemas never return, so equal ends mean that.
bool is_known(const Replay& replay, const Head& next, const std::set<uint64_t>& unexplained, const Wanted& wanted) {
  if (unexplained.empty()) return true;
  Selected before, after;
  before.definitions = replay.definitions();
  Replay end = replay;
  end.pass(next);
  after.definitions = end.definitions();
  const auto stayed = [&](uint64_t number) {
    return keys_of_database(before.definitions, number) == keys_of_database(after.definitions, number);
  };
  if (wanted.scope() == Scope::everything) return std::ranges::all_of(unexplained, stayed);
  MetadataView first{before.definitions}, last{after.definitions};
  const auto was = saved_number(first, wanted.database), is = saved_number(last, wanted.database);
  const auto is_told = [&](const Result<uint64_t>& number) {
    return !number || !unexplained.contains(*number) || stayed(*number);
  };
  // The main database stores the settings of all.
  if (wanted.scope() == Scope::database && unexplained.contains(0) &&
      settings_in(first, wanted.database) != settings_in(last, wanted.database))
    return false;
  if ((was || is) && is_told(was) && is_told(is)) return true;
  return wanted.scope() == Scope::tables && choose(before, wanted) && choose(after, wanted) &&
         sql::same_objects(before.databases.front().schema, after.databases.front().schema);
}

/// A sequence may have been set back, or dropped, during the segment.
Metadata highest_numbers(const Metadata& before, const Head& next) {
  const auto number = [](const Bytes& value) { return codec::decode<uint64_t>(value).value_or(0); };
  std::map<Bytes, Bytes> all;
  const auto add = [&](const Metadata& numbers) {
    for (const env::KeyValue& pair : numbers) {
      const proto::MetaKey* const listed = proto::find_meta_key(pair.key);
      if (listed == nullptr || listed->gives != proto::Gives::numbers) continue;
      if (Bytes& kept = all[pair.key]; number(pair.value) >= number(kept)) kept = pair.value;
    }
  };
  add(before);
  add(next.delta ? next.delta->numbers.written : next.numbers);
  for (const sql::JournalRecord& record : next.journal) add(record.entry.ended);
  Metadata numbers;
  for (auto& [key, value] : all) numbers.push_back({key, std::move(value)});
  return numbers;
}

Result<Selected> read_chain(Archive& archive, const Wanted& wanted) {
  Selected selected;
  Replay replay;
  std::optional<Metadata> numbers;  // of a moment within a segment
  const auto advance = [&](Head& head) -> Result<void> {
    selected.cluster = head.cluster;
    if (!head.from) selected.base = head.to;
    if (!wanted.at || head.to <= wanted.at) {
      selected.at = head.to;
      replay.pass(head);
      return {};
    }
    const std::set<uint64_t> unexplained = replay.unexplained(head);
    if (!is_known(replay, head, unexplained, wanted))
      return fail(Code::not_found,
                  fmt::format("the schema changed between the backups of {} and {}, and they do not tell when",
                              shown(selected.at), shown(head.to)),
                  fmt::format("name one of these two moments: --to {} or --to {}", selected.at.value, head.to.value));
    for (const sql::JournalRecord* record : replay.pending(head)) {
      proto::JournalEntry entry = record->entry;
      std::erase_if(entry.ops, [&](const env::MetaOp& op) {
        return !op.key.starts_with("databases/name/") && unexplained.contains(proto::database_of_meta_key(op.key));
      });
      if (entry.at <= wanted.at) replay.apply(entry);
    }
    selected.at = wanted.at;
    numbers = highest_numbers(replay.numbers(), head);
    return {};
  };
  cli::Progress progress{"ddb-backup", "keys checked"};
  const auto count = [&](const std::vector<Record>& records) -> Result<void> {
    progress.update(selected.records += records.size());
    return {};
  };
  if (auto walked = archive.walk(wanted.at, {advance, count}); !walked) return std::unexpected(walked.error());
  selected.definitions = replay.definitions();
  selected.numbers = numbers ? *std::move(numbers) : replay.numbers();
  return selected;
}

}  // namespace

Result<Selected> select(Archive& archive, const Wanted& wanted) {
  auto selected = read_chain(archive, wanted);
  while (!selected && archive.has_older_base()) selected = read_chain(archive, wanted);
  if (!selected) return selected;
  if (auto chosen = choose(*selected, wanted); !chosen) return std::unexpected(chosen.error());
  return selected;
}

}  // namespace ddb::backup
