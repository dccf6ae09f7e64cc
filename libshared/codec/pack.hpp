// MessagePack, written value by value and read back by pull; the msgpack library stays behind it.
#pragma once

#include <array>
#include <cstdint>

#include "base/bytes.hpp"
#include "base/result.hpp"

namespace ddb::codec {

/// Appends MessagePack values to a byte string. An array or map header is followed by its items.
class Packer {
 public:
  explicit Packer(Bytes& out) : out_{out} {}

  void nil();
  void boolean(bool value);
  void u64(uint64_t value);
  void i64(int64_t value);
  void f64(double value);
  void str(BytesView utf8);
  void bin(BytesView bytes);
  void array(uint32_t items);
  void map(uint32_t pairs);

 private:
  Bytes& out_;
};

struct Item;

/// Reads one MessagePack value of untrusted bytes, item by item. Strings refer to the input.
/// The first mismatch makes ok() false for good; every read after it gives zero or empty.
class Unpacker {
 public:
  enum class Type { nil, boolean, integer, real, str, bin, array, map, other, end };

  static constexpr uint32_t depth_max = 32;

  /// Checks all of the value first. bad_data: not exactly one value, or nested deeper than depth_max.
  static Result<Unpacker> parse(BytesView bytes);
  /// Checks each item when it is read, which saves a pass. What was read is only good if is_done() in the end.
  explicit Unpacker(BytesView bytes) : bytes_{bytes} {
    if (bytes.size() > UINT32_MAX) fail();
  }

  bool ok() const { return ok_; }
  /// The value has been read without a mismatch, and no bytes follow it.
  bool is_done() const { return ok_ && depth_ == 0 && left_ == 0 && at_ == bytes_.size(); }
  /// Why not: bad_data.
  std::unexpected<Error> fault() const;
  /// Marks the input as bad.
  void fail() { ok_ = false, left_ = 0; }
  /// The entered array or map is used up.
  bool at_end() const { return left_ == 0; }
  Type peek() const;     // of the next item; end: this array is used up
  void nil();
  bool boolean();
  uint64_t u64();
  int64_t i64();
  double f64();
  BytesView str();
  BytesView bin();       // takes str as well
  uint32_t array();      // enters the array: its items follow; call leave() after them
  uint32_t map();        // enters the map: keys and values alternate
  void leave();          // skips what is left of the entered array or map
  void skip();           // one item, whatever it is

 private:
  Item take(Type type, Type other);
  uint32_t enter(Type type);
  void pass(uint32_t items);

  BytesView bytes_;
  size_t at_ = 0;                            // of the next item
  uint32_t left_ = 1;                        // items to come on this level; none after a mismatch
  std::array<uint32_t, depth_max> outer_{};  // the same of the levels around it
  uint32_t depth_ = 0;
  bool ok_ = true;
};

}  // namespace ddb::codec
