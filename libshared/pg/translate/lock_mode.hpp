// The modes of LOCK TABLE, and which exclude each other (PostgreSQL's documentation, 13.3.1).
#pragma once

#include <cstdint>

namespace ddb::pg {

/// Numbers are stored: never reuse.
enum class LockMode : uint8_t {
  access_share = 0,
  row_share = 1,
  row_exclusive = 2,
  share_update_exclusive = 3,
  share = 4,
  share_row_exclusive = 5,
  exclusive = 6,
  access_exclusive = 7,
};

/// Two sessions cannot have them of one table at once.
bool exclude(LockMode one, LockMode other);

}  // namespace ddb::pg
