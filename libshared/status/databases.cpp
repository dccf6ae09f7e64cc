#include "status/databases.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <span>
#include <utility>

#include "codec/archive.hpp"
#include "gateway/all_gateways.hpp"
#include "gateway/size_meter.hpp"
#include "proto/meta_keys.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/catalog/schema_store.hpp"

namespace ddb::status {

namespace {

constexpr uint64_t refusal_age_max_ms = 24 * 3600 * 1000;

/// In the order of their numbers, from the main one.
std::vector<DatabaseUse> numbered_databases(const std::vector<sql::NamedDatabase>& names) {
  std::vector<DatabaseUse> all(1);
  for (const sql::NamedDatabase& one : names)
    if (one.record.kind == sql::DatabaseKind::own) all.push_back({one.record.number, one.name});
  std::ranges::sort(all, {}, &DatabaseUse::number);
  return all;
}

/// Fills in sizes and limits, a batch at a time.
Result<void> measure_databases(client::ClusterClient& cluster, client::Scheduler& scheduler, std::span<DatabaseUse> rest) {
  client::MetaClient meta{cluster.oracle(), scheduler};
  gateway::SizeMeter meter{cluster, scheduler};
  while (!rest.empty()) {
    const auto batch = rest.first(std::min(rest.size(), gateway::SizeMeter::databases_max));
    rest = rest.subspan(batch.size());
    std::vector<uint64_t> numbers;
    std::vector<std::function<Result<env::MetaRange>()>> rights;
    for (const DatabaseUse& one : batch) {
      const Bytes key =
          (one.number == 0 ? Bytes{} : sql::DatabaseMeta{meta, one.number}.outside({})) + Bytes{sql::SchemaStore::access_key};
      numbers.push_back(one.number);
      rights.emplace_back(client::begin_wait<env::MetaRange>(
          scheduler, [&](client::Done<env::MetaRange> done) { cluster.oracle().range(key, prefix_end(key), std::move(done)); }));
    }
    const auto sizes = meter.measure(numbers);
    if (!sizes) return std::unexpected(sizes.error());
    for (size_t i = 0; i < batch.size(); ++i) {
      const auto stored = rights[i]();
      if (!stored) return std::unexpected(stored.error());
      batch[i].size = (*sizes)[i];
      for (const env::MetaEntry& part : stored->entries)
        if (const auto access = codec::decode<sql::Access>(part.value))
          batch[i].limit = std::max(batch[i].limit, access->size_limit);
    }
  }
  return {};
}

}  // namespace

Result<DatabaseReport> gather_databases(client::ClusterClient& cluster, client::Scheduler& scheduler) {
  client::MetaClient meta{cluster.oracle(), scheduler};
  const auto names = sql::Databases{meta}.list();
  if (!names) return std::unexpected(names.error());
  auto loads = gateway::AllGateways{{.meta = meta, .loop = cluster.loop(), .scheduler = scheduler}}.loads();
  if (!loads.asked) return std::unexpected(loads.asked.error());
  std::vector<DatabaseUse> all = numbered_databases(*names);
  std::map<std::string, uint64_t> numbers{{"", 0}};
  for (const sql::NamedDatabase& one : *names) numbers[one.name] = one.record.number;
  for (const gateway::DatabaseLoad& load : loads.rows)
    if (const auto found = numbers.find(load.database); found != numbers.end())
      std::ranges::lower_bound(all, found->second, {}, &DatabaseUse::number)->rate.add(load.rate);
  if (auto measured = measure_databases(cluster, scheduler, all); !measured) return std::unexpected(measured.error());
  std::ranges::stable_sort(all, std::greater{}, [](const DatabaseUse& one) { return std::pair{one.is_full(), one.size}; });
  return DatabaseReport{std::move(all), std::move(loads.silent)};
}

Result<std::vector<std::string>> full_databases(client::ClusterClient& cluster, client::Scheduler& scheduler,
                                                uint64_t now_millis) {
  client::MetaClient meta{cluster.oracle(), scheduler};
  auto notes = meta.range(sql::size_refused_prefix, prefix_end(sql::size_refused_prefix));
  if (!notes) return std::unexpected(notes.error());
  std::vector<env::MetaEntry>& recent = notes->entries;
  std::erase_if(recent, [&](const auto& note) {
    return codec::decode<uint64_t>(note.value).value_or(0) + refusal_age_max_ms < now_millis;
  });
  std::vector<std::string> full;
  if (recent.empty()) return full;
  std::ranges::sort(recent, std::greater{}, &env::MetaEntry::mod_revision);
  recent.resize(std::min(recent.size(), gateway::SizeMeter::databases_max));
  const auto names = sql::Databases{meta}.list();
  if (!names) return std::unexpected(names.error());
  std::vector<DatabaseUse> noted = numbered_databases(*names);
  std::erase_if(noted, [&](const DatabaseUse& one) {
    return std::ranges::count(recent, sql::size_refused_prefix + proto::meta_id(one.number), &env::MetaEntry::key) == 0;
  });
  if (auto measured = measure_databases(cluster, scheduler, noted); !measured) return std::unexpected(measured.error());
  for (const DatabaseUse& one : noted)
    if (one.is_full()) full.push_back(one.name.empty() ? "(main)" : one.name);
  return full;
}

}  // namespace ddb::status
