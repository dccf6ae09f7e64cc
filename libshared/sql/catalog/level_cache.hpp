// The levels of successive versions of a schema, without reading the texts of the tables that they share.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>

#include "sql/catalog/schema_level.hpp"

namespace ddb::sql {

/// Thread-safe.
class LevelCache {
 public:
  /// Returns level_of(schema).
  SchemaLevel of(const Schema& schema);

 private:
  std::mutex mutex_;                     // of what follows
  SharedMap<Table> tables_;              // of the last schema
  std::map<uint64_t, uint32_t> levels_;  // of those among them that are above level zero
};

}  // namespace ddb::sql
