// The hash that chooses a row's partition. It equals PostgreSQL's on little-endian machines, because dumps load rows into partitions.
// Stored conditions call it, so it is a stored format.
#pragma once

#include <cstdint>
#include <string>

#include "codec/value.hpp"
#include "pg/type/error.hpp"

namespace ddb::pg {

/// PostgreSQL's variant of Bob Jenkins's lookup3. Without a seed, the lower half is hashtext().
uint64_t lookup3(std::string bytes, uint64_t seed = 0);

/// True if values of this type can be in a hash key.
bool has_partition_hash(uint32_t type);
/// Returns the hash of a key with one more value, which is not NULL. A key begins with zero. Errors: as put_binary().
SqlResult<uint64_t> partition_hash(uint64_t so_far, uint32_t type, const codec::ValueView& value);

}  // namespace ddb::pg
