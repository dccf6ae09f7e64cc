// The parts of binary values.
#pragma once

#include <cstdint>

#include "base/bytes.hpp"

namespace ddb::pg {

inline void put_big_endian(Bytes& out, uint64_t value, int bytes = 4) {
  for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8) out.push_back(static_cast<char>(value >> shift));
}

/// Takes numbers and bytes off the left; what is not there makes it bad.
class Cut {
 public:
  explicit Cut(BytesView bytes) : rest_{bytes} {}
  uint32_t number(size_t size = 4) { return static_cast<uint32_t>(wide_number(size)); }
  uint64_t wide_number(size_t size = 8) {
    uint64_t value = 0;
    for (const char byte : take(size)) value = value << 8 | static_cast<uint8_t>(byte);
    return value;
  }
  BytesView take(size_t size) {
    good_ = good_ && rest_.size() >= size;
    if (!good_) return {};
    const BytesView taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }
  void expect(bool holds) { good_ = good_ && holds; }
  BytesView rest() const { return rest_; }
  bool good() const { return good_; }
  bool done() const { return good_ && rest_.empty(); }

 private:
  BytesView rest_;
  bool good_ = true;
};

}  // namespace ddb::pg
