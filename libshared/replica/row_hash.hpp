// One row's part in a replica's hash (H1): parts are added and subtracted, so the order of changes is no matter.
#pragma once

#include <array>
#include <cstdint>

#include "base/append.hpp"
#include "base/bytes.hpp"
#include "codec/crc.hpp"

namespace ddb::replica {

/// The CRC of one after the other. For short rows, a second call of the library costs more than a copy.
inline uint64_t crc_of_both(BytesView first, BytesView second) {
  std::array<char, 256> both;
  if (first.size() + second.size() > both.size()) return codec::crc64(second, codec::crc64(first));
  return codec::crc64({both.data(), copy_to(copy_to(both.data(), first), second)});
}

/// Of a row as it is stored. On disk and between replicas: never change.
inline uint64_t row_hash(BytesView stored_key, BytesView stored_value) {
  // A CRC is linear, and sums of linear things cancel out: the mixer of SplitMix64 comes between.
  uint64_t z = crc_of_both(stored_key, stored_value);
  z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
  z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
  return z ^ (z >> 31);
}

}  // namespace ddb::replica
