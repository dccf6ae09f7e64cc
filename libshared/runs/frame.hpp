// Frames: the units in which runs are read, verified and decompressed.
//
//   payload, its encoding 1, CRC32C 4 (little-endian) of the frame's address, the payload and the encoding
#pragma once

#include <bit>
#include <compare>
#include <cstdint>
#include <cstring>
#include <optional>

#include "base/bytes.hpp"

namespace ddb::runs {

static_assert(std::endian::native == std::endian::little);

/// Numbers are on disk: never reuse.
enum class Encoding : uint8_t { plain = 0, zstd = 1 };

constexpr size_t frame_trailer_bytes = 5;

/// Where a frame belongs. No two frames of a store ever have the same address (LS6).
struct Address {
  uint64_t run = 0;
  uint64_t offset = 0;

  auto operator<=>(const Address&) const = default;
};

/// A payload that compression hardly shortens stays plain.
void append_frame(Bytes& out, Address address, BytesView payload, Encoding encoding);
/// Returns the payload. nullopt: this is not what was written at `address`.
std::optional<Bytes> open_frame(Bytes frame, Address address);

inline void append_u32(Bytes& out, uint32_t number) { out.append(reinterpret_cast<const char*>(&number), sizeof number); }
/// `bytes` must have four bytes at `offset`.
inline uint32_t u32_at(BytesView bytes, size_t offset) {
  uint32_t number = 0;
  std::memcpy(&number, bytes.data() + offset, sizeof number);
  return number;
}

}  // namespace ddb::runs
