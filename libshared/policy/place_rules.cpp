#include "policy/place_rules.hpp"

#include <algorithm>
#include <iterator>

#include "codec/archive.hpp"
#include "codec/key.hpp"
#include "policy/locality.hpp"

namespace ddb::policy {

namespace {

constexpr size_t regions_of_survivors = 3;

/// A table's prefix ends before the index that every key names. The first key that there can be says as much, and has a name for people.
Bytes first_key(Bytes prefix) {
  uint64_t table = 0, index = 0;
  BytesView rest = prefix;
  if (!codec::take_key_prefix(rest, table, index)) prefix.push_back('\0');
  return prefix;
}

}  // namespace

Bytes place_key(BytesView prefix) { return place_prefix + to_hex(prefix); }

PlaceRules read_place_rules(const env::MetaRange& entries) {
  PlaceRules rules;
  for (const auto& entry : entries.entries) {
    auto rule = codec::decode<PlaceRule>(entry.value);
    if (rule && !rule->prefix.empty() && (rule->cached || !rule->regions.empty()) && rule->replicas > 0)
      rules.push_back(*std::move(rule));
  }
  return rules;
}

std::vector<Quota> quotas_of(const PlaceRule& rule) {
  std::vector<Quota> quotas;
  const size_t regions = rule.global ? rule.replicas : rule.survives ? regions_of_survivors : 1;
  for (size_t i = 0; i < std::min(regions, rule.regions.size()); ++i) quotas.push_back({rule.regions[i], 0});
  for (size_t i = 0; i < rule.replicas && !quotas.empty(); ++i) ++quotas[i % quotas.size()].voters;
  return quotas;
}

std::set<std::string> regions_of(const std::vector<proto::NodeInfo>& nodes) {
  std::set<std::string> regions;
  for (const auto& node : nodes) regions.insert(region_of(node.locality));
  regions.erase("");
  return regions;
}

Places::Places(const PlaceRules& rules, const std::set<std::string>& regions) {
  const auto put = [&](const Bytes& prefix, const Bytes& behind_it, std::optional<PlaceRule> rule) {
    const Bytes start = first_key(prefix), end = first_key(behind_it);
    const Area behind = at(end);
    areas_.erase(areas_.lower_bound(start), areas_.lower_bound(end));
    Bytes cached_by = rule && rule->cached ? rule->prefix : Bytes{};
    if (rule && rule->regions.empty()) rule.reset();
    areas_.emplace(start, Area{start, std::move(rule), std::move(cached_by)});
    areas_.try_emplace(end, Area{end, behind.rule, behind.cached_by});
  };
  // Outer prefixes sort before inner ones.
  for (const PlaceRule& rule : rules) {
    PlaceRule plain = rule;
    plain.by_region.clear();
    put(rule.prefix, prefix_end(rule.prefix), rule.by_region.empty() ? std::optional{plain} : std::nullopt);
    for (const Bytes& part : rule.by_region) {
      Bytes start = part;
      for (const std::string& region : regions) {
        PlaceRule local = plain;
        std::erase(local.regions, region);
        local.regions.insert(local.regions.begin(), region);
        std::erase(local.readers, region);
        if (region != *regions.begin()) codec::append_key_part(start = part, region);
        put(start, prefix_end(part), std::move(local));
      }
    }
  }
  for (auto area = std::next(areas_.begin()); area != areas_.end();) {
    const Area& before = std::prev(area)->second;
    const bool same = area->second.rule == before.rule && area->second.cached_by == before.cached_by;
    area = same ? areas_.erase(area) : std::next(area);
  }
}

const Places::Area& Places::at(BytesView key) const { return std::prev(areas_.upper_bound(Bytes{key}))->second; }

std::vector<Bytes> Places::borders(const env::KeySpan& span) const {
  std::vector<Bytes> keys;
  for (auto area = areas_.upper_bound(span.start); area != areas_.end() && (span.end.empty() || area->first < span.end); ++area)
    keys.push_back(area->first);
  return keys;
}

const Places::Area* Places::border(BytesView key) const {
  const auto found = areas_.find(Bytes{key});
  if (found == areas_.end() || found == areas_.begin()) return nullptr;
  return found->second.rule || !found->second.cached_by.empty() ? &found->second : &std::prev(found)->second;
}

}  // namespace ddb::policy
