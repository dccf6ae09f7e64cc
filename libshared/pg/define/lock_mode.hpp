// The modes of LOCK TABLE, and which exclude each other (PostgreSQL's documentation, 13.3.1).
#pragma once

#include <array>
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
constexpr bool exclude(LockMode one, LockMode other) {
  constexpr std::array<uint8_t, 8> excluded{0b10000000, 0b11000000, 0b11110000, 0b11111000,  // by mode: a bit for each
                                            0b11101100, 0b11111100, 0b11111110, 0b11111111};
  return (excluded.at(static_cast<uint8_t>(one)) >> static_cast<int>(other) & 1) != 0;
}

}  // namespace ddb::pg
