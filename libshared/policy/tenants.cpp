#include "policy/tenants.hpp"

#include <algorithm>
#include <cmath>

#include "base/rule.hpp"
#include "codec/database_keys.hpp"
#include "codec/tenant_prefix.hpp"

namespace ddb::policy {

namespace {

/// The border nearest to keys[at], fewer than `reach` keys away; otherwise that key.
Bytes snap_to_border(const std::vector<Bytes>& keys, size_t at, size_t reach) {
  for (size_t distance = 0; distance < reach && DDB_KEEPS("GR1.size"); ++distance) {
    for (const size_t right : {at - std::min(at, distance), at + distance + 1}) {
      if (right == 0 || right >= keys.size()) continue;
      if (auto border = tenant_border(keys[right - 1], keys[right])) return *std::move(border);
    }
  }
  return keys[at];
}

}  // namespace

std::optional<Bytes> tenant_border(BytesView left, BytesView right) {
  const uint64_t database = codec::database_of_key(right);
  const BytesView tenant = codec::tenant_prefix(right);
  uint64_t table = 0, index = 0;
  Bytes start;
  if (codec::database_of_key(left) != database) {
    start = codec::database_start(database);
  } else if (!tenant.empty()) {
    start = tenant;
  } else if (BytesView rest = right; !codec::tenant_prefix(left).empty() && codec::take_key_prefix(rest, table, index)) {
    codec::append_key_prefix(start, table, 0);  // a table behind the group
  }
  if (left < start && start <= right) return start;
  return std::nullopt;
}

std::vector<Bytes> choose_size_cuts(const std::vector<Bytes>& quantiles, uint32_t pieces, uint32_t stride) {
  const auto position = [&](double piece) {
    return static_cast<size_t>(std::llround(piece / pieces * static_cast<double>(quantiles.size() + 1)));
  };
  std::vector<Bytes> cuts;
  for (uint32_t piece = stride; piece < pieces; piece += stride) {
    const size_t at = position(piece);
    if (at == 0 || at > quantiles.size()) continue;
    Bytes key = snap_to_border(quantiles, at - 1, position(stride));
    if (cuts.empty() || cuts.back() < key) cuts.push_back(std::move(key));
  }
  return cuts;
}

}  // namespace ddb::policy
