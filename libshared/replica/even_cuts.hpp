// Finds keys that divide rows into parts of about equal size, in one pass and without knowing the total size.
#pragma once

#include <cstdint>
#include <vector>

#include "base/bytes.hpp"

namespace ddb::replica {

/// Keeps a key every so many bytes, and twice as many whenever there are too many keys.
class EvenCuts {
 public:
  /// `pieces`: at least 2.
  explicit EvenCuts(uint32_t pieces) : pieces_{pieces} {}

  /// Of each row, in order: whether its key is wanted, before its bytes are added.
  bool wants_key() const { return !begun_ || marks_.empty() || bytes_ - marks_.back().at >= distance_; }
  void key(Bytes key);
  void add(uint64_t bytes) { bytes_ += bytes; }

  /// As many as cuts are needed, or fewer where there are not as many rows. Never the first row's: each piece has one.
  std::vector<Bytes> keys() const;

 private:
  struct Mark {
    Bytes key;
    uint64_t at;  // bytes before it
  };

  void thin();

  uint32_t pieces_;
  uint64_t distance_ = 0;
  uint64_t bytes_ = 0;
  bool begun_ = false;
  std::vector<Mark> marks_;
};

}  // namespace ddb::replica
