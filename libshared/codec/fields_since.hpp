// Encodes the records that replicas store and compare (H1) as programs of an earlier level would (UP2).
//
// A struct that replicas store says how many of its fields() there were at which level (proto::program_level), lowest first:
//
//   static constexpr std::array since{codec::FieldsSince{.level = 0, .count = 5}, codec::FieldsSince{.level = 4, .count = 6}};
#pragma once

#include <array>

#include "codec/archive.hpp"

namespace ddb::codec {

struct FieldsSince {
  uint32_t level = 0;
  size_t count = 0;
};

/// Without the fields that are newer than `level`. `room`: bytes to reserve.
template <Fielded T>
Bytes encode_at(const T& value, uint32_t level, size_t room = 0) {
  static_assert(T::since.back().count == T::fields().size, "a new field needs the level that it comes with");
  size_t count = T::since.front().count;
  for (const FieldsSince& step : T::since)
    if (step.level <= level) count = step.count;
  Bytes out;
  out.reserve(room);
  Packer packer{out};
  packer.array(static_cast<uint32_t>(count));
  size_t place = 0;
  T::fields().apply([&](auto... member) { ((place++ < count ? pack(packer, value.*member) : void()), ...); });
  return out;
}

}  // namespace ddb::codec
