// Counts and samples the keys that a request examines, including those that it does not return.
#pragma once

#include <cstdint>

#include "base/bytes.hpp"
#include "env/random.hpp"

namespace ddb::mvcc {

class KeySampler {
 public:
  /// Without `chance` keys are counted, and none is kept.
  void begin(Random* chance) { chance_ = chance, count_ = 0, next_drawn_ = chance != nullptr ? 1 : 0; }
  /// False: no key is looked at.
  bool keeps_keys() const { return chance_ != nullptr; }
  void note(const Bytes& key) { counts() ? draw(key) : reach(key); }

  // The same in steps, for a scan that does not decode each key: it has to reach() only its last one.
  /// One more key. True: draw() is to follow.
  bool counts() { return ++count_ == next_drawn_; }
  /// The n-th key replaces the drawn one with a chance of 1/n, so it is known at once which will do so next.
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
  // Of at least one.
  const Bytes& first() const { return first_; }
  const Bytes& last() const { return last_; }
  const Bytes& drawn() const { return drawn_; }  // any of them, each as likely as the others

 private:
  Random* chance_ = nullptr;
  uint64_t count_ = 0;
  uint64_t next_drawn_ = 0;  // zero: none
  Bytes first_;
  Bytes last_;
  Bytes drawn_;
};

}  // namespace ddb::mvcc
