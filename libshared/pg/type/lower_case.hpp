// The simple lower-case mapping of Unicode 14. Keys of citext store its results, so it never changes, and needs no library.
#pragma once

#include <cstdint>

namespace ddb::pg {

/// Of a code point. One that is no capital stays as it is.
uint32_t lower_letter(uint32_t c);

}  // namespace ddb::pg
