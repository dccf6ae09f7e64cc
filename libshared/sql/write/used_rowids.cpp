#include "sql/write/used_rowids.hpp"

#include <algorithm>
#include <utility>

#include "codec/archive.hpp"
#include "proto/changes.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

constexpr size_t rowid_tables_max = 16;

}  // namespace

bool UsedRowids::Known::has(int64_t rowid) const {
  const auto word = words.find(rowid >> 6);
  return word != words.end() && (word->second >> (rowid & 63) & 1) != 0;
}

/// J1: only the rows that were written since the last read.
Result<void> UsedRowids::add_changes(Reader& reader, const Table& table, Known& known) {
  for (std::optional span = span_of_prefix(row_prefix(table)); span;) {
    auto page = reader.scan_stored({.span = *std::move(span), .select = proto::select_changes(known.at)});
    if (!page) return std::unexpected(page.error());
    for (const env::KeyValue& pair : page->rows) {
      const auto changes = codec::decode<proto::KeyChanges>(pair.value);
      if (!changes) return fail(Code::usage, "the changes of " + table.name + " cannot be read");
      if (changes->versions.empty() || !changes->versions.front().value) continue;
      const auto row = decode_stored(table, pair.key, *changes->versions.front().value);
      if (!row) return std::unexpected(row.error());
      known.add(row->rowid);
    }
    span = std::move(page->rest);
  }
  known.at = reader.read_ts();
  known.is_current = true;
  return {};
}

/// After a large commit, a range finds the changes only by walking over all rows: a load in batches must not ask for them.
Result<void> UsedRowids::catch_up(Reader& reader, const Table& table, int64_t rowid, Known& known) {
  if (known.is_current) return {};
  if (!known.is_sole) {
    const auto observed = row_ids_.sole_observations(table.id);
    if (!observed) return std::unexpected(observed.error());
    known.is_sole = *observed != 0 && *observed == known.observed;
  }
  return *known.is_sole && rowid >= 1 ? Result<void>{} : add_changes(reader, table, known);
}

Result<std::optional<env::KeyValue>> UsedRowids::holder(Reader& reader, const Table& table, int64_t rowid) {
  const Bytes prefix = row_prefix(table);
  if (const auto found = tables_.find(prefix); found != tables_.end()) {
    Known& known = found->second;
    const auto caught_up = catch_up(reader, table, rowid, known);
    const bool reads_all = !caught_up && (caught_up.error().code == Code::usage || caught_up.error().code == Code::too_old);
    if (!caught_up && !reads_all) return std::unexpected(caught_up.error());
    if (caught_up && known.undos.value_or(reader.own().undos()) == reader.own().undos() && !known.has(rowid)) return std::nullopt;
    tables_.erase(found);
  }
  Known known;
  std::optional<env::KeyValue> holder;
  for (std::optional span = span_of_prefix(prefix); span;) {
    auto page = reader.scan({.span = *std::move(span)});
    if (!page) return std::unexpected(page.error());
    for (env::KeyValue& pair : page->rows) {
      const auto row = decode_stored(table, pair.key, pair.value);
      if (!row) return std::unexpected(row.error());
      known.add(row->rowid);
      if (row->rowid == rowid) holder = std::move(pair);
    }
    span = std::move(page->rest);
  }
  known.at = reader.read_ts();
  if (reader.own().changes_stored(prefix)) known.undos = reader.own().undos();
  if (tables_.size() >= rowid_tables_max) tables_.clear();
  tables_[prefix] = std::move(known);
  return holder;
}

void UsedRowids::add(const Table& table, int64_t rowid) {
  if (tables_.empty()) return;
  if (const auto found = tables_.find(row_prefix(table)); found != tables_.end()) found->second.add(rowid);
}

Result<void> UsedRowids::observe(const Table& table, int64_t rowid) {
  const auto found = tables_.empty() || rowid < 1 ? tables_.end() : tables_.find(row_prefix(table));
  if (found != tables_.end()) ++found->second.observed;
  return row_ids_.observe(table.id, rowid, table.autoincrement);
}

void UsedRowids::end_transaction() {
  std::erase_if(tables_, [](const auto& entry) { return entry.second.undos || !entry.second.at; });
  for (auto& [prefix, known] : tables_) {
    known.is_current = false;
    known.is_sole.reset();
  }
}

}  // namespace ddb::sql
