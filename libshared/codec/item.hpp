// The formats of MessagePack, one item at a time.
//
// The msgpack library would build a tree of each message, in a heap block of its own: more work than all else that is done
// with most of them.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>

#include "codec/pack.hpp"

namespace ddb::codec {

/// A value, or the header of an array or map.
struct Item {
  Unpacker::Type type = Unpacker::Type::other;
  uint64_t number = 0;  // an integer (two's complement), a boolean, the bits of a double, or how many items follow
  BytesView bytes{};    // of str and bin
  bool negative = false;

  bool holds_items() const { return type == Unpacker::Type::array || type == Unpacker::Type::map; }
};

/// Reads items one after the other. Everything is checked; the first fault sticks.
class ItemReader {
 public:
  explicit ItemReader(BytesView bytes, size_t at = 0) : bytes_{bytes}, at_{at} {}

  bool ok() const { return ok_; }
  size_t at() const { return at_; }
  void fail() { ok_ = false; }

  /// Inline, so that an item stays in registers, and callers lose the cases that they refuse.
  [[gnu::always_inline]] Item next() {
    using Type = Unpacker::Type;
    ok_ = ok_ && at_ < bytes_.size();
    if (!ok_) return {Type::integer};
    const auto tag = static_cast<uint8_t>(bytes_[at_++]);
    if (tag <= 0x7f) return {Type::integer, tag};
    if (tag >= 0xe0) return integer(static_cast<int8_t>(tag));
    if ((tag & 0xe0) == 0xa0) return {Type::str, 0, take(tag & 0x1f)};
    if ((tag & 0xf0) == 0x90) return {Type::array, uint64_t{tag} & 0x0f};
    if ((tag & 0xf0) == 0x80) return {Type::map, 2 * (uint64_t{tag} & 0x0f)};
    switch (tag) {
      case 0xc0: return {Type::nil};
      case 0xc2: return {Type::boolean, 0};
      case 0xc3: return {Type::boolean, 1};
      case 0xc4: return {Type::bin, 0, take(number(1))};
      case 0xc5: return {Type::bin, 0, take(number(2))};
      case 0xc6: return {Type::bin, 0, take(number(4))};
      case 0xca: return {Type::real, std::bit_cast<uint64_t>(double{std::bit_cast<float>(static_cast<uint32_t>(number(4)))})};
      case 0xcb: return {Type::real, number(8)};
      case 0xcc: return {Type::integer, number(1)};
      case 0xcd: return {Type::integer, number(2)};
      case 0xce: return {Type::integer, number(4)};
      case 0xcf: return {Type::integer, number(8)};
      case 0xd0: return integer(static_cast<int8_t>(number(1)));
      case 0xd1: return integer(static_cast<int16_t>(number(2)));
      case 0xd2: return integer(static_cast<int32_t>(number(4)));
      case 0xd3: return integer(static_cast<int64_t>(number(8)));
      case 0xd9: return {Type::str, 0, take(number(1))};
      case 0xda: return {Type::str, 0, take(number(2))};
      case 0xdb: return {Type::str, 0, take(number(4))};
      case 0xdc: return {Type::array, number(2)};
      case 0xdd: return {Type::array, number(4)};
      case 0xde: return {Type::map, 2 * number(2)};
      case 0xdf: return {Type::map, 2 * number(4)};
      default: return extension(tag);
    }
  }

 private:
  [[gnu::always_inline]] uint64_t number(size_t size) {
    const BytesView taken = take(size);
    if (!ok_) return 0;
    uint64_t value = 0;
    std::memcpy(&value, taken.data(), size);
    return (std::endian::native == std::endian::little ? std::byteswap(value) : value) >> (64 - 8 * size);
  }
  [[gnu::always_inline]] BytesView take(uint64_t size) {
    if (!ok_ || size > bytes_.size() - at_) {
      ok_ = false;
      return {};
    }
    const BytesView taken{bytes_.data() + at_, size};
    at_ += size;
    return taken;
  }
  static Item integer(int64_t value) { return {Unpacker::Type::integer, static_cast<uint64_t>(value), {}, value < 0}; }

  /// A type and its bytes: 0xc7 to 0xc9 are followed by how many, 0xd4 to 0xd8 stand for 1, 2, 4, 8 and 16. 0xc1 is nothing.
  [[gnu::always_inline]] Item extension(uint8_t tag) {
    if (tag == 0xc1) ok_ = false;
    const uint64_t size = tag >= 0xd4 ? uint64_t{1} << (tag - 0xd4) : number(size_t{1} << ((tag - 0xc7) & 3));
    take(1);
    take(size);
    return {};
  }

  BytesView bytes_;
  size_t at_;
  bool ok_ = true;
};

}  // namespace ddb::codec
