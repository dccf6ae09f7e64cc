#include "local_indexes.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "codec/archive.hpp"
#include "codec/database_keys.hpp"
#include "codec/group_key.hpp"
#include "policy/place_rules.hpp"
#include "sql/row/index_entries.hpp"

namespace ddb::split {

namespace {

/// Y3: it names a region first, so that those of one region lie together.
bool begins_with(const std::vector<sql::KeyColumn>& columns, uint32_t column) {
  const sql::KeyColumn& first = columns.front();
  return first.column == column && first.collation == codec::Collation::binary && !first.descending;
}

}  // namespace

Result<std::vector<Bytes>> local_parts(const sql::Table& table) {
  if (table.group && table.group->tenant == 0)
    return fail(Code::refused, "table " + table.name + " is spread by a hash, not sorted by region");
  const sql::KeyColumn& first = table.key_columns().front();
  const sql::Column* column = table.column(first.column);
  if (column == nullptr || column->affinity != sql::Affinity::text || !begins_with(table.key_columns(), first.column))
    return fail(Code::refused, fmt::format("the key of table {} does not begin with a region", table.name),
                "have it begin with a TEXT column that names one, as PRIMARY KEY (region, id)");
  if (table.group) return std::vector{codec::group_prefix(table.group->id)};
  std::vector<Bytes> parts{sql::row_prefix(table)};
  for (const sql::Index& index : table.indexes) {
    if (begins_with(index.columns, first.column)) parts.push_back(sql::index_prefix(table, index));
  }
  return parts;
}

Result<void> renew_local_parts(Session& session) {
  client::MetaClient meta{session.cluster.oracle(), session.scheduler};
  const auto entries = meta.range(policy::place_prefix, prefix_end(BytesView{policy::place_prefix}));
  if (!entries) return std::unexpected(entries.error());
  session.schemas.forget();
  for (const env::MetaEntry& entry : entries->entries) {
    auto rule = codec::decode<policy::PlaceRule>(entry.value);
    if (!rule || rule->by_region.empty()) continue;
    const auto schema = session.schemas.of(codec::database_of_key(rule->by_region.front()));
    if (!schema && schema.error().code == Code::not_found) continue;  // its database was dropped
    if (!schema) return std::unexpected(schema.error());
    for (const auto& [id, table] : (*schema)->tables) {
      if (sql::row_prefix(table) != rule->by_region.front()) continue;
      auto parts = local_parts(table);
      if (!parts || *parts == rule->by_region) continue;
      rule->by_region = *std::move(parts);
      // Whoever has set another rule meanwhile is right.
      const auto done = meta.txn({{entry.key, entry.mod_revision}}, {{entry.key, codec::encode(*rule), {}, {}}});
      if (!done) return std::unexpected(done.error());
      break;
    }
  }
  return {};
}

}  // namespace ddb::split
