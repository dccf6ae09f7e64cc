// Collects values, and finds the best encoding for them.
#pragma once

#include <cstdint>
#include <vector>

#include "batch/vector.hpp"

namespace ddb::batch {

/// Needs no schema: decimals and moments are recognized by their text, so a cached vector is never parsed again.
class VectorBuilder {
 public:
  /// Copies the value.
  void add(const Cell& cell);
  void add(const codec::ValueView& value) { add(Cell::of(value)); }
  void add_integer(int64_t value) { push(Type::integer, 0, value); }

  uint32_t size() const { return size_; }
  size_t memory_bytes() const;

  /// Returns the values with tight bounds, and leaves the builder empty.
  Vector finish();

 private:
  struct Slot {
    int64_t number;  // as in a Cell; the code of a text or blob
    Type type;
    uint8_t scale;
  };

  void push(Type type, uint8_t scale, int64_t number) {
    if (size_ == slots_.size()) grow();
    slots_[size_++] = {number, type, scale};
    types_ |= 1U << static_cast<unsigned>(type);
  }
  void grow();
  uint32_t intern(const Cell& cell);
  bool encode_fixed(Vector& out) const;
  bool encode_decimals(Vector& out) const;
  void encode_entries(Vector& out);

  std::vector<Slot> slots_;  // the first size_ are used
  uint32_t size_ = 0;
  unsigned types_ = 0;  // a bit for each Type among them
  Dictionary dictionary_;
  std::vector<uint16_t> table_;  // a hash table of the first codes, plus 1
  uint32_t repeats_ = 0;         // values that were found in it
};

}  // namespace ddb::batch
