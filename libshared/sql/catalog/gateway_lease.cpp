#include "sql/catalog/gateway_lease.hpp"

#include <algorithm>
#include <utility>

#include "codec/archive.hpp"
#include "proto/gateways.hpp"
#include "proto/level.hpp"
#include "proto/version.hpp"
#include "proto/wire.hpp"
#include "sql/catalog/schema_level.hpp"
#include "sql/catalog/schema_store.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view gateway_prefix = "gateway/";
using proto::knows_prefix;

uint64_t milliseconds(Duration duration) {
  return static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

env::MetaOp announcement(const std::string& name, uint64_t version, LeaseId lease) {
  return {.key = Bytes{gateway_prefix} + name, .value = codec::encode(version), .end = {}, .lease = lease};
}

}  // namespace

Result<bool> GatewayLease::enter(uint64_t version, Revision revision) {
  const Instant asked = now_();
  const auto lease = meta_.grant(milliseconds(ttl_));
  if (!lease) return std::unexpected(lease.error());
  const std::string drawn = (address_.empty() ? "" : address_ + "/") + std::to_string(lease->value);
  const std::string name = name_.empty() ? drawn : name_;
  env::MetaOp knows{.key = Bytes{knows_prefix} + name, .value = codec::encode(known_level), .end = {}, .lease = *lease};
  env::MetaOp level{.key = Bytes{proto::gateway_level_prefix} + name, .value = codec::encode(proto::program_level), .end = {}, .lease = *lease};
  env::MetaOp program{.key = Bytes{proto::gateway_version_prefix} + name, .value = proto::program_version, .end = {}, .lease = *lease};
  const auto put = meta_.txn({{SchemaStore::version_key, revision}},
                             {announcement(name, version, *lease), std::move(knows), std::move(level), std::move(program)});
  if (!put || !put->succeeded) {
    (void)meta_.revoke(*lease);  // else it holds up schema changes until it runs out
    if (!put) return std::unexpected(put.error());
    return false;
  }
  const std::lock_guard lock{mutex_};
  name_ = name;
  lease_ = *lease;
  until_ = asked + ttl_;
  announced_ = version;
  ++epoch_;
  return true;
}

void GatewayLease::note_lost(LeaseId lease) {
  const std::lock_guard lock{mutex_};
  if (lease_ == lease) until_ = {};
}

Result<bool> GatewayLease::keep() {
  const Instant asked = now_();
  LeaseId lease;
  {
    const std::lock_guard lock{mutex_};
    lease = lease_;
  }
  if (!lease) return false;
  const auto kept = meta_.keep_alive(lease);
  if (!kept && kept.error().code == Code::not_found) return note_lost(lease), false;
  if (!kept) return std::unexpected(kept.error());
  const std::lock_guard lock{mutex_};
  if (lease_ == lease) until_ = std::max(until_, asked + ttl_);
  return true;
}

Result<bool> GatewayLease::announce(uint64_t version) {
  LeaseId lease;
  std::string name;
  {
    const std::lock_guard lock{mutex_};
    if (announced_ == version) return true;
    lease = lease_;
    name = name_;
  }
  const auto put = meta_.txn({}, {announcement(name, version, lease)});
  if (!put && put.error().code == Code::not_found) return note_lost(lease), false;
  if (!put) return std::unexpected(put.error());
  const std::lock_guard lock{mutex_};
  if (lease_ == lease) announced_ = std::max(announced_, version);
  return true;
}

Result<void> GatewayLease::leave() {
  LeaseId lease;
  {
    const std::lock_guard lock{mutex_};
    lease = std::exchange(lease_, {});
    until_ = {};
  }
  return lease ? meta_.revoke(lease) : Result<void>{};
}

Duration GatewayLease::left() const {
  const Instant now = now_();
  const std::lock_guard lock{mutex_};
  return lease_ ? std::max(until_ - now, Duration{}) : Duration{};
}

std::string GatewayLease::name() const {
  const std::lock_guard lock{mutex_};
  return name_;
}

uint64_t GatewayLease::epoch() const {
  const std::lock_guard lock{mutex_};
  return epoch_;
}

LeaseId GatewayLease::id() const {
  const std::lock_guard lock{mutex_};
  return lease_;
}

Result<uint64_t> GatewayLease::lowest_of_others(uint64_t otherwise) {
  const Bytes own = Bytes{gateway_prefix} + name();
  const auto gateways = meta_.range(gateway_prefix, prefix_end(gateway_prefix));
  if (!gateways) return std::unexpected(gateways.error());
  uint64_t lowest = otherwise;
  for (const auto& entry : gateways->entries) {
    if (entry.key == own) continue;
    const auto version = codec::decode<uint64_t>(entry.value);
    if (!version) return fail(Code::bad_data, "metadata key " + entry.key + " does not hold what it should");
    lowest = std::min(lowest, *version);
  }
  return lowest;
}

Result<void> GatewayLease::all_know(uint32_t level) {
  const auto gateways = meta_.range(gateway_prefix, prefix_end(gateway_prefix));
  if (!gateways) return std::unexpected(gateways.error());
  const auto known = meta_.range(knows_prefix, prefix_end(knows_prefix));
  if (!known) return std::unexpected(known.error());
  for (const auto& entry : gateways->entries) {
    const std::string gateway = entry.key.substr(gateway_prefix.size());
    const auto at = std::ranges::find(known->entries, Bytes{knows_prefix} + gateway, &env::MetaEntry::key);
    const auto knows = at == known->entries.end() ? Result<uint32_t>{0} : codec::decode<uint32_t>(at->value);
    if (!knows) return fail(Code::bad_data, "metadata key " + at->key + " does not hold what it should");
    if (*knows >= level) continue;
    const auto again = meta_.range(entry.key, {});
    if (!again) return std::unexpected(again.error());
    if (again->entries.empty()) continue;  // it has left between the two lists
    const auto address = meta_.range(Bytes{proto::gateway_address_prefix} + gateway, {});
    const std::string where = address && !address->entries.empty() ? " at " + address->entries.front().value : "";
    return fail(Code::refused, "gateway " + gateway + where + " runs a program that is too old for this",
                "end it, and start it again with the program of this release");
  }
  return {};
}

}  // namespace ddb::sql
