// Sizes as users write them.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace ddb {

/// Bytes of "600MB", "1.5G" or "64MiB". Units are B, K, M, G and T, in powers of 1024 and in either case. Errors: usage.
Result<size_t> parse_size(std::string_view text);

/// The exact inverse, in the largest unit that divides the size: "1536MB".
std::string size_text(size_t bytes);

}  // namespace ddb
