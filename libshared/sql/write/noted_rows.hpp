// Rows that an UPDATE or DELETE has found, and that wait for their piece (pieces.hpp).
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "env/kv.hpp"

namespace ddb::sql {

/// A queue. It keeps values only up to a bound, because there may be many more rows than fit: later ones have to be read again.
class NotedRows {
 public:
  explicit NotedRows(size_t valued_bytes_max = 32 << 20) : valued_bytes_max_{valued_bytes_max} {}

  void add(BytesView key, BytesView value) {
    append(key);
    append(bytes_.size() + value.size() <= valued_bytes_max_ ? value : BytesView{});
  }
  bool empty() const { return at_ == bytes_.size(); }
  /// The oldest `rows`, or all. An empty value was not kept.
  std::vector<env::KeyValue> take(size_t rows) {
    std::vector<env::KeyValue> taken;
    while (!empty() && taken.size() < rows) taken.push_back({next(), next()});
    return taken;
  }

 private:
  void append(BytesView bytes) {
    const auto size = static_cast<uint32_t>(bytes.size());
    bytes_.append(reinterpret_cast<const char*>(&size), sizeof size).append(bytes);
  }
  Bytes next() {
    uint32_t size = 0;
    bytes_.copy(reinterpret_cast<char*>(&size), sizeof size, at_);
    at_ += sizeof size + size;
    return bytes_.substr(at_ - size, size);
  }

  size_t valued_bytes_max_;
  Bytes bytes_;  // keys and values, each behind its length
  size_t at_ = 0;
};

}  // namespace ddb::sql
