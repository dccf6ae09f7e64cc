#include "runs/filter.hpp"

#include <array>

#include "codec/crc.hpp"

namespace ddb::runs {

namespace {

constexpr size_t line_bytes = 64, line_bits = 8 * line_bytes;
constexpr size_t part_lines_max = 63;  // so that a frame takes no more than 4 KiB of memory
constexpr size_t bits_per_stem = 13;

/// The finalizer of SplitMix64. A CRC alone is linear, so similar keys would collide in patterns.
uint64_t scramble(uint64_t x) {
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9;
  x = (x ^ (x >> 27)) * 0x94d049bb133111eb;
  return x ^ (x >> 31);
}

std::array<size_t, 7> bits_of(uint64_t hash, size_t part_bytes) {
  const size_t line = (hash & UINT32_MAX) * (part_bytes / line_bytes) >> 32;
  uint64_t choices = scramble(hash);
  std::array<size_t, 7> bits{};
  for (size_t& bit : bits) {
    bit = line * line_bits + choices % line_bits;
    choices /= line_bits;
  }
  return bits;
}

}  // namespace

uint64_t hash_stem(BytesView stem) { return scramble(codec::crc64(stem)); }

std::vector<Bytes> Filter::build(std::span<const uint64_t> hashes) {
  const size_t lines = (hashes.size() * bits_per_stem + line_bits - 1) / line_bits;
  const auto count = static_cast<uint32_t>((lines + part_lines_max - 1) / part_lines_max);
  std::vector<Bytes> parts(count, Bytes((lines + count - 1) / count * line_bytes, '\0'));
  for (const uint64_t hash : hashes) {
    Bytes& part = parts[part_of(hash, count)];
    for (const size_t bit : bits_of(hash, part.size())) part[bit / 8] = static_cast<char>(part[bit / 8] | 1 << bit % 8);
  }
  return parts;
}

std::optional<Filter> Filter::decode(Bytes payload) {
  if (payload.empty() || payload.size() % line_bytes != 0) return std::nullopt;
  return Filter{std::move(payload)};
}

/// Tests all bits, because a branch on each would be mispredicted, and keep the next layer's probe from starting meanwhile.
bool Filter::may_hold(uint64_t hash) const {
  int all = 1;
  for (const size_t bit : bits_of(hash, bits_.size())) all &= bits_[bit / 8] >> bit % 8;
  return all != 0;
}

}  // namespace ddb::runs
