#include "sql/catalog/frozen_tables.hpp"

#include <algorithm>

#include "codec/archive.hpp"
#include "sql/catalog/drafts.hpp"
#include "sql/catalog/named_txn.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/spans.hpp"
#include "sql/schema/changed_types.hpp"
#include "sql/schema_text/partition_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

namespace {

/// What is written to it under `before` is where it belongs under `after`.
bool outlasts(const Table& was, const Schema& before, const Schema& after) {
  const auto is = after.tables.find(was.id);
  if (is == after.tables.end() || is->second.name != was.name) return false;
  const auto stays = [&](const Column& column) {
    const Column* const now = is->second.column(column.id);
    return now != nullptr && now->name == column.name;
  };
  const auto same = [](const Trigger* a, const Trigger* b) { return *a == *b; };
  return std::ranges::all_of(was.columns, stays) &&
         std::ranges::equal(before.triggers_of(was.name), after.triggers_of(was.name), same);
}

/// Adds the tables whose writers could violate a constraint that `is` has gained. They leave a new column as older rows have it.
void add_constrained(const Table& was, const Table& is, const Schema& before, std::set<uint64_t>& tables) {
  const auto is_old = [&](const std::string& column) { return was.find_column(column) != nullptr; };
  const auto is_new_among = [](const auto& earlier, const TableDescriptor::Constraint& one) {
    return one.valid && std::ranges::count(earlier, one.sql, &TableDescriptor::Constraint::sql) == 0;
  };
  for (const Column& now : is.columns) {
    const Column* const earlier = was.column(now.id);
    const bool may_get_null = earlier != nullptr ? !earlier->not_null : now.missing.empty();
    if (now.not_null && may_get_null) tables.insert(was.id);
  }
  for (const auto& check : descriptor_of(is).checks) {
    if (PartitionColumns::strategy_of(check.name)) continue;  // the rows of open transactions follow their partition
    if (is_new_among(descriptor_of(was).checks, check) && std::ranges::any_of(check.names, is_old)) tables.insert(was.id);
  }
  for (const auto& key : descriptor_of(is).foreign_keys) {
    if (!is_new_among(descriptor_of(was).foreign_keys, key) || !std::ranges::all_of(key.columns, is_old)) continue;
    tables.insert(was.id);
    if (const Table* const parent = before.find_table(key.parent)) tables.insert(parent->id);
  }
}

}  // namespace

std::set<uint64_t> replaced_tables(const Schema& before, const Schema& after) {
  std::set<uint64_t> replaced = ChangedTypes{before, after}.tables_in(before);
  for (const auto& [id, table] : before.tables)
    if (!outlasts(table, before, after)) replaced.insert(id);
  return replaced;
}

std::set<uint64_t> frozen_tables(const Schema& before, const Schema& after) {
  std::set<uint64_t> frozen = replaced_tables(before, after);
  for (const auto& [id, was] : before.tables)
    if (const auto is = after.tables.find(id); is != after.tables.end() && is->second.sql != was.sql)
      add_constrained(was, is->second, before, frozen);
  return frozen;
}

Result<std::set<uint64_t>> frozen_tables(env::Meta& meta, const StoredSchema& stored) {
  if (stored.committing.empty()) return {};
  const auto found = meta.range(stored.committing, {});
  if (!found) return std::unexpected(found.error());
  if (found->entries.empty()) return {};
  const auto record = codec::decode<DraftRecord>(found->entries.front().value);
  if (!record) return fail(Code::bad_data, "metadata key " + stored.committing + " does not hold what it should");
  return frozen_tables(stored.schema, changed(stored.schema, record->changes));
}

bool needs_freeze(const Schema& before, const Schema& after, const std::set<uint64_t>& touched) {
  return std::ranges::any_of(frozen_tables(before, after), [&](uint64_t id) {
    const Table* const namesake = after.find_table(before.tables.at(id).name);
    return touched.contains(id) || (namesake != nullptr && namesake->id != id);
  });
}

Result<void> ScannedTables::add(const Table& table, Timestamp since) {
  auto reader = kv_.begin({.read_ts = since});
  if (!reader) return std::unexpected(reader.error());
  const env::KeySpan span = span_of_prefix(row_prefix(table));
  if (const auto rows = count_keys(**reader, span); !rows) return std::unexpected(rows.error());
  (*reader)->note_read(span);  // a count depends on no cell (CV3), so an UPDATE would pass
  tables_.push_back({.id = table.id, .name = table.name, .reader = *std::move(reader)});
  return {};
}

/// Reads are validated only for a commit that writes (P1), so each erases a marker that never exists.
Result<void> ScannedTables::check_unchanged() {
  for (const Scanned& table : tables_) {
    const Bytes key = committed_marker(name_ + "/" + std::to_string(table.id), {}).key;
    const auto valid = table.reader->commit({{.kind = env::WriteKind::erase, .key = key, .value = {}}});
    if (valid) continue;
    if (valid.error().code == Code::unknown_outcome)  // of this commit, not of the caller's
      return fail(Code::conflict, "no answer whether table " + table.name + " has changed", "restart the transaction");
    if (valid.error().code != Code::conflict) return std::unexpected(valid.error());
    return fail(Code::conflict, "another transaction wrote to table " + table.name + " after this one had read it",
                "restart the transaction");
  }
  return {};
}

}  // namespace ddb::sql
