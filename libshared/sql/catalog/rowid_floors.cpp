#include "sql/catalog/rowid_floors.hpp"

#include <algorithm>
#include <string>

#include "codec/archive.hpp"
#include "sql/catalog/drafts.hpp"
#include "sql/catalog/gateway_schema.hpp"
#include "sql/numbering/row_ids.hpp"
#include "sql/row/attempts.hpp"

namespace ddb::sql {

/// Stored: append fields only.
struct RowidFloors::Published {
  uint64_t floor = 0;
  uint64_t version = 0;

  static constexpr auto fields() { return FieldList<&Published::floor, &Published::version>{}; }
};

Bytes RowidFloors::key(uint64_t table) { return "rowid_floor/" + std::to_string(table); }

RowidFloors::Known RowidFloors::known(uint64_t table) {
  const std::lock_guard lock{mutex_};
  return tables_[table];
}

uint64_t RowidFloors::learn(uint64_t table, const Known& least) {
  row_ids_.skip_below(table, least.floor);
  const std::lock_guard lock{mutex_};
  Known& now = tables_[table];
  now = {std::max(now.floor, least.floor), std::max(now.version, least.version), std::max(now.everywhere, least.everywhere)};
  return now.floor;
}

Result<RowidFloors::Published> RowidFloors::read(uint64_t table) {
  const auto found = meta_.range(key(table), {});
  if (!found) return std::unexpected(found.error());
  return found->entries.empty() ? Published{} : codec::decode<Published>(found->entries.front().value);
}

Result<uint64_t> RowidFloors::floor(uint64_t table) {
  const uint64_t version = gateway_.schema()->version;
  if (const Known now = known(table); now.version >= version) return now.floor;
  const auto published = read(table);
  if (!published) return std::unexpected(published.error());
  return learn(table, {.floor = published->floor, .version = version});
}

/// Raises the floor to `wanted`, unless it has reached `needed`. The schema's compare-and-set keeps it from falling.
Result<RowidFloors::Published> RowidFloors::publish(uint64_t table, uint64_t needed, uint64_t wanted) {
  constexpr int attempts = 20;  // against other changes of the schema
  return with_attempts(attempts, [&](int) -> Attempted<Published> {
    const auto before = drafts_.settled();
    auto published = before ? read(table) : std::unexpected(before.error());
    if (!published || published->floor >= needed) return published;
    Schema after = before->schema;
    const Published raised{wanted, ++after.version};
    const auto saved = gateway_.save(*before, after, {}, {.compares = {}, .ops = {{key(table), codec::encode(raised), {}, {}}}});
    if (!saved && saved.error().code != Code::unknown_outcome) return std::unexpected(saved.error());
    if (saved && *saved) return raised;
    return schema_keeps_changing();
  });
}

Result<void> RowidFloors::revoke_all(uint64_t table) {
  const auto last = row_ids_.last(table);
  if (!last) return std::unexpected(last.error());
  const uint64_t end = static_cast<uint64_t>(last->value_or(0)) + 1;
  const auto published = end > 1 ? publish(table, end, end) : Published{};
  return published ? Result<void>{} : std::unexpected(published.error());
}

Result<void> RowidFloors::revoke(uint64_t table, int64_t lowest, int64_t highest) {
  if (highest < 1) return {};
  const uint64_t first = std::max<int64_t>(lowest, 1), end = static_cast<uint64_t>(highest) + 1;
  const RowIds::Holding own = row_ids_.holding(table);
  const uint64_t others_end = std::min(end, own.from);
  const bool concerns_others = std::max(first, known(table).everywhere) < others_end;
  if (!concerns_others && first >= own.drawn_end) return {};
  // All earlier blocks go at once, so that a series of explicit rowids publishes only one version.
  const auto published = concerns_others ? publish(table, others_end, own.from) : Published{};
  if (!published) return std::unexpected(published.error());
  learn(table, {.floor = std::min(end, own.drawn_end)});
  if (auto awaited = gateway_.await_commits(published->version); !awaited) return awaited;
  learn(table, {.everywhere = published->floor});
  return {};
}

}  // namespace ddb::sql
