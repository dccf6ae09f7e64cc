// What a test may be told by the environment.
#pragma once

#include <cstdint>
#include <cstdlib>

namespace ddb::test {

inline uint64_t setting(const char* name, uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
}

/// Returns `large` under `scripts/check --long large`, as test_size does in t/lib/tap.sh.
inline uint64_t test_size(uint64_t usual, uint64_t large) { return setting("DDB_TEST_LONG", 0) != 0 ? large : usual; }

}  // namespace ddb::test
