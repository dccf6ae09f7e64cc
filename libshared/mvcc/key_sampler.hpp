// Counts and samples the keys that a request examines, including those that it does not return.
#pragma once

#include <cstdint>

#include "base/bytes.hpp"
#include "env/random.hpp"

namespace ddb::mvcc {

class KeySampler {
 public:
  /// If `chance` is null, keys are only counted.
  void begin(Random* chance) { chance_ = chance, count_ = 0, next_drawn_ = chance != nullptr ? 1 : 0; }
  /// If false, callers need not decode keys.
  bool keeps_keys() const { return chance_ != nullptr; }
  void note(const Bytes& key) { counts() ? draw(key) : reach(key); }
  /// The key stands for `count` neighbours, at least 1.
  void note(const Bytes& key, uint64_t count) {
    note(key);
    count_ += count - 1;
    if (chance_ != nullptr && count_ >= next_drawn_) draw(key);
  }

  // note() in separate steps, for scans that do not decode every key. These call reach() only for their last key.
  /// Counts one key. If it returns true, the caller must call draw().
  bool counts() { return ++count_ == next_drawn_; }
  /// Reservoir sampling: the n-th key replaces the sample with probability 1/n. The next such n is computed in advance.
  void draw(const Bytes& key) {
    constexpr uint64_t steps = 1 << 20;
    if (count_ == 1) first_ = last_ = key;
    reach(key);
    drawn_ = key;
    next_drawn_ = count_ * steps / (1 + chance_->below(steps)) + 1;
  }
  void reach(const Bytes& key) {
    if (chance_ != nullptr && key < first_) first_ = key;
    if (chance_ != nullptr && key > last_) last_ = key;
  }

  uint64_t count() const { return count_; }
  // These need at least one key.
  const Bytes& first() const { return first_; }
  const Bytes& last() const { return last_; }
  const Bytes& drawn() const { return drawn_; }  // a uniformly random one

 private:
  Random* chance_ = nullptr;
  uint64_t count_ = 0;
  uint64_t next_drawn_ = 0;  // zero: none
  Bytes first_;
  Bytes last_;
  Bytes drawn_;
};

}  // namespace ddb::mvcc
