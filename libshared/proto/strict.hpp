// The setting that makes ddb.strict the default of a whole cluster, and refuses new aliases of its main database.
#pragma once

#include "env/meta.hpp"

namespace ddb::proto {

inline constexpr const char* config_strict = "config/strict";  // "on" or "off"

/// Errors: of env::Meta.
inline Result<bool> is_strict_cluster(env::Meta& meta) {
  const auto found = meta.range(config_strict, {});
  if (!found) return std::unexpected(found.error());
  return !found->entries.empty() && found->entries.front().value == "on";
}

}  // namespace ddb::proto
