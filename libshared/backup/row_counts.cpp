#include "backup/row_counts.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "codec/group_key.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/spans.hpp"

namespace ddb::backup {

namespace {

constexpr size_t counted_together_max = 64;  // tables

Result<void> count_batch(Connection& connection, std::span<const sql::Table* const> tables, Timestamp at, RowCounts& out) {
  std::vector<env::KeySpan> spans;
  for (const sql::Table* table : tables) spans.push_back(sql::span_of_prefix(sql::row_prefix(*table)));
  const auto rows = connection.persist([&] {
    const auto txn = connection.pin(at);
    return txn ? sql::count_keys_of_each(**txn, spans) : std::unexpected(txn.error());
  });
  if (!rows) return std::unexpected(rows.error());
  for (size_t i = 0; i < tables.size(); ++i) out.push_back({tables[i]->id, tables[i]->rows, static_cast<int64_t>((*rows)[i])});
  return {};
}

}  // namespace

void Tally::add(BytesView key, int change) {
  Bytes logical;
  if (codec::is_stored_in_group(key)) key = logical = codec::logical_key(key);
  uint64_t table = 0, index = 0;
  if (codec::take_key_prefix(key, table, index) && table != 0) keys_[{table, index}] += change;
}

void Tally::add(const RowCounts& counts) {
  for (const RowCount& count : counts) keys_[{count.table, count.rows_id}] += count.rows;
}

int64_t Tally::rows(uint64_t table, uint64_t rows_id) const {
  const auto found = keys_.find({table, rows_id});
  return found == keys_.end() ? 0 : found->second;
}

Result<RowCounts> count_rows(Connection& connection, const std::vector<DatabaseSchema>& databases, Timestamp at,
                             const RowCounts& known, const std::vector<env::KeySpan>& changed) {
  const auto has_changed = [&](const env::KeySpan& stored) {
    const auto is_below = [&](const env::KeySpan& span) { return !span.end.empty() && span.end <= stored.start; };
    const auto next = std::ranges::partition_point(changed, is_below);
    return next != changed.end() && env::overlap(*next, stored);
  };
  RowCounts counts;
  std::vector<const sql::Table*> uncounted;
  for (const DatabaseSchema& database : databases) {
    for (const auto& [id, table] : database.schema.tables) {
      const env::KeySpan span = sql::span_of_prefix(sql::row_prefix(table));
      const auto earlier = std::ranges::lower_bound(known, id, {}, &RowCount::table);
      if (earlier != known.end() && earlier->table == id && earlier->rows_id == table.rows &&
          !has_changed(codec::stored_span(span))) {
        counts.push_back(*earlier);
      } else {
        uncounted.push_back(&table);
      }
    }
  }
  for (std::span<const sql::Table* const> left = uncounted; !left.empty();) {
    const auto most = left.first(std::min(left.size(), counted_together_max));
    const auto grouped = std::ranges::find_if(most, [](const sql::Table* table) { return table->group.has_value(); });
    const auto batch = most.first(std::max<size_t>(static_cast<size_t>(grouped - most.begin()), 1));
    if (auto counted = count_batch(connection, batch, at, counts); !counted) return std::unexpected(counted.error());
    left = left.subspan(batch.size());
  }
  std::ranges::sort(counts, {}, &RowCount::table);
  return counts;
}

Result<void> compare_rows(const std::vector<DatabaseSchema>& databases, const RowCounts& counts, const Tally& tally) {
  for (const RowCount& count : counts) {
    const int64_t saved = tally.rows(count.table, count.rows_id);
    if (saved == count.rows) continue;
    std::string name = std::to_string(count.table);
    for (const DatabaseSchema& database : databases) {
      for (const auto& [id, table] : database.schema.tables) {
        if (id == count.table) name = qualified_name(database, table);
      }
    }
    return fail(Code::bad_data,
                fmt::format("the backup has {} rows of table {}, and the nodes counted {}", saved, name, count.rows),
                "take a new full backup; if that fails too, run ddb-status check, and save the data with ddb-dump");
  }
  return {};
}

std::string qualified_name(const DatabaseSchema& database, const sql::Table& table) {
  return database.name.empty() ? table.name : database.name + ":" + table.name;
}

}  // namespace ddb::backup
