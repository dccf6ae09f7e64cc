// Whether the queries of a session run in batches (../report/README.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace ddb::sql {

enum class BatchMode : uint8_t {
  automatic,  // where that pays
  off,
  force,  // wherever that is possible
};

/// "auto", "off" or "force".
std::string_view batch_mode_name(BatchMode mode);
/// The inverse, in any case of letters; "on" means "auto". nullopt: no mode has this name.
std::optional<BatchMode> find_batch_mode(std::string_view name);

/// The statements of one gateway that have begun in batches. Not thread-safe.
struct BatchCounts {
  uint64_t finished = 0;
  uint64_t declined = 0;  // and then run without batches
};

}  // namespace ddb::sql
