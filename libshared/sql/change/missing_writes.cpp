#include "sql/change/missing_writes.hpp"

#include <map>
#include <optional>
#include <utility>

#include "sql/row/row_decoder.hpp"
#include "sql/row/rows.hpp"

namespace ddb::sql {

namespace {

/// Whose entry it is: of a row itself, the one of `from` that it was made of.
Result<Bytes> owner_of(const Table& from, const Table& table, const IndexEntry& entry, BytesView value) {
  if (entry.index != nullptr) return row_key_of_entry(table, *entry.index, entry.key, value);
  const auto row = decode_row(table, entry.key, value);
  if (!row) return std::unexpected(row.error());
  return counterpart_key(table, {row->rowid, views(*row)}, from);
}

}  // namespace

Result<std::vector<env::Write>> missing_writes(const Schema& schema, const Table& from, const Table& table, env::KvTxn& txn,
                                               std::vector<IndexEntry> entries) {
  std::vector<Bytes> keys;
  for (const auto& entry : entries) keys.push_back(entry.key);
  const auto stored = txn.get(keys);
  if (!stored) return std::unexpected(stored.error());
  std::map<Bytes, Bytes> wanted;
  std::vector<env::Write> writes;
  for (size_t i = 0; i < entries.size(); ++i) {
    const auto [at, first] = wanted.emplace(entries[i].key, entries[i].value);
    const std::optional<Bytes> other = first ? (*stored)[i] : at->second;
    if (!other) {
      writes.push_back({env::WriteKind::insert, std::move(entries[i].key), std::move(entries[i].value)});
      continue;
    }
    if (!entries[i].unique) continue;
    const auto theirs = owner_of(from, table, entries[i], *other);
    const auto ours = owner_of(from, table, entries[i], entries[i].value);
    if (!theirs) return std::unexpected(theirs.error());
    if (!ours) return std::unexpected(ours.error());
    if (*theirs != *ours) return std::unexpected(*unique_violation(schema, entries[i].key));
  }
  return writes;
}

}  // namespace ddb::sql
