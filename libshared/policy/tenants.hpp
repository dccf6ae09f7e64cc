// Finds the borders between tenants, where a split separates few transactions (GR1). A tenant is a database, or one value of the tenant column of a table group.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/bytes.hpp"

namespace ddb::policy {

/// A border in (left, right], at the start of the tenant of `right`. nullopt: both keys have the same tenant. left <= right.
std::optional<Bytes> tenant_border(BytesView left, BytesView right);

/// Split keys for a range that is too large, in order: after every `stride` of `pieces` equal pieces, or at the nearest border
/// within that distance. `quantiles` are the sorted keys between the pieces; a range with few rows has fewer.
std::vector<Bytes> choose_size_cuts(const std::vector<Bytes>& quantiles, uint32_t pieces, uint32_t stride);

}  // namespace ddb::policy
