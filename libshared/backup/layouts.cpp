#include "backup/layouts.hpp"

#include <algorithm>

#include "codec/archive.hpp"
#include "proto/meta_list.hpp"
#include "sql/catalog/journal.hpp"

namespace ddb::backup {

Result<Descriptors> read_descriptors(env::Meta& meta, Timestamp from, Timestamp to) {
  const auto journal = sql::read_journal(meta, proto::journal_start(from));
  if (!journal) return std::unexpected(journal.error());
  Descriptors descriptors;
  for (const sql::JournalRecord& record : *journal) {
    for (const env::MetaOp& op : record.entry.ops) {
      if (record.entry.at > to || !op.value || !proto::key_in_database(op.key).starts_with("schema/table/")) continue;
      const auto table = codec::decode<sql::Table>(*op.value);
      if (!table) return std::unexpected(table.error());
      descriptors[table->id].push_back(*table);
    }
  }
  return descriptors;
}

std::vector<Layout> layouts_of(const sql::Table* was, const std::vector<sql::Table>& between, const sql::Table* is,
                               Timestamp from, Timestamp to) {
  std::vector<Layout> layouts;
  const auto add = [&](const sql::Table& table) {
    // An exchange of copies may be the first that is known of a table.
    const bool has_older = !table.second.empty() && table.second.front().rows < table.rows;
    if (layouts.empty()) layouts.push_back({has_older && was == nullptr ? table.second.front() : table, from, to});
    Layout& last = layouts.back();
    const Timestamp start =
        table.rows == last.table.rows ? last.from : std::clamp(table.readable_since(table.rows), last.from, to);
    last.to = start;
    if (last.from == last.to) layouts.pop_back();
    layouts.push_back({table, start, to});
  };
  if (was != nullptr) add(*was);
  for (const sql::Table& table : between)
    if ((was == nullptr || table.version > was->version) && (is == nullptr || table.version < is->version)) add(table);
  if (is != nullptr) add(*is);
  return layouts;
}

}  // namespace ddb::backup
