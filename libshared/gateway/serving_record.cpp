#include "gateway/serving_record.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "proto/meta_keys.hpp"

namespace ddb::gateway {

namespace {

std::string serving_address(const env::MetaEntry& record) { return record.key.substr(std::string_view{serving_prefix}.size()); }

/// A gateway takes its lease before it writes its record, so one that is starting is not among these.
Result<std::vector<env::MetaEntry>> records_without_lease(env::Meta& meta) {
  auto records = meta.range(serving_prefix, prefix_end(serving_prefix));
  const auto leases = records ? meta.range(proto::gateway_prefix, prefix_end(proto::gateway_prefix)) : records;
  if (!leases) return std::unexpected(leases.error());
  std::erase_if(records->entries, [&](const env::MetaEntry& record) {
    const std::string start = proto::gateway_prefix + serving_address(record) + "/";
    return std::ranges::any_of(leases->entries, [&](const env::MetaEntry& lease) { return lease.key.starts_with(start); });
  });
  return std::move(records->entries);
}

}  // namespace

Result<void> record_serving(env::Meta& meta, const std::string& address) {
  if (const auto put = meta.txn({}, {{.key = serving_prefix + address, .value = Bytes{}, .end = {}, .lease = {}}}); !put)
    return std::unexpected(put.error());
  const auto dead = records_without_lease(meta);
  if (!dead) return std::unexpected(dead.error());
  for (const env::MetaEntry& record : *dead) {
    // The comparison spares the record of one that has just started again.
    const auto done = meta.txn({{record.key, record.mod_revision}}, {{.key = record.key, .value = {}, .end = {}, .lease = {}}});
    if (!done) return std::unexpected(done.error());
  }
  return {};
}

void record_stopping(client::OracleClient& oracle, const std::string& address) {
  oracle.txn({}, {{.key = serving_prefix + address, .value = {}, .end = {}, .lease = {}}},
             [](const Result<env::MetaTxnResult>&) {});
}

Result<std::vector<std::string>> find_lost_gateways(env::Meta& meta) {
  const auto dead = records_without_lease(meta);
  if (!dead) return std::unexpected(dead.error());
  std::vector<std::string> addresses(dead->size());
  std::ranges::transform(*dead, addresses.begin(), serving_address);
  return addresses;
}

}  // namespace ddb::gateway
