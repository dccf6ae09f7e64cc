// Repairs a node's state by dropping damaged pages. Other replicas supply the lost rows.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "base/result.hpp"

namespace ddb::server {

/// Of a node's store that no process uses. Writes its state anew; replicas that have lost rows wait for a snapshot of their leader
/// from the next start on (replica::Install). Returns their ranges; nullopt: no page is damaged, and nothing was changed.
/// bad_data: it cannot be mended; a range of which there is no other replica is named, and nothing was changed.
Result<std::optional<std::vector<RangeId>>> mend_store(const std::string& directory);

}  // namespace ddb::server
