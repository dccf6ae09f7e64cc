#include "pg/translate/lock_mode.hpp"

#include <array>
#include <cstddef>

namespace ddb::pg {

namespace {

/// By mode: a bit for each that it excludes.
constexpr std::array<uint8_t, 8> excluded{0b10000000, 0b11000000, 0b11110000, 0b11111000,
                                          0b11101100, 0b11111100, 0b11111110, 0b11111111};

}  // namespace

bool exclude(LockMode one, LockMode other) { return (excluded.at(static_cast<size_t>(one)) >> static_cast<int>(other) & 1) != 0; }

}  // namespace ddb::pg
