// The locality labels of stores, and the distance between them (Y1).
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace ddb::policy {

/// Labels from wide to narrow, as an operator writes them: "region=eu,zone=a". Stores without labels stand apart from nobody.
using Locality = std::string;

/// How many labels two places share, from the widest on. "zone=a" of two regions is not the same zone.
size_t shared_labels(std::string_view one, std::string_view other);

/// The value of its label `region`; empty: it has none.
std::string region_of(std::string_view place);

/// How close a place is to others: the number of those that share its widest label, then of those that share two, and so on. The lower,
/// the fewer go with it when something is lost.
using Closeness = std::vector<size_t>;
Closeness closeness(std::string_view place, const std::vector<Locality>& others);

}  // namespace ddb::policy
