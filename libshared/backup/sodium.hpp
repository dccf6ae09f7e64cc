// What calls of libsodium need.
#pragma once

#include <sodium.h>

#include "base/assert.hpp"
#include "base/bytes.hpp"

namespace ddb::backup {

/// Call it before any function of the library, from any thread.
inline void start_sodium() { DDB_ASSERT(sodium_init() >= 0); }

inline unsigned char* octets(Bytes& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }
inline const unsigned char* octets(BytesView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

}  // namespace ddb::backup
