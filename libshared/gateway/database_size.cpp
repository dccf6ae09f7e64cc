#include "gateway/database_size.hpp"

#include "codec/archive.hpp"
#include "codec/selected_row.hpp"
#include "proto/changes.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/spans.hpp"
#include "sql/schema/group_layout.hpp"

namespace ddb::gateway {

namespace {

/// Each time a scan has received so much, it halves the share of the rows that it asks for.
constexpr int64_t size_sample_rows = 4096, size_sample_bytes = 4 << 20;
constexpr int size_change_pages_max = 64;

Result<int64_t> bytes_under(env::KvTxn& txn, const Bytes& prefix) {
  codec::Selection selection;
  int64_t total = 0, rows = 0, bytes = 0;
  for (std::optional rest = sql::span_of_prefix(prefix); rest;) {
    auto page = txn.scan({.span = *std::move(rest), .select = codec::encode(selection)});
    if (!page) return std::unexpected(page.error());
    for (const auto& [key, value] : page->rows) {
      if (!codec::is_sampled(key, selection.sample_level)) continue;  // a node of an earlier release sends all
      const int64_t size = std::ssize(key) + std::ssize(value);
      total += size << selection.sample_level;
      bytes += size;
      ++rows;
    }
    if (rows >= size_sample_rows || bytes >= size_sample_bytes) ++selection.sample_level, rows = bytes = 0;
    rest = std::move(page->rest);
  }
  return total;
}

}  // namespace

bool DatabaseSize::add_changes(env::KvTxn& txn, Measure& measure) {
  std::optional rest = env::KeySpan{*measure.prefixes.begin(), prefix_end(*measure.prefixes.rbegin())};
  for (int pages = 0; rest && pages < size_change_pages_max; ++pages) {
    auto page = txn.scan({.span = *std::move(rest), .select = proto::select_changes(measure.at)});
    if (!page) return false;
    for (const env::KeyValue& row : page->rows) {
      const auto changes = codec::decode<proto::KeyChanges>(row.value);
      if (!changes || changes->cut) return false;
      if (changes->versions.empty() || !row.key.starts_with(*std::prev(measure.prefixes.upper_bound(row.key)))) continue;
      const auto size = [&](const std::optional<Bytes>& value) { return value ? std::ssize(row.key) + std::ssize(*value) : 0; };
      measure.bytes += size(changes->versions.front().value) - size(changes->before);
    }
    rest = std::move(page->rest);
  }
  return !rest;
}

Result<int64_t> DatabaseSize::bytes(env::Kv& kv, const sql::Schema& schema) {
  std::set<Bytes> prefixes;
  bool has_groups = false;  // whose keys are stored in another form
  for (const auto& [id, table] : schema.tables) {
    prefixes.insert(sql::row_prefix(table));
    for (const sql::Index& index : table.indexes) prefixes.insert(sql::index_prefix(table, index));
    has_groups = has_groups || !sql::grouped_copies(table).empty();
  }
  if (prefixes.empty()) return 0;
  Measure measure = last_;
  const auto now = kv.now();
  const auto txn = now ? kv.begin({.read_ts = *now}) : std::unexpected(now.error());
  if (!txn) return std::unexpected(txn.error());
  const bool follows = !has_groups && measure.prefixes == prefixes && add_changes(**txn, measure);
  // The error of a sample does not shrink with the database.
  if (!follows || measure.bytes < measure.scanned_bytes / 2) {
    measure = {.prefixes = std::move(prefixes)};
    for (const Bytes& prefix : measure.prefixes) {
      const auto size = bytes_under(**txn, prefix);
      if (!size) return size;
      measure.bytes += *size;
    }
    measure.scanned_bytes = measure.bytes;
  }
  measure.at = *now;
  last_ = std::move(measure);
  return last_.bytes;
}

}  // namespace ddb::gateway
