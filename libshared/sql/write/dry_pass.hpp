// How a function with effects avoids running twice for a row.
#pragma once

#include <string_view>

namespace ddb::sql {

/// A function that fails with this message during TriggerPass::dry only ends that pass. The statement then reads the rows that are in its
/// way one by one.
inline constexpr std::string_view ends_dry_pass = "this function runs only once for a row";

}  // namespace ddb::sql
