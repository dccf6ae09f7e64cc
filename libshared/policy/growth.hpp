// Recognizes loads and index builds, which would outgrow a range between two ordinary rounds of upkeep (U5).
#pragma once

#include "policy/cluster_snapshot.hpp"

namespace ddb::policy {

/// Whether the new rows of some range have taken a quarter of a full range within the last minute.
bool has_fast_growth(const Figures& figures, const Thresholds& limits);

}  // namespace ddb::policy
