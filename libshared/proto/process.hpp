// Nodes that are stores of one process. They are lost together, so no two of them vote in one range (Y5).
//
// Their localities are equal and end in a label that names the process. Programs that do not know the rule treat it as any label (Y1).
#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>

#include "base/ids.hpp"

namespace ddb::proto {

inline constexpr std::string_view process_label = "ddb-node=";

/// `locality`, which may be empty, for the process whose first store is `first`.
inline std::string locality_in_process(std::string_view locality, StoreId first) {
  return fmt::format("{}{}{}{:016x}", locality, locality.empty() ? "" : ",", process_label, first.value);
}

/// By their localities.
inline bool share_process(std::string_view one, std::string_view other) {
  return one == other && one.substr(one.rfind(',') + 1).starts_with(process_label);
}

}  // namespace ddb::proto
