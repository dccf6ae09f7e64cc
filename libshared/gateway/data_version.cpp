#include "gateway/data_version.hpp"

#include <algorithm>
#include <optional>

#include "codec/archive.hpp"
#include "codec/database_keys.hpp"
#include "proto/changes.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/numbering/database_numbers.hpp"

namespace ddb::gateway {

namespace {

constexpr size_t own_changes_max = 100'000;  // keys that one look goes through

bool is_same_schema(const std::shared_ptr<const sql::Schema>& a, const std::shared_ptr<const sql::Schema>& b) {
  return a == b || (a && b && sql::same_objects(*a, *b));
}

}  // namespace

Result<int64_t> DataVersion::look(env::Kv& kv, Timestamp at, const std::shared_ptr<const sql::Schema>& schema) {
  Result<bool> changed = looked_ && !is_same_schema(schema_, schema);
  if (looked_ && at > looked_ && !*changed) {
    const auto txn = kv.begin({.read_ts = at});
    if (!txn) return std::unexpected(txn.error());
    const uint64_t database = schema->next_id >> codec::database_id_bits;
    // The main database's span would begin with the cluster's own keys.
    Bytes start;
    codec::append_key_prefix(start, std::max(database << codec::database_id_bits, codec::system_table + 1), 0);
    changed = has_changed(**txn, {std::move(start), codec::database_start(database + 1)});
    if (changed && !*changed) changed = has_changed(**txn, sql::DatabaseNumbers::span(database));
  }
  if (!changed) return std::unexpected(changed.error());
  looked_ = std::max(looked_, at);
  schema_ = schema;
  own_commits_.erase(own_commits_.begin(), own_commits_.upper_bound(looked_));
  return number_ += *changed ? 1 : 0;
}

Result<bool> DataVersion::has_changed(env::KvTxn& txn, const env::KeySpan& span) const {
  const auto is_own = [&](const proto::KeyVersion& version) { return own_commits_.contains(version.ts); };
  const uint32_t rows_max = own_commits_.empty() ? 1 : env::ScanRequest{}.rows_max;
  size_t keys = 0;
  for (std::optional rest = span; rest && keys <= own_changes_max;) {
    auto page = txn.scan({.span = *std::move(rest), .rows_max = rows_max, .select = proto::select_changes(looked_)});
    // The versions are gone, or a node of an earlier release cannot list them.
    if (!page && (page.error().code == Code::too_old || page.error().code == Code::usage)) return true;
    if (!page) return std::unexpected(page.error());
    for (const env::KeyValue& row : page->rows) {
      const auto changes = codec::decode<proto::KeyChanges>(row.value);
      if (!changes || changes->cut || !std::ranges::all_of(changes->versions, is_own)) return true;
    }
    keys += page->rows.size();
    rest = std::move(page->rest);
  }
  return keys > own_changes_max;
}

void DataVersion::note_own_commit(Timestamp at) {
  if (looked_ && own_commits_.size() < own_commits_max) own_commits_.insert(at);
}

void DataVersion::note_own_definitions(const std::shared_ptr<const sql::Schema>& before,
                                       std::shared_ptr<const sql::Schema> after) {
  if (looked_ && is_same_schema(schema_, before)) schema_ = std::move(after);
}

}  // namespace ddb::gateway
