// Names an index across versions of the schema.
#pragma once

#include <cstdint>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

struct IndexRef {
  uint64_t table = 0;
  uint64_t index = 0;
  auto operator<=>(const IndexRef&) const = default;
};

/// Also finds the indexes of an open migration. nullptr: it is gone. Valid as long as `schema`.
const Index* find_index(const Schema& schema, IndexRef ref);

}  // namespace ddb::sql
