// Formats a decision of upkeep as the equivalent ddb-split command.
#pragma once

#include <string>
#include <vector>

#include "policy/upkeep.hpp"

namespace ddb::split {

/// `cuts` of a split.
std::string command_of(const policy::Decision& decision, const std::vector<Bytes>& cuts);

}  // namespace ddb::split
