#include "sql/catalog/frozen_tables.hpp"

#include <algorithm>

#include "codec/archive.hpp"
#include "sql/catalog/drafts.hpp"
#include "sql/catalog/named_txn.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/spans.hpp"
#include "sql/schema/changed_types.hpp"
#include "sql/schema_text/row_security.hpp"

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
  return std::ranges::all_of(was.columns, stays) && has_same_triggers_and_policies(before, after, was.name);
}

}  // namespace

std::set<uint64_t> frozen_tables(const Schema& before, const Schema& after) {
  std::set<uint64_t> frozen = ChangedTypes{before, after}.tables_in(before);
  for (const auto& [id, table] : before.tables)
    if (!outlasts(table, before, after)) frozen.insert(id);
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
