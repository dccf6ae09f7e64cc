// Validates keys under config/, so that a misspelt setting is not silently accepted.
#pragma once

#include <string>
#include <vector>

#include "base/result.hpp"

namespace ddb::oracle {

/// refused: it is under config/, and no setting; or the setting is a number, and the value is not.
Result<void> check_setting(const std::string& key, const std::string& value);

/// Why upkeep will not go by that value; empty: it will, or the key is not one of its settings.
std::vector<std::string> complaints_about(const std::string& key, const std::string& value);

}  // namespace ddb::oracle
