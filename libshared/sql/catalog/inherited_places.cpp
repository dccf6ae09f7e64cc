#include "sql/catalog/inherited_places.hpp"

#include <algorithm>
#include <optional>

#include "codec/archive.hpp"
#include "codec/key.hpp"
#include "policy/place_rules.hpp"

namespace ddb::sql {

namespace {

Bytes prefix_of_table(const Table& table) {
  Bytes prefix;
  codec::append_key_prefix(prefix, table.id, 0);
  prefix.pop_back();
  return prefix;
}

/// Whether the same values make the same first parts of a key.
bool begins_alike(const Table& was, const std::vector<KeyColumn>& old, const Table& is, const std::vector<KeyColumn>& key) {
  if (old.empty() || key.empty()) return false;
  const Column *const a = was.column(old[0].column), *const b = is.column(key[0].column);
  const bool same = a == nullptr || b == nullptr ? a == b && old[0].expression == key[0].expression
                                                 : same_name(a->name, b->name) && a->affinity == b->affinity;
  return same && old[0].order() == key[0].order();
}

/// `by_values`: what follows the prefix counts, too. nullopt: the new table has no such keys.
std::optional<Bytes> moved_prefix(BytesView prefix, bool by_values, const Table& was, const Table& is) {
  uint64_t table = 0, index = 0;
  if (prefix == prefix_of_table(was)) return prefix_of_table(is);
  if (!codec::take_key_prefix(prefix, table, index)) return std::nullopt;
  const Index* const old = was.index(index);
  const auto namesake =
      std::ranges::find_if(is.indexes, [&](const Index& one) { return old != nullptr && same_name(one.name, old->name); });
  if (index != 0 && namesake == is.indexes.end()) return std::nullopt;
  const bool alike = index == 0 ? begins_alike(was, was.key_columns(), is, is.key_columns())
                                : begins_alike(was, old->columns, is, namesake->columns);
  if (!alike && (by_values || !prefix.empty())) return std::nullopt;
  Bytes out;
  codec::append_key_prefix(out, is.id, index == 0 ? 0 : namesake->id);
  return out.append(prefix);
}

}  // namespace

Result<std::vector<env::MetaOp>> inherited_places(env::Meta& meta, const Schema& before, const Schema& after) {
  std::vector<env::MetaOp> ops;
  for (const auto& [id, was] : before.tables) {
    if (after.tables.contains(id)) continue;
    const auto is = std::ranges::find_if(after.tables, [&](const auto& entry) { return same_name(entry.second.name, was.name); });
    if (is == after.tables.end() || before.tables.contains(is->first)) continue;
    const Bytes keys = policy::place_key(prefix_of_table(was));
    const auto stored = meta.range(keys, prefix_end(keys));
    if (!stored) return std::unexpected(stored.error());
    for (policy::PlaceRule& rule : policy::read_place_rules(*stored)) {
      auto prefix = moved_prefix(rule.prefix, false, was, is->second);
      if (!prefix) continue;
      rule.prefix = *std::move(prefix);
      for (const Bytes& part : std::exchange(rule.by_region, {}))
        if (auto moved = moved_prefix(part, true, was, is->second)) rule.by_region.push_back(*std::move(moved));
      ops.push_back({.key = policy::place_key(rule.prefix), .value = codec::encode(rule), .end = {}, .lease = {}});
    }
  }
  return ops;
}

}  // namespace ddb::sql
