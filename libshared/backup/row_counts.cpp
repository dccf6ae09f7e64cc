#include "backup/row_counts.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "codec/group_key.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/spans.hpp"

namespace ddb::backup {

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
                             const RowCounts& known) {
  RowCounts counts;
  for (const DatabaseSchema& database : databases) {
    for (const auto& [id, table] : database.schema.tables) {
      const auto earlier = std::ranges::lower_bound(known, id, {}, &RowCount::table);
      if (earlier != known.end() && earlier->table == id && earlier->rows_id == table.rows) {
        counts.push_back(*earlier);
        continue;
      }
      const env::KeySpan span = sql::span_of_prefix(sql::row_prefix(table));
      const auto rows = connection.persist([&] {
        const auto txn = connection.pin(at);
        return txn ? sql::count_keys(**txn, span) : std::unexpected(txn.error());
      });
      if (!rows) return std::unexpected(rows.error());
      counts.push_back({id, table.rows, static_cast<int64_t>(*rows)});
    }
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
